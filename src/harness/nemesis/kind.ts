/** The record that describes a kind of fault. */
import type { NodeName } from '../../base/operation.ts';
import type { ProgramEffect } from './program-effects.ts';
import type { Effect, PacketEffect } from './link-effects.ts';
import type { Applied, Keeper, Place } from './place.ts';
import type { Draw, Params, Struck } from './strike.ts';
import type { Work } from './work.ts';

export interface KindOfFault {
  /** By name, in a fixed order. */
  readonly shapes: Readonly<Record<string, ShapeOfFault>>;
  /** What the cluster must be able to do. */
  readonly needs: Need;
  /** What it may cost the nodes that it strikes, by shape. */
  readonly costs: (shape: string) => Cost;
  /** Counters that prove an effect, each with the least value that does. */
  readonly proof: Readonly<Record<string, number>>;
  /** Begins the fault, and sets `on.undo`, which ends it. Throws if the fault cannot begin. */
  readonly begin: (on: Applied, at: Place, keeper: Keeper) => Work<void>;
  /** Its effect on a link; absent: none. */
  readonly onLink?: OnLink;
  /** The sentence that says which bound of a protocol it breaks; undefined: none. */
  readonly breaks?: (fault: Struck) => string | undefined;
  /** Used only if `--nemesis` names it: `all` and `swarm` leave it out. */
  readonly onlyByName?: true;
  /**
   * It takes nodes away. Faults on links or messages would have no effect there, so it avoids slots that other kinds
   * have.
   */
  readonly alone?: true;
  /** It draws random numbers while it lasts, from the seed in its parameters. */
  readonly draws?: true;
  /** How many of its shapes may be on at the same time. Default 1. */
  readonly together?: number;
  /** Clients of the nodes that it strikes are not served meanwhile. */
  readonly silences?: true;
}

export interface ShapeOfFault {
  readonly draw: Draw;
  /** Its effect inside a program; absent: none. */
  readonly inside?: (params: Params) => ProgramEffect;
  /** It breaks what protocols rely on: used only if `--nemesis` names it. */
  readonly onlyByName?: true;
  /** It may have no effect: it needs traffic, or a view that changes meanwhile. */
  readonly unsure?: true;
  /** It injects an error to which a process may react by exiting. */
  readonly ends?: true;
  /** Clients of its nodes are not served while it lasts, although that is not true of the whole kind. */
  readonly silences?: true;
  /** It strikes one node after the other, each when the one before is back. */
  readonly inTurn?: true;
}

/** What a kind of fault needs of the cluster. */
export type Need =
  /** Programs that are started from here. */
  | 'program'
  /** Links that can be cut, and connections, packets and messages that can be struck. */
  | 'cut'
  | 'reset'
  | 'loss'
  | 'link'
  | 'messages'
  /** Programs that apply faults to themselves on request. */
  | 'faultPoints'
  /** Members that come and go. */
  | 'members';

/**
 * What the struck nodes lose. `memory`: they die, and the data in their memory are lost; `place`: they leave the
 * membership; `contact`: the others may go on without them.
 */
export type Cost = 'memory' | 'place' | 'contact' | 'nothing';

/** An effect on a link, as done to its frames and as done to its packets. Where both are given, either will do. */
export interface LinkEffects {
  readonly frames?: Effect;
  readonly packets?: PacketEffect;
}

/** Undefined: there is no such shape. */
export type OnLink = (fault: Struck, from: NodeName, to: NodeName) => LinkEffects | undefined;
