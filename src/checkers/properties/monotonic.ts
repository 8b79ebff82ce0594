/**
 * Jepsen's `monotonic` increment test. `inc` takes a key and returns a map from that key to its new value, or an empty
 * map if it did not read the value. `read` returns a map of keys to values, in which nil means that a key is absent.
 *
 * Values only grow, so an operation that observed a lower value of a key precedes one that observed a higher value.
 * These orders must agree with each other and with real time. In addition, no two increments may return the same value.
 */
import { indices, sortByKey } from '../../base/sort-indices.ts';
import { IntList, minusOnes } from '../../base/int-list.ts';
import type { Value } from '../../base/operation.ts';
import { type Call, type Id, isOk, valueId } from '../calls.ts';
import { type Unreadable, unreadableResult, unreadableWrite } from '../unreadable.ts';
import type { Anomaly } from '../verdict.ts';
import { Findings } from './findings.ts';
import { OrderGraph, cycleEdges } from './order-graph.ts';
import {
  type Calls,
  type Property,
  createAnomaly,
  nameOperation,
  oncePerHistory,
  withResult,
} from './property.ts';
import { NONE, ValueIndex, hasDistinctKeys } from '../value-index.ts';
import { forEachCall } from '../prefetch.ts';

type Observation = readonly [key: Value, value: number | null];

/** The distinct values that were observed of each key, which are called versions. */
interface Versions {
  readonly keys: ValueIndex;
  /** The scope of a version is the ID of its key, and its value is nil if the key was absent. */
  readonly index: ValueIndex;
  /** The version of each observation, in the order of the history. */
  readonly observed: Int32Array;
  /** For each operation, the number of observations up to and including its own. */
  readonly ends: Int32Array;
  /** The number of successful increments. */
  readonly increments: number;
  readonly lostUpdates: readonly LostUpdate[];
  readonly unreadable: readonly Unreadable[];
}

/** Two increments that returned the same version. */
type LostUpdate = readonly [earlier: Call, later: Call, observation: Observation];

/** The number that represents an absent key, which is lower than every value of a counter. */
const ABSENT = -Number.MAX_VALUE;

export const monotonic: Property = {
  name: 'monotonic',
  demands: 'no counter goes backwards, and reads of several counters agree on one order',
  requires: 'It requires increments (inc) and reads that return maps of keys to values.',
  rawValues: true,

  findUnreadable: (calls) => collectVersions(calls).unreadable,

  check(calls) {
    const { all } = calls;
    const findings = new Findings(calls);
    const versions = collectVersions(calls);
    for (const update of versions.lostUpdates) reportLostUpdate(update, findings);
    const cycle = buildGraph(all, versions).findCycle();
    const { increments } = versions;
    const observations = versions.observed.length;
    const keys = versions.keys.size;
    return {
      // The first observation of a key has nothing to contradict, and without increments no value changes.
      observed: all.some(isIncrement) ? observations - keys : 0,
      keys,
      anomalies: [...(cycle === undefined ? [] : [cycleAnomaly(cycle)]), ...findings.anomalies],
      figures: { increments, observations, lostUpdates: findings.count('lost-update') },
    };
  },

  verify({ anomaly, ops, first, last }) {
    const compare = (a: Call, b: Call, holds: (x: number, y: number) => boolean): boolean =>
      observationsOf(a).some(([key, x]) =>
        observationsOf(b).some(
          ([other, y]) => valueId(key) === valueId(other) && holds(x ?? ABSENT, y ?? ABSENT),
        ),
      );
    if (anomaly.type === 'lost-update')
      return first !== last && ops.every(isIncrement) && compare(first, last, (x, y) => x === y)
        ? undefined
        : 'the increments did not return the same value';
    return cycleEdges(ops).every(([a, b]) => a.ret < b.call || compare(a, b, (x, y) => x < y))
      ? undefined
      : 'the operations do not form a cycle';
  },

  /** Returns a history of two operations, in which the later one observes a lower value than the earlier one. */
  mutations(calls) {
    const firstSeen = new Map<Id, { readonly call: Call; readonly value: number }>();
    for (const call of calls.all)
      for (const [key, value] of observationsOf(call)) {
        const earlier = firstSeen.get(valueId(key));
        if (earlier !== undefined && earlier.call.ret < call.call)
          return [
            withResult({ ...calls, all: [earlier.call, call] }, call, {
              value: [[key, earlier.value - 1]],
            }),
          ];
        if (earlier === undefined && value !== null) firstSeen.set(valueId(key), { call, value });
      }
    return [];
  },
};

function isIncrement({ invoke }: Call): boolean {
  return invoke.f === 'inc';
}

function findProblem(call: Call): Unreadable | undefined {
  if (!isIncrement(call) && call.invoke.f !== 'read')
    return unreadableWrite(call, 'is neither an inc nor a read');
  return !isOk(call) || isMapOfCounters(call.end?.value)
    ? undefined
    : unreadableResult(call, 'did not return a map of keys to numbers');
}

function isMapOfCounters(value: Value | undefined): boolean {
  if (!Array.isArray(value)) return false;
  const entries = value as readonly Value[];
  return entries.every(isObservation) && (entries.length < 2 || hasDistinctKeys(entries, keyOf));
}

