/** The definition of a kind of fault. */
import type { NodeName } from '../../base/operation.ts';
import type { ProgramEffect } from './program-effects.ts';
import type { Effect, PacketEffect } from './link-effects.ts';
import type { ActiveFault, FaultCoordinator, FaultSite } from './fault-site.ts';
import type { Selector, Params, FaultFields } from './selection.ts';
import type { Work } from './work.ts';

export interface FaultKindSpec {
  /** The kind's shapes by name, in a fixed order. */
  readonly shapes: Readonly<Record<string, FaultShapeSpec>>;
  /** The capability that the cluster must have. */
  readonly needs: Requirement;
  /** Returns what the affected nodes may lose under a shape. */
  readonly costs: (shape: string) => Cost;
  /** The counters that prove an effect, each with its threshold. */
  readonly proof: Readonly<Record<string, number>>;
  /** Injects the fault and sets `undo` on it to the function that heals it. Throws if injection fails. */
  readonly begin: (
    active: ActiveFault,
    site: FaultSite,
    coordinator: FaultCoordinator,
  ) => Work<void>;
  /** The fault's effect on a link, if it has one. */
  readonly onLink?: OnLink;
  /** Describes the protocol assumption that a fault violates, if any. */
  readonly violates?: (fault: FaultFields) => string | undefined;
  /** If set, the kind of fault is used only when `--nemesis` names it, and not by `all` or `swarm`. */
  readonly onlyByName?: true;
  /**
   * If set, the kind of fault takes nodes down. That would mask link and message faults, so the scheduler avoids
   * running it at the same time as other kinds.
   */
  readonly exclusive?: true;
  /** If set, the fault uses random numbers while it is active, from the seed in its parameters. */
  readonly usesRandomness?: true;
  /** The number of the kind's shapes that may be active at once. The default is 1. */
  readonly maxConcurrent?: number;
  /** If set, the affected nodes do not serve clients during the fault. */
  readonly silences?: true;
}

export interface FaultShapeSpec {
  readonly draw: Selector;
  /** Replaces `draw` for a third-party system, into which hermes injects the fault from outside. */
  readonly drawExternal?: Selector;
  /** The shape's effect inside a process, if it has one. */
  readonly inside?: (params: Params) => ProgramEffect;
  /** If set, the shape violates protocol assumptions and is used only when `--nemesis` names it. */
  readonly onlyByName?: true;
  /** If set, the shape may have no effect, because it needs traffic or a view change. */
  readonly mayBeIneffective?: true;
  /** If set, the shape injects an error that may make the process exit. */
  readonly mayCrash?: true;
  /**
   * If set, the affected nodes do not serve clients under this shape, even if they do under the kind's other shapes.
   */
  readonly silences?: true;
  /** If set, the shape affects one node at a time, each after the previous one has recovered. */
  readonly rolling?: true;
}

/** A capability that a kind of fault requires of the cluster. */
export type Requirement =
  /** The nodes' processes are started by hermes, so that it can pause and kill them. */
  | 'program'
  /** The cluster can cut links, reset connections, or inject faults into packets or messages. */
  | 'cut'
  | 'reset'
  | 'loss'
  | 'link'
  | 'messages'
  /** The processes can inject faults into themselves on request. */
  | 'faultPoints'
  /** The nodes' data directories can be put on hermes's file system, or their files can be damaged. */
  | 'mountedDisks'
  | 'dataFiles'
  /** The cluster supports membership changes. */
  | 'members'
  /** Controllers replace the nodes that are deleted. */
  | 'controllers'
  /** The cluster was started with a second build. */
  | 'upgrades'
  /** A test file defines the fault. */
  | 'testFile';

/**
 * What a fault costs the affected nodes. With `memory` they crash and lose their in-memory data, with `place` they
 * leave the membership, and with `contact` they become unreachable and may be evicted.
 */
export type Cost = 'memory' | 'place' | 'contact' | 'nothing';

/** An effect on a link, in terms of frames and of packets. If both are given, either may be used. */
export interface LinkEffects {
  readonly frames?: Effect;
  readonly packets?: PacketEffect;
}

/** Returns a fault's effect on a link, or undefined for an unknown shape. */
export type OnLink = (fault: FaultFields, from: NodeName, to: NodeName) => LinkEffects | undefined;
