/**
 * A depth-first search that finds a linearization of most valid histories with a few steps of the model per operation.
 * It proves only validity, so it may skip choices and give up, and an exact search then decides. It numbers neither
 * states nor operations, which on an easy history costs more than the search itself.
 */
import type { Op, Outcome } from '../../base/operation.ts';
import { type Call, NEVER, isDefinite, isIndeterminate, toOp, toOutcome } from '../calls.ts';
import type { Model } from '../checker.ts';

/** The search gives up once it has used more steps than these allow for the operations that it has reached. */
const BASE_STEPS = 5000;
const STEPS_PER_OPERATION = 100;
/** It also gives up after this many steps without progress, because a late violation would otherwise use them all. */
const STALLED_STEPS_MAX = 500_000;
/** Dead ends are forgotten once the search is this many operations past them. */
const MEMORY_DEPTH = 64;
/** The number of indeterminate operations that count as recent, and so as likely to take effect now. */
const RECENT_MAX = 16;

/** The classes of choices, in the order in which they are tried. The *due* operation is the one that returns first. */
const KEEPS_STATE = 0;
const IS_DUE = 1;
const ENABLES_DUE = 2;
const OTHER = 3;
const INDETERMINATE = 4;
/** Marks a choice that has no alternative. */
const FORCED = NEVER;

/** An operation that has been invoked. */
interface Candidate<S> {
  readonly row: number;
  readonly ret: number;
  readonly op: Op;
  readonly outcome: Outcome;
  /**
   * While it is linearized: the state, the hash and the numbers of linearized and of invoked operations before it, and
   * the next choice to try.
   */
  before: S;
  hash: number;
  depth: number;
  invoked: number;
  nextChoice: number;
  isLinearized: boolean;
  hasRecalled: boolean;
}

/** Returns the rows of a linearization, or undefined if it found none. Errors thrown by the model propagate. */
export function searchGreedily<S>(
  calls: readonly Call[],
  model: Model<S>,
  maxSteps = Infinity,
): number[] | undefined {
  return new GreedySearch(calls, model).run(maxSteps);
}

class GreedySearch<S> {
  readonly #calls: readonly Call[];
  readonly #model: Model<S>;
  /** The operations that may be linearized next, in the order of their returns. */
  readonly #open: Candidate<S>[] = [];
  /** The indeterminate operations that have been invoked. They accumulate, so most steps must not visit them. */
  readonly #indeterminate: Candidate<S>[] = [];
  /** The last one that a search of them all has found useful. */
  #recalled: Candidate<S> | undefined;
  /** The rows of the linearized operations, and those among them that a backtrack may return to. */
  readonly #order: number[] = [];
  readonly #path: Candidate<S>[] = [];
  #state: S;
  #invoked = 0;
  #steps = 0;
  /** A hash of the set of linearized operations. A collision only loses a choice. */
  #hash = 0;
  /** The keys of the states that led nowhere, by that hash. */
  readonly #deadEnds = new Map<number, (string | number)[]>();
  #deepestDeadEnd = -1;

  constructor(calls: readonly Call[], model: Model<S>) {
    this.#calls = calls;
    this.#model = model;
    this.#state = model.init;
  }

