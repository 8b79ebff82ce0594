/**
 * Derives the version order of a key under a per-key assumption:
 *
 * - `wfr-keys`: writes follow reads, so v follows u if a transaction read u and then wrote v;
 * - `sequential-keys`: each process observes the versions of a key in order;
 * - `linearizable-keys`: a transaction never observes a newer version than one that is invoked after it completes.
 *
 * The versions form a graph, which has a cycle if the assumption is violated.
 */
import { firstWhere } from '../../base/first-where.ts';
import type { Value } from '../../base/operation.ts';
import {
  FAIL,
  NIL,
  OK,
  type Txns,
  UNKNOWN,
  WRITE,
  observedList,
} from '../../history/columnar/txns.ts';

export const KEY_ASSUMPTIONS = ['wfr-keys', 'sequential-keys', 'linearizable-keys'] as const;
export type KeyAssumption = (typeof KEY_ASSUMPTIONS)[number];

export interface VersionEdge {
  readonly key: number;
  readonly from: number;
  readonly to: number;
}

export interface VersionOrder {
  readonly assumed: readonly KeyAssumption[];
  /** The edges between versions, for the keys whose version order is acyclic. */
  readonly edges: readonly VersionEdge[];
  readonly cyclic: readonly { readonly key: number; readonly cycle: readonly number[] }[];
}

/**
 * A transaction's access to one key: the version that it read from others and the one that it wrote. A version is
 * identified by the last value written or appended.
 */
export interface KeyAccess {
  readonly t: number;
  readonly read: number | undefined;
  readonly wrote: number | undefined;
}

/** The reason why one version precedes another, for use in explanations. */
export interface VersionStep {
  readonly from: Value;
  readonly to: Value;
  /** A sentence that explains the order of the two versions and refers to the transactions by name. */
  readonly why: string;
  /**
   * The key assumption that orders the two versions, and the invocation indices of the two transactions that show the
   * order.
   */
  readonly by?: KeyAssumption;
  readonly events?: readonly [number, number];
}

/**
 * Returns two transactions (possibly the same one) that show that version u precedes version v, together with the key
 * assumption that orders them. Returns undefined if there are none.
 */
export function findWitnesses(
  txns: Txns,
  committed: Uint8Array,
  assumptions: readonly KeyAssumption[],
  { key, u, v }: { key: number; u: number; v: number },
): readonly [a: number, b: number, by: KeyAssumption] | undefined {
  const accesses = accessesByKey(txns, committed, key).get(key) ?? [];
  const access = accesses.find(({ read, wrote }) => read === u && wrote === v);
  if (access !== undefined && assumptions.includes('wfr-keys'))
    return [access.t, access.t, 'wfr-keys'];
  for (const by of ['sequential-keys', 'linearizable-keys'] as const) {
    const pair = assumptions.includes(by) ? findOrderedPair(by, txns, accesses, [u, v]) : undefined;
    if (pair !== undefined) return [...pair, by];
  }
  return undefined;
}

/**
 * Finds a transaction that accessed version u and completed before a transaction that accessed version v was invoked.
 * Under `sequential-keys`, both must belong to the same process.
 */
function findOrderedPair(
  by: KeyAssumption,
  { type, lane, completed, invoked }: Txns,
  accesses: readonly KeyAccess[],
  [u, v]: readonly [number, number],
): readonly [a: number, b: number] | undefined {
  const scope = (t: number): number => (by === 'sequential-keys' ? (lane[t] as number) : 0);
  // A process is sequential even if the history has no times, so its invocations order its transactions.
  const orderingEvent = by === 'sequential-keys' ? invoked : completed;
  const first = new Map<number, number>();
  for (const access of accesses) {
    if (type[access.t] !== OK || !accessedVersions(access).includes(u)) continue;
    const a = first.get(scope(access.t));
    if (a === undefined || (orderingEvent[access.t] as number) < (orderingEvent[a] as number))
      first.set(scope(access.t), access.t);
  }
  for (const access of accesses) {
    const a = accessedVersions(access).includes(v) ? first.get(scope(access.t)) : undefined;
    if (a !== undefined && (orderingEvent[a] as number) < (invoked[access.t] as number))
      return [a, access.t];
  }
  return undefined;
}

/** Orders the versions of every key, in time proportional to the history's length times its concurrency. */
export function orderVersions(
  txns: Txns,
  committed: Uint8Array,
  assumptions: readonly KeyAssumption[],
): VersionOrder {
  const edges: VersionEdge[] = [];
  const cyclicKeys: { key: number; cycle: readonly number[] }[] = [];
  for (const [key, accesses] of accessesByKey(txns, committed)) {
    const graph = new KeyVersions();
    if (assumptions.includes('wfr-keys')) addWritesFollowReads(graph, accesses);
    if (assumptions.includes('sequential-keys')) addSequential(graph, accesses, txns);
    if (assumptions.includes('linearizable-keys')) addLinearizable(graph, accesses, txns);
    const cycle = graph.cycle();
    if (cycle !== undefined) cyclicKeys.push({ key, cycle });
    else for (const [from, to] of graph.edges()) edges.push({ key, from, to });
  }
  return { assumed: assumptions, edges, cyclic: cyclicKeys };
}

