/**
 * Searches a state space breadth first, depth first or by random walks. The search advances in slices so that the
 * caller can report progress, enforce time limits and cancel it.
 *
 * States are numbered in discovery order, so the ids double as the breadth-first queue. The search uses one core, because
 * sharing its tables of states and transitions between threads would cost more than the transitions themselves.
 */
import { IntList } from '../../base/int-list.ts';
import { type Random, random } from '../../base/random.ts';
import type { Violation } from '../protocols/model/model.ts';
import type { Space } from './space.ts';
import { TupleTable } from './tuple-table.ts';

export type Order = 'bfs' | 'dfs' | 'random';

export interface Limits {
  /** The maximum number of distinct states. */
  readonly states?: number;
  /**
   * The maximum number of steps from the initial state. It defaults to 200 for random walks and is otherwise unlimited.
   */
  readonly depth?: number;
  /** The maximum size of the state tables, in bytes. */
  readonly bytes?: number;
  /** The maximum number of random walks. By default, they continue until another limit is reached. */
  readonly walks?: number;
}

/** The reason why a search ended. */
export type SearchEnd =
  | { readonly type: 'complete' }
  | { readonly type: 'violation'; readonly state: number; readonly violation: Violation }
  | { readonly type: 'limit'; readonly limit: keyof Limits };

const WALK_DEPTH = 200;

export class Search {
  readonly space: Space;
  readonly order: Order;
  /** The number of steps taken, including those that led to known states. */
  generated = 0;
  /** The length of the longest path so far. */
  depth = 0;
  walks = 0;
  end: SearchEnd | undefined;
  readonly #states: TupleTable;
  readonly #parents = new IntList(1024);
  /** The depth of each state, which breadth-first search does not need. */
  readonly #depths: IntList | undefined;
  readonly #limits: Limits;
  readonly #random: Random;
  readonly #state: Uint32Array;
  /** The id of the next state to expand in a breadth-first search, or of the current state in a random walk. */
  #next = 0;
  #levelEnd = 1;
  readonly #stack = new IntList(1024);
  /** The length of the current random walk, and the successor chosen for its next step. */
  #walkLength = 0;
  readonly #chosen: Uint32Array;

  constructor(space: Space, order: Order, limits: Limits = {}, seed = 1) {
    this.space = space;
    this.order = order;
    this.#limits = limits;
    this.#random = random(seed);
    this.#states = new TupleTable(space.width);
    this.#depths = order === 'bfs' ? undefined : new IntList(1024);
    this.#state = new Uint32Array(space.width);
    this.#chosen = new Uint32Array(space.width);
    this.#visit(space.canonical(space.initial.slice()), -1, 0);
    this.#stack.push(0);
  }

  /** The number of distinct states. */
  get distinct(): number {
    return this.#states.count;
  }

  /** The size of the state tables, in bytes. */
  get bytes(): number {
    const { items } = this.#parents;
    return (
      this.#states.bytes +
      items.byteLength +
      (this.#depths?.items.byteLength ?? 0) +
      this.space.bytes
    );
  }

  /** Expands up to `expansions` states. Returns true if the search has ended, in which case `end` holds the reason. */
  advance(expansions: number): boolean {
    for (let i = 0; i < expansions && this.end === undefined; i++) {
      if (this.order === 'bfs') this.#stepBreadthFirst();
      else if (this.order === 'dfs') this.#stepDepthFirst();
      else this.#walk();
    }
    const bytes = this.#limits.bytes;
    if (this.end === undefined && bytes !== undefined && this.bytes > bytes)
      this.end = { type: 'limit', limit: 'bytes' };
    return this.end !== undefined;
  }

  /** Returns the state with this id. */
  state(id: number): Uint32Array {
    const tuple = new Uint32Array(this.space.width);
    this.#states.read(id, tuple);
    return tuple;
  }

  /** Returns the id of a state, or −1 if it has not been visited. */
  find(state: Uint32Array): number {
    return this.#states.find(state);
  }

  /** Returns the states on the path from the initial state to the given state. */
  path(state: number): Uint32Array[] {
    const pathStates: Uint32Array[] = [];
    for (let at = state; at >= 0; at = this.#parents.items[at] as number) {
      pathStates.push(this.state(at));
    }
    return pathStates.reverse();
  }

  #stepBreadthFirst(): void {
    if (this.#next === this.#states.count) {
      this.end ??= this.#hitDepth ? { type: 'limit', limit: 'depth' } : { type: 'complete' };
      return;
    }
    if (this.#next === this.#levelEnd) {
      this.depth++;
      this.#levelEnd = this.#states.count;
    }
    const from = this.#next++;
    this.#expand(from, this.depth);
  }

  #stepDepthFirst(): void {
    if (this.#stack.length === 0) {
      this.end ??= this.#hitDepth ? { type: 'limit', limit: 'depth' } : { type: 'complete' };
      return;
    }
    const from = this.#stack.items[--this.#stack.length] as number;
    const depth = this.#depths!.items[from] as number;
    this.depth = Math.max(this.depth, depth);
    const previousCount = this.#states.count;
    this.#expand(from, depth);
    for (let state = this.#states.count - 1; state >= previousCount; state--)
      this.#stack.push(state);
  }

  #hitDepth = false;

  #expand(from: number, depth: number): void {
    if (depth >= (this.#limits.depth ?? Infinity)) {
      this.#hitDepth = true;
      return;
    }
    this.#states.read(from, this.#state);
    this.space.expand(this.#state, (next) => {
      this.generated++;
      this.#visit(this.space.canonical(next), from, depth + 1);
      return this.end !== undefined;
    });
  }

  /** Takes one random step. If no step is enabled, the next walk starts from the initial state. */
  #walk(): void {
    const from = this.#next;
    this.#states.read(from, this.#state);
    let choices = 0;
    if (this.#walkLength < (this.#limits.depth ?? WALK_DEPTH))
      this.space.expand(this.#state, (next) => {
        // Reservoir sampling chooses each step with equal probability.
        if (this.#random.below(++choices) === 0) this.#chosen.set(next);
        return false;
      });
    if (choices === 0) {
      this.#next = 0;
      this.#walkLength = 0;
      if (++this.walks === this.#limits.walks) this.end = { type: 'limit', limit: 'walks' };
      return;
    }
    this.generated++;
    this.depth = Math.max(this.depth, ++this.#walkLength);
    this.#next = this.#visit(this.space.canonical(this.#chosen), from, this.#walkLength);
  }

  #visit(state: Uint32Array, from: number, depth: number): number {
    const stateId = this.#states.add(state);
    if (!this.#states.added) return stateId;
    this.#parents.push(from);
    this.#depths?.push(depth);
    const violation = this.space.check(state);
    if (violation !== undefined) this.end = { type: 'violation', state: stateId, violation };
    else if (this.#states.count > (this.#limits.states ?? Infinity))
      this.end = { type: 'limit', limit: 'states' };
    return stateId;
  }
}