function isObservation(entry: Value): entry is Observation {
  return (
    Array.isArray(entry) &&
    entry.length === 2 &&
    (entry[1] === null || typeof entry[1] === 'number')
  );
}

function keyOf(observation: Observation): Value {
  return observation[0];
}

function observationsOf({ end }: Call): readonly Observation[] {
  return end?.type === 'ok' ? (end.value as readonly Observation[]) : [];
}

/** Parses a history once for `findUnreadable` and the checker. */
const collectVersions = oncePerHistory(({ all }): Versions => {
  const keys = new ValueIndex();
  const index = new ValueIndex(all.length);
  const observed = new IntList(3 * all.length);
  const ends = new Int32Array(all.length);
  const lastIncrement = new IntList(all.length);
  let increments = 0;
  const lostUpdates: LostUpdate[] = [];
  const unreadable: Unreadable[] = [];
  forEachCall(all, (call, operation) => {
    const problem = findProblem(call);
    if (problem !== undefined) return void unreadable.push(problem);
    const isSuccessfulIncrement = isIncrement(call) && isOk(call);
    if (isSuccessfulIncrement) increments++;
    for (const entry of observationsOf(call)) {
      const version = index.add(entry[1], keys.add(entry[0]));
      if (version === lastIncrement.length) lastIncrement.push(NONE);
      observed.push(version);
      if (!isSuccessfulIncrement || entry[1] === null) continue;
      const previous = lastIncrement.items[version] as number;
      if (previous !== NONE) lostUpdates.push([all[previous] as Call, call, entry]);
      lastIncrement.items[version] = operation;
    }
    ends[operation] = observed.length;
  });
  return { keys, index, observed: observed.view(), ends, increments, lostUpdates, unreadable };
});

/** Returns the next lower version of the same key for each version, or `NONE` for the lowest. */
function findPredecessors({ index }: Versions): Int32Array {
  const keys = new Int32Array(index.size);
  for (let version = 0; version < index.size; version++) keys[version] = index.scopeAt(version);
  const valueOf = (version: number): number => (index.valueAt(version) as number | null) ?? ABSENT;
  const byKey = sortByKey(indices(index.size), keys);
  const predecessors = minusOnes(index.size);
  for (let start = 0, end = 0; start < byKey.length; start = end) {
    while (end < byKey.length && keys[byKey[end] as number] === keys[byKey[start] as number]) end++;
    // The versions are nearly sorted, which only the sort of an ordinary array exploits.
    const sorted = Array.from(byKey.subarray(start, end)).sort((a, b) => valueOf(a) - valueOf(b));
    for (let i = 1; i < sorted.length; i++)
      predecessors[sorted[i] as number] = sorted[i - 1] as number;
  }
  return predecessors;
}

/** Orders the operations that observed each value of a key before those that observed any higher value. */
function buildGraph(all: Calls['all'], versions: Versions): OrderGraph {
  const { index, observed, ends } = versions;
  const graph = new OrderGraph(all, index.size, index.size + 2 * observed.length);
  // The junction of a version follows the operations that observed that version or a lower one.
  const junctions = all.length;
  const predecessors = findPredecessors(versions);
  predecessors.forEach((lower, version) => {
    if (lower !== NONE) graph.addEdge(junctions + lower, junctions + version);
  });
  for (let operation = 0, next = 0; operation < all.length; operation++)
    for (; next < (ends[operation] as number); next++) {
      const version = observed[next] as number;
      const lower = predecessors[version] as number;
      if (lower !== NONE) graph.addEdge(junctions + lower, operation);
      graph.addEdge(operation, junctions + version);
    }
  return graph;
}

function reportLostUpdate([earlier, later, [key, value]]: LostUpdate, findings: Findings): void {
  findings.add('lost-update', later, () => {
    const pair = [earlier, later];
    const why = `${pair.map(nameOperation).join(' and ')} both raised key ${valueId(key)} to ${value}, so one increment was lost.`;
    return createAnomaly('lost-update', why, pair);
  });
}

function cycleAnomaly(cycle: readonly Call[]): Anomaly {
  const steps = cycleEdges(cycle).map(([a, b]) => explainOrder(a, b));
  const why = `${steps.join(', and ')}. Values only grow, so no order of these operations is possible.`;
  return createAnomaly('nonmonotonic', why, cycle);
}

/** Explains why operation `a` must precede `b`: it either completed earlier or observed a lower value. */
function explainOrder(a: Call, b: Call): string {
  const later = new Map(observationsOf(b).map(([key, value]) => [valueId(key), value]));
  const [key, value] =
    observationsOf(a).find(([k, v]) => (v ?? ABSENT) < (later.get(valueId(k)) ?? ABSENT)) ?? [];
  if (a.ret < b.call || key === undefined)
    return `${nameOperation(a)} completed before ${nameOperation(b)} began`;
  return `${nameOperation(a)} observed ${value ?? 'nil'} for key ${valueId(key)}, less than the ${later.get(valueId(key))} that ${nameOperation(b)} observed`;
}
