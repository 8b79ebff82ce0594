/**
 * An exact depth-first search for a linearization that respects real time and the order of each `tiedClient`. Together they
 * form no interval order, which the other algorithms require. Only the next operation of each client is a candidate, so a
 * tick may hold any number of operations.
 */
import { type Call, NEVER, isDefinite, isIndeterminate, toOp, toOutcome } from '../../calls.ts';
import type { KeyTask } from '../check-key.ts';
import type { SearchResult } from '../conflict.ts';
import { DoneSet } from '../done-set.ts';
import { type Pruning, Progress, createPruning } from './pruning.ts';
import { DEFAULT_BYTES, defaultSteps } from '../wgl.ts';

type SearchTask = Pick<KeyTask, 'calls' | 'model' | 'kind' | 'initial' | 'limits'>;

/** The definite operations that have been linearized are those before `invoked`, except `open` and their successors. */
interface Configuration {
  readonly state: unknown;
  /** The number of operations that were invoked before the earliest return of an open one. */
  readonly invoked: number;
  /** The definite operations that may be linearized next, in the order in which they are tried. */
  readonly open: readonly number[];
}

type Choice = readonly [row: number, state: unknown];

/** Only backtracking counts toward the step limit. It takes longer on a large state, such as a list. */
const CHARACTERS_PER_STEP = 20;

/** Tries the operations in the order of `hint` if there is one, and otherwise in the order of their returns. */
export function searchClientOrders(task: SearchTask, hint?: ArrayLike<number>): SearchResult {
  return new Search(task, hint).run();
}

class Search {
  readonly #task: SearchTask;
  readonly #priority: Int32Array;
  /** The previous definite operation of each operation's client, and the next one of a definite operation, or −1. */
  readonly #previous: Int32Array;
  readonly #next: Int32Array;
  readonly #progress: Progress;
  readonly #pruning: Pruning | undefined;
  /** The indeterminate operations that may be useful, and the positions of the linearized ones in that list. */
  readonly #optional: readonly number[];
  readonly #used: DoneSet;
  readonly #deadEnds = new Set<string>();

  constructor(task: SearchTask, hint: ArrayLike<number> = []) {
    const { calls } = task;
    this.#task = task;
    this.#priority = Int32Array.from(calls, ({ ret }) => ret);
    for (let at = 0; at < hint.length; at++) this.#priority[hint[at] as number] = at;
    this.#previous = new Int32Array(calls.length).fill(-1);
    this.#next = new Int32Array(calls.length).fill(-1);
    this.#linkClients();
    this.#progress = new Progress(calls.length);
    this.#pruning = createPruning(task, this.#progress);
    this.#optional = [...calls.keys()].filter(
      (row) =>
        isIndeterminate(this.#call(row)) &&
        !this.#isPure(row) &&
        this.#pruning?.isUnobserved?.(row) !== true,
    );
    this.#used = new DoneSet(this.#optional.length);
  }

