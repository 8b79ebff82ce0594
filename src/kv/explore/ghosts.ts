/**
 * Interns the history variables of a path: the protocol's ghost state and the responses that clients received. Both are
 * part of the explored state.
 */
import { Interner } from './interner.ts';
import { type PathState, PATH_START, follow } from './linearizable-path.ts';
import type { Machines } from './machines.ts';
import type { Model } from '../protocols/model/model.ts';
import { PairMemo } from './pair-memo.ts';
import { copyData, textOf } from './plain-data.ts';

export interface Ghost {
  /** The protocol's ghost state, which must not be mutated. */
  readonly ghost: unknown;
  readonly path: PathState;
  /** The reason why the responses are not linearizable, or undefined if they are. */
  readonly wrong: string | undefined;
  /** The transition that first reached this state, or undefined for the initial state. */
  readonly born: { readonly before: number; readonly happenings: number } | undefined;
}

export class Ghosts {
  readonly all: Ghost[] = [];
  readonly #model: Model;
  readonly #machines: Machines;
  readonly #ids = new Interner(this.all);
  readonly #steps = new PairMemo();
  readonly #keeps: boolean;

  constructor(model: Model, machines: Machines) {
    this.#model = model;
    this.#machines = machines;
    this.#keeps = Object.keys(model.invariants).length > 0;
    const ghost: unknown = model.protocol.machine.ghost.init();
    this.#intern({ ghost, path: PATH_START, wrong: undefined, born: undefined });
  }

  /** Returns the id of the ghost state that results from a list of observations. */
  step(ghost: number, happenings: number): number {
    const known = this.#steps.get(ghost, happenings);
    if (known >= 0) return known;
    const next = this.#run(ghost, happenings);
    this.#steps.set(ghost, happenings, next);
    return next;
  }

  #run(before: number, happenings: number): number {
    const happened = this.#machines.happenings[happenings]!.list;
    let { ghost, path, wrong } = this.all[before] as Ghost;
    const events = happened.filter((one) => one.what === 'event');
    if (this.#keeps && events.length > 0) {
      ghost = copyData(ghost);
      for (const { node, event } of events)
        this.#model.protocol.machine.ghost.on(ghost, node, event);
    }
    if (this.#model.linearizable && wrong === undefined) {
      const next = follow(path, happened, this.#model.requests);
      if (typeof next === 'string') wrong = next;
      else path = next;
    }
    return this.#intern({ ghost, path, wrong, born: { before, happenings } });
  }

  #intern(one: Ghost): number {
    const name = `${this.#keeps ? textOf(one.ghost) : ''} ${textOf(one.path)} ${one.wrong}`;
    return this.#ids.of(name, () => one);
  }
}