/** Groups the accesses of all transactions by key. `only` restricts the result to one key. */
export function accessesByKey(
  txns: Txns,
  committed: Uint8Array,
  only = -1,
): Map<number, KeyAccess[]> {
  const byKey = new Map<number, KeyAccess[]>();
  const { n, type, first, end, f, key, v } = txns;
  for (let t = 0; t < n; t++) {
    if (type[t] === FAIL || committed[t] === 0) continue;
    const txnAccesses = new Map<number, { -readonly [K in keyof KeyAccess]: KeyAccess[K] }>();
    for (let m = first[t] as number; m < (end[t] as number); m++) {
      const k = key[m] as number;
      if ((only >= 0 && k !== only) || v[m] === UNKNOWN) continue;
      const read = f[m] === WRITE || txnAccesses.has(k) ? undefined : versionRead(txns, m);
      const access = txnAccesses.getOrInsertComputed(k, () => ({ t, read, wrote: undefined }));
      if (f[m] === WRITE) access.wrote = v[m];
    }
    for (const [k, access] of txnAccesses) byKey.getOrInsertComputed(k, () => []).push(access);
  }
  return byKey;
}

/** Returns the version that a read observed, which for a list is its last element. */
function versionRead(txns: Txns, m: number): number {
  return txns.kind === 'list-append'
    ? (observedList(txns, m).at(-1) ?? NIL)
    : (txns.v[m] as number);
}

export function accessedVersions({ read, wrote }: KeyAccess): number[] {
  return [read, wrote].filter((version) => version !== undefined);
}

function addWritesFollowReads(graph: KeyVersions, accesses: readonly KeyAccess[]): void {
  for (const { read, wrote } of accesses)
    if (read !== undefined && wrote !== undefined) graph.add(read, wrote);
}

function addSequential(
  graph: KeyVersions,
  accesses: readonly KeyAccess[],
  { lane, type }: Txns,
): void {
  const last = new Map<number, KeyAccess>();
  for (const access of accesses) {
    const before = last.get(lane[access.t] as number);
    if (before !== undefined)
      for (const from of accessedVersions(before))
        for (const to of accessedVersions(access)) graph.add(from, to);
    // An indeterminate transaction may take effect after later transactions of its process.
    if (type[access.t] === OK) last.set(lane[access.t] as number, access);
  }
}

export interface Span {
  readonly version: number;
  /** The earliest completion of a transaction that read or wrote the version, or Infinity if none completed. */
  done: number;
  /** The latest invocation of a transaction that read or wrote the version. */
  last: number;
}

/**
 * Version u precedes v if and only if a transaction that accessed u completed before one that accessed v was invoked.
 * Two versions that precede each other form a cycle. Without such a pair, the relation is an interval order, so it
 * suffices to store approximately its transitive reduction.
 */
function addLinearizable(graph: KeyVersions, accesses: readonly KeyAccess[], txns: Txns): void {
  const spans = [...versionSpans(accesses, txns).values()].toSorted((x, y) => x.last - y.last);
  for (const { version, done } of spans) {
    let bound = Infinity;
    const next = firstWhere(spans.length, (v) => (spans[v] as Span).last > done);
    for (let v = next; v < spans.length; v++) {
      const later = spans[v] as Span;
      if (later.last > bound) break;
      if (later.version === version) continue;
      graph.add(version, later.version);
      bound = Math.min(bound, later.done);
    }
  }
}

export function versionSpans(accesses: readonly KeyAccess[], txns: Txns): Map<number, Span> {
  const spans = new Map<number, Span>();
  for (const access of accesses)
    for (const version of accessedVersions(access)) {
      const span = spans.getOrInsertComputed(version, () => ({
        version,
        done: Infinity,
        last: -1,
      }));
      span.last = Math.max(span.last, txns.invoked[access.t] as number);
      if (txns.type[access.t] === OK)
        span.done = Math.min(span.done, txns.completed[access.t] as number);
    }
  return spans;
}

/** The version graph of one key. */
class KeyVersions {
  readonly #next = new Map<number, Set<number>>();

  add(from: number, to: number): void {
    if (from === to) return;
    this.#next.getOrInsertComputed(from, () => new Set<number>()).add(to);
  }

  *edges(): Generator<[number, number]> {
    for (const [from, successors] of this.#next) for (const to of successors) yield [from, to];
  }

  /** Returns a cycle of versions, if there is one. Nil precedes everything, so any edge into nil forms a cycle. */
  cycle(): readonly number[] | undefined {
    for (const [from, successors] of this.#next) if (successors.has(NIL)) return [NIL, from];
    const state = new Map<number, 1 | 2>();
    for (const root of this.#next.keys()) {
      if (state.has(root)) continue;
      const cycle = this.#search(root, state);
      if (cycle !== undefined) return cycle;
    }
    return undefined;
  }

  /** Runs a depth-first search with an explicit stack. */
  #search(root: number, state: Map<number, 1 | 2>): readonly number[] | undefined {
    const path = [root];
    const iterators = [(this.#next.get(root) ?? new Set<number>()).values()];
    state.set(root, 1);
    for (let top = iterators.at(-1); top !== undefined; top = iterators.at(-1)) {
      const { value, done } = top.next();
      if (done === true) {
        state.set(path.pop() as number, 2);
        iterators.pop();
        continue;
      }
      const seen = state.get(value);
      if (seen === 1) return path.slice(path.indexOf(value));
      if (seen === 2) continue;
      state.set(value, 1);
      path.push(value);
      iterators.push((this.#next.get(value) ?? new Set<number>()).values());
    }
    return undefined;
  }
}
