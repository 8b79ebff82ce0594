/**
 * An *endpoint* is an interned pair of a node's local state and its inbox. Its enabled moves, and its successor when
 * more messages arrive, are memoized.
 *
 * The network is modelled as one inbox per node, so a delivery depends only on the receiver's endpoint and a step costs
 * a few table lookups.
 */
import { Interner } from './interner.ts';
import { type Machines, SYNC } from './machines.ts';
import type { Charge } from '../protocols/model/model.ts';
import type { Network } from '../protocols/model/bounds.ts';
import { PairMemo } from './pair-memo.ts';

/** A step that a node may take next. */
export interface Move {
  /** The part of the environment's fault budget that the step consumes. */
  readonly charge: Charge | undefined;
  readonly next: number;
  /** The message list for each receiver, or undefined if the step sends nothing. */
  readonly sends: readonly number[] | undefined;
  readonly happenings: number;
  /** The id of the node's input, or −1 if the move is a message loss. */
  readonly input: number;
  /** The id of the message that is delivered or lost, or −1 for other moves. */
  readonly letter: number;
}

export class Posts {
  /** The local state id and the inbox id of each endpoint. */
  readonly locals: number[] = [];
  readonly inboxes: number[] = [];
  /** The message ids in each inbox, in ascending order. In a `bag` network, an id may occur several times. */
  readonly contents: (readonly number[])[] = [];
  readonly #machines: Machines;
  readonly #network: Network;
  readonly #inboxIds = new Interner(this.contents);
  readonly #ids = new PairMemo();
  readonly #moves: (readonly Move[] | undefined)[] = [];
  readonly #still: (readonly number[])[] = [];
  readonly #takes = new PairMemo();

  constructor(machines: Machines) {
    this.#machines = machines;
    this.#network = machines.model.network;
  }

  /** Returns the endpoint for a local state and inbox, dropping messages that can no longer have an effect. */
  of(local: number, letters: readonly number[]): number {
    const alive = this.#alive(local, letters);
    const inbox = this.#inboxIds.of(alive.join(), () => alive);
    const known = this.#ids.get(local, inbox);
    if (known >= 0) return known;
    this.#ids.set(local, inbox, this.locals.length);
    this.inboxes.push(inbox);
    return this.locals.push(local) - 1;
  }

  #alive(local: number, letters: readonly number[]): readonly number[] {
    const { dead, stronger } = this.#machines.model.abstraction;
    const all = this.#machines.letters;
    const { state, crash } = this.#machines.locals[local]!;
    if (crash !== undefined) return [];
    let alive = letters;
    if (dead) alive = alive.filter((id) => !dead(all[id]!.message, state));
    if (!stronger || this.#network === 'bag') return alive;
    const names = new Set(alive.map((id) => all[id]!.name));
    return alive.filter((id) => !names.has(all[id]!.stronger ?? ''));
  }

  letters(post: number): readonly number[] {
    return this.contents[this.inboxes[post] as number] as readonly number[];
  }

  /** Returns the endpoint that results from adding a list of messages to the inbox. */
  take(post: number, list: number): number {
    const known = this.#takes.get(post, list);
    if (known >= 0) return known;
    const letters = this.#machines.lists[list] as readonly number[];
    const all = [...this.letters(post), ...letters].sort((a, b) => a - b);
    const once = this.#network === 'bag' ? all : all.filter((id, i) => id !== all[i - 1]);
    const next = this.of(this.locals[post] as number, once);
    this.#takes.set(post, list, next);
    return next;
  }

  /** Returns the node's moves that the reduction keeps. */
  moves(post: number): readonly Move[] {
    return (this.#moves[post] ??= this.#moving(post));
  }

  /** Returns all moves, including those that change only the set of in-flight messages. */
  all(post: number): readonly Move[] {
    return [...this.#arrivals(post), ...this.#timers(post)];
  }

  /** Returns, for each receiver, the list of messages that this node can send without changing its state, or 0. */
  still(post: number): readonly number[] {
    this.#moves[post] ??= this.#moving(post);
    return this.#still[post] as readonly number[];
  }

  #moving(post: number): readonly Move[] {
    const all = this.all(post);
    const { reduce } = this.#machines.model;
    if (reduce !== true || this.#network === 'bag') return all;
    const moves: Move[] = [];
    const still: number[][] = [];
    for (const move of all)
      if (move.next !== post || move.charge !== undefined || move.happenings !== 0)
        moves.push(move);
      else
        move.sends?.forEach((list, to) => {
          if (list !== 0) (still[to] ??= []).push(...(this.#machines.lists[list] as number[]));
        });
    this.#still[post] = Array.from(still, (letters) =>
      this.#machines.listOf([...new Set(letters)].sort((a, b) => a - b)),
    );
    return moves;
  }

  /** Returns the move for an input chosen by the environment, or undefined if it is disabled. */
  choose(post: number, input: number): Move | undefined {
    return this.#move(post, input, this.letters(post), undefined, -1);
  }

  *#arrivals(post: number): Generator<Move> {
    const letters = this.letters(post);
    for (const [i, id] of letters.entries()) {
      if (letters[i - 1] === id) continue;
      const { input } = this.#machines.letters[id]!;
      if (this.#network === 'set') yield* this.#changing(post, input, letters, undefined, id);
      else {
        const rest = letters.toSpliced(i, 1);
        yield* this.#changing(post, input, rest, undefined, id);
        yield* this.#changing(post, input, letters, 'dup', id);
        const next = this.of(this.locals[post] as number, rest);
        yield { charge: 'loss', next, sends: undefined, happenings: 0, input: -1, letter: id };
      }
    }
  }

  *#timers(post: number): Generator<Move> {
    const { model, locals } = this.#machines;
    const { node, timers, disk } = locals[this.locals[post] as number]!;
    if (disk !== undefined && disk.lsn > disk.durableLsn)
      yield* this.#changing(
        post,
        this.#machines.inputOf(node, SYNC),
        this.letters(post),
        undefined,
        -1,
      );
    for (const timer of timers) {
      const charge = model.timer(timer) === 'charged' ? 'timer' : undefined;
      const input = this.#machines.inputOf(node, {
        name: `timer ${timer}`,
        input: { kind: 'timer', timer },
      });
      yield* this.#changing(post, input, this.letters(post), charge, -1);
    }
  }

  /** Yields the move unless it has no effect. */
  *#changing(
    post: number,
    input: number,
    rest: readonly number[],
    charge: Charge | undefined,
    letter: number,
  ): Generator<Move> {
    const move = this.#move(post, input, rest, charge, letter);
    if (move !== undefined && (move.next !== post || move.sends !== undefined)) yield move;
  }

  #move(
    post: number,
    input: number,
    rest: readonly number[],
    charge: Charge | undefined,
    letter: number,
  ): Move | undefined {
    const id = this.#machines.step(this.locals[post] as number, input);
    if (id < 0) return undefined;
    const { next, sends, happenings } = this.#machines.transitions[id]!;
    return {
      charge,
      next: this.of(next, rest),
      sends: sends.length > 0 ? sends : undefined,
      happenings,
      input,
      letter,
    };
  }
}