  run(): SearchResult {
    const { calls, model, limits } = this.#task;
    const { steps: maxSteps = defaultSteps(calls.length), bytes: maxBytes = DEFAULT_BYTES } =
      limits;
    const path: { at: Configuration; choices: Iterator<Choice>; row: number }[] = [];
    let at = this.#invokeNext(model.init, 0, []);
    let choices: Iterator<Choice> = this.#listChoices(at);
    let furthest = at;
    let bytes = 0;
    for (let steps = 0; at.open.length > 0;) {
      if (steps > maxSteps || bytes > maxBytes) return this.#giveUp(furthest, steps > maxSteps);
      const { done, value } = choices.next();
      if (done === true) {
        const name = this.#name(at);
        this.#deadEnds.add(name);
        bytes += 2 * name.length + 48;
        steps += at.open.length + Math.floor(name.length / CHARACTERS_PER_STEP);
        const last = path.pop();
        if (last === undefined)
          return { type: 'invalid', conflict: { kind: 'exhausted', op: this.#findDue(furthest) } };
        this.#mark(last.row, false);
        ({ at, choices } = last);
        continue;
      }
      const [row, state] = value;
      this.#mark(row, true);
      path.push({ at, choices, row });
      const isHopeless = this.#pruning?.isHopeless(row, at.state, state) === true;
      at = this.#linearize(at, row, state);
      if (at.invoked >= furthest.invoked) furthest = at;
      const isKnown = this.#deadEnds.size > 0 && this.#deadEnds.has(this.#name(at));
      choices = isHopeless || isKnown ? [].values() : this.#listChoices(at);
    }
    return { type: 'valid', order: path.map(({ row }) => row) };
  }

  *#listChoices({ state, invoked, open }: Configuration): Generator<Choice> {
    const illegal: number[] = [];
    const reads = open.filter((row) => this.#isPure(row));
    const updates = open.filter((row) => !reads.includes(row));
    for (const row of [...reads, ...updates]) {
      const next = this.#step(state, row);
      if (next === undefined) illegal.push(row);
      else yield [row, next];
      // Taking a legal read at once never loses a linearization, so it needs no alternative.
      if (next !== undefined && reads.includes(row)) return;
    }
    const enables = ([, next]: Choice): number =>
      Number(illegal.some((row) => this.#step(next, row) !== undefined));
    yield* this.#listOptional(state, invoked).sort((a, b) => enables(b) - enables(a));
  }

  /** Indeterminate operations with the same arguments are interchangeable once they may take effect. */
  #listOptional(state: unknown, invoked: number): Choice[] {
    const byArguments = new Map<string, Choice>();
    for (const row of this.#optional) {
      if (row >= invoked) break;
      const next =
        this.#progress.isPending(row) && !this.#isBlocked(row) ? this.#step(state, row) : undefined;
      if (next !== undefined && next !== state)
        byArguments.getOrInsert(JSON.stringify(toOp(this.#call(row))), [row, next]);
    }
    return [...byArguments.values()];
  }

  #linearize({ invoked, open }: Configuration, row: number, state: unknown): Configuration {
    const remaining = open.filter((each) => each !== row);
    const next = this.#next[row] as number;
    if (next !== -1 && next < invoked) remaining.push(next);
    return this.#invokeNext(state, invoked, remaining);
  }

  /** A blocked operation returns after the open one of its client, so the open ones decide how far time may advance. */
  #invokeNext(state: unknown, from: number, open: number[]): Configuration {
    const { calls } = this.#task;
    let earliest = open.reduce((ret, row) => Math.min(ret, this.#call(row).ret), NEVER);
    let invoked = from;
    for (; invoked < calls.length && this.#call(invoked).call < earliest; invoked++) {
      if (!isDefinite(this.#call(invoked)) || this.#isBlocked(invoked)) continue;
      open.push(invoked);
      earliest = Math.min(earliest, this.#call(invoked).ret);
    }
    const priority = this.#priority;
    open.sort((a, b) => (priority[a] as number) - (priority[b] as number) || a - b);
    return { state, invoked, open };
  }

  #linkClients(): void {
    const lastByClient = new Map<unknown, number>();
    for (const [row, call] of this.#task.calls.entries()) {
      const { tiedClient } = call.invoke;
      if (tiedClient === undefined) continue;
      const previous = (this.#previous[row] = lastByClient.get(tiedClient) ?? -1);
      if (!isDefinite(call)) continue;
      if (previous !== -1) this.#next[previous] = row;
      lastByClient.set(tiedClient, row);
    }
  }

  #mark(row: number, isDone: boolean): void {
    this.#progress.mark(row, isDone);
    if (isDefinite(this.#call(row))) return;
    if (isDone) this.#used.add(this.#optional.indexOf(row));
    else this.#used.delete(this.#optional.indexOf(row));
  }

  #giveUp(furthest: Configuration, isOutOfSteps: boolean): SearchResult {
    const at = this.#findDue(furthest);
    const { ret } = this.#call(at);
    const width = this.#task.calls.filter((call) => call.call < ret && call.ret >= ret).length;
    return { type: 'undecided', reason: isOutOfSteps ? 'budget' : 'memory', at, width };
  }

  #findDue({ open }: Configuration): number {
    return open.reduce((a, b) => (this.#call(a).ret < this.#call(b).ret ? a : b));
  }

  #name({ state, invoked, open }: Configuration): string {
    const key = this.#task.model.key(state);
    return `${invoked} ${open.join()} ${this.#used.text()}${typeof key === 'number' ? '#' : '$'}${key}`;
  }

  #isBlocked(row: number): boolean {
    return this.#progress.isPending(this.#previous[row] as number);
  }

  #isPure(row: number): boolean {
    const call = this.#call(row);
    return this.#task.model.traits?.(toOp(call), toOutcome(call)).pure ?? call.invoke.f === 'read';
  }

  #step(state: unknown, row: number): unknown {
    return this.#task.model.step(state, toOp(this.#call(row)), toOutcome(this.#call(row)));
  }

  #call(row: number): Call {
    return this.#task.calls[row] as Call;
  }
}