  run(maxSteps: number): number[] | undefined {
    let choice = 0;
    let reached = 0;
    let limit = 0;
    while (this.#invokeNext()) {
      if (this.#invoked > reached) {
        reached = this.#invoked;
        const allowed = BASE_STEPS + STEPS_PER_OPERATION * reached;
        limit = Math.min(maxSteps, allowed, this.#steps + STALLED_STEPS_MAX);
      }
      if (this.#steps >= limit) return undefined;
      const isHopeless = choice === FORCED || (choice === 0 && this.#isDeadEnd());
      if (!isHopeless && this.#advance(choice)) choice = 0;
      else if (this.#path.length === 0) return undefined;
      else choice = this.#backtrack();
    }
    // A malformed key must be reported for an easy history too, rather than only when the user first meets a hard one.
    this.#model.key(this.#state);
    return this.#order;
  }

  /** Opens the operations that are invoked before the due one returns. Returns whether any is due. */
  #invokeNext(): boolean {
    const open = this.#open;
    for (; this.#invoked < this.#calls.length; this.#invoked++) {
      const call = this.#calls[this.#invoked] as Call;
      if (open.length > 0 && call.call > (open[0] as Candidate<S>).ret) break;
      if (open.length === 0 && this.#indeterminate.length === 0 && this.#takeIfIsolated(call))
        continue;
      if (isDefinite(call)) this.#insert(this.#createCandidate(call, call.ret));
      else if (isIndeterminate(call) && call.invoke.f !== 'read')
        this.#indeterminate.push(this.#createCandidate(call, NEVER));
    }
    return open.length > 0;
  }

  /** Linearizes an operation that overlaps no other, if that is legal. With many keys, most operations are like this. */
  #takeIfIsolated(call: Call): boolean {
    const row = this.#invoked;
    const isLast = row + 1 === this.#calls.length;
    if (isLast || (this.#calls[row + 1] as Call).call < call.ret || !isDefinite(call)) return false;
    this.#steps++;
    const next = this.#model.step(this.#state, toOp(call), toOutcome(call));
    if (next !== undefined) this.#append(row, next);
    return next !== undefined;
  }

  #append(row: number, next: S): void {
    this.#order.push(row);
    this.#hash ^= scramble(row);
    this.#state = next;
  }

  #createCandidate(call: Call, ret: number): Candidate<S> {
    const row = this.#invoked;
    const before = this.#state;
    return {
      row,
      ret,
      op: toOp(call),
      outcome: toOutcome(call),
      before,
      hash: 0,
      depth: 0,
      invoked: 0,
      nextChoice: 0,
      isLinearized: false,
      hasRecalled: false,
    };
  }

  #insert(candidate: Candidate<S>): void {
    const open = this.#open;
    let at = open.length;
    for (; at > 0 && returnsLater(open[at - 1] as Candidate<S>, candidate); at--)
      open[at] = open[at - 1] as Candidate<S>;
    open[at] = candidate;
  }

  /** Makes the first legal choice from number `first` on. A choice combines a class with the position of an operation. */
  #advance(first: number): boolean {
    const open = this.#open;
    const size = open.length;
    const state = this.#state;
    const due = open[0] as Candidate<S>;
    if (size === 1 && this.#indeterminate.length === 0)
      return this.#take(0, this.#step(state, due), FORCED);
    for (let kind = KEEPS_STATE; kind <= OTHER; kind++) {
      const end = kind === IS_DUE ? 1 : size;
      for (let at = Math.max(first - kind * size, kind > IS_DUE ? 1 : 0); at < end; at++) {
        const candidate = open[at] as Candidate<S>;
        const next = this.#step(state, candidate);
        if (next === undefined || (next === state) !== (kind === KEEPS_STATE)) continue;
        if (kind >= ENABLES_DUE && (this.#step(next, due) !== undefined) !== (kind === ENABLES_DUE))
          continue;
        const isForced = next === state && this.#isPure(candidate);
        return this.#take(at, next, isForced ? FORCED : kind * size + at + 1);
      }
    }
    return this.#advanceIndeterminate(Math.max(0, first - INDETERMINATE * size));
  }

  /** Applies a recent or recalled indeterminate operation that makes an open one legal. */
  #advanceIndeterminate(first: number): boolean {
    if (this.#indeterminate.length === 0) return false;
    const blocked = this.#open.filter((each) => this.#step(this.#state, each) === undefined);
    if (blocked[0] !== undefined && blocked[0] === this.#open[0]) this.#recall(blocked[0]);
    for (let age = first; age <= RECENT_MAX && blocked.length > 0; age++) {
      const candidate = age === RECENT_MAX ? this.#recalled : this.#indeterminate.at(-1 - age);
      if (candidate === undefined || !this.#enables(candidate, blocked)) continue;
      const nextChoice = INDETERMINATE * this.#open.length + age + 1;
      this.#linearize(candidate, this.#step(this.#state, candidate) as S, nextChoice);
      return true;
    }
    return false;
  }

  /** Searches all indeterminate operations, once, for one that makes `due` legal. */
  #recall(due: Candidate<S>): void {
    if (due.hasRecalled) return;
    due.hasRecalled = true;
    const blocked = [due];
    const found = this.#indeterminate.findLast((each) => this.#enables(each, blocked));
    this.#recalled = found ?? this.#recalled;
  }

  /** These steps are not counted, because the limit is meant to end the backtracking that causes them. */
  #enables({ isLinearized, op, outcome }: Candidate<S>, blocked: readonly Candidate<S>[]): boolean {
    const model = this.#model;
    const next = isLinearized ? undefined : model.step(this.#state, op, outcome);
    return (
      next !== undefined &&
      blocked.some((each) => model.step(next, each.op, each.outcome) !== undefined)
    );
  }

  #step(state: S, { op, outcome }: Candidate<S>): S | undefined {
    this.#steps++;
    return this.#model.step(state, op, outcome);
  }

  #isPure({ op, outcome }: Candidate<S>): boolean {
    return this.#model.traits?.(op, outcome).pure ?? (op.f === 'read' || op.f === 'get');
  }

  #take(at: number, next: S | undefined, nextChoice: number): boolean {
    if (next === undefined) return false;
    const open = this.#open;
    const candidate = open[at] as Candidate<S>;
    for (let i = at + 1; i < open.length; i++) open[i - 1] = open[i] as Candidate<S>;
    open.pop();
    this.#linearize(candidate, next, nextChoice);
    return true;
  }

  #linearize(candidate: Candidate<S>, next: S, nextChoice: number): void {
    candidate.isLinearized = true;
    candidate.before = this.#state;
    candidate.hash = this.#hash;
    candidate.depth = this.#order.length;
    candidate.invoked = this.#invoked;
    candidate.nextChoice = nextChoice;
    this.#path.push(candidate);
    this.#append(candidate.row, next);
  }

  /** Undoes the last choice, and returns the number of the next one to try in its place. */
  #backtrack(): number {
    this.#rememberDeadEnd();
    const last = this.#path.pop() as Candidate<S>;
    const open = this.#open;
    let kept = 0;
    for (const candidate of open) if (candidate.row < last.invoked) open[kept++] = candidate;
    while (open.length > kept) open.pop();
    while ((this.#indeterminate.at(-1)?.row ?? -1) >= last.invoked) this.#indeterminate.pop();
    if ((this.#recalled?.row ?? -1) >= last.invoked) this.#recalled = undefined;
    last.isLinearized = false;
    if (last.ret !== NEVER) this.#insert(last);
    while (this.#order.length > last.depth) this.#order.pop();
    this.#hash = last.hash;
    this.#state = last.before;
    this.#invoked = last.invoked;
    return last.nextChoice;
  }

  #rememberDeadEnd(): void {
    const depth = this.#order.length;
    if (depth > this.#deepestDeadEnd + MEMORY_DEPTH) this.#deadEnds.clear();
    this.#deepestDeadEnd = Math.max(this.#deepestDeadEnd, depth);
    this.#deadEnds.getOrInsertComputed(this.#hash, () => []).push(this.#model.key(this.#state));
  }

  #isDeadEnd(): boolean {
    if (this.#order.length > this.#deepestDeadEnd) return false;
    return this.#deadEnds.get(this.#hash)?.includes(this.#model.key(this.#state)) === true;
  }
}

function returnsLater<S>(a: Candidate<S>, b: Candidate<S>): boolean {
  return a.ret > b.ret || (a.ret === b.ret && a.row > b.row);
}

/** The result has 30 bits, so that V8 never allocates it. */
function scramble(row: number): number {
  const product = Math.imul(row + 1, 0x9e37_79b1);
  return Math.imul(product ^ (product >>> 15), 0x85eb_ca6b) >>> 2;
}
