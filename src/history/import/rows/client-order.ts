/**
 * Decides in which order a client ran the rows of a table. Its times decide, except among operations that start and end
 * within one clock tick. Only the order of their rows tells those apart, and sorting the table may have changed it.
 */
import type { ChooseReading } from '../../formats/record-sink.ts';
import type { Operation } from './order-by-time.ts';
import { compareTimestamps, isBefore } from './timestamps.ts';

/** An operation and the next one of its client, or of the file. */
type Pair = readonly [Operation, Operation];
type Comparison = (a: Operation, b: Operation) => number;

const byStart: Comparison = (a, b) => compareTimestamps(a.begins, b.begins);
const byEnd: Comparison = (a, b) => compareTimestamps(a.ends ?? a.begins, b.ends ?? b.begins);
const byTimes: Comparison = (a, b) => byStart(a, b) || byEnd(a, b);

/** A sort that shuffles equal times leaves this many pairs in order less than once in a thousand files. */
const CONFIRMATIONS_MIN = 10;

/**
 * Returns the operations in an order in which each client ran them. If the reading is that the order within a tick is unknown,
 * each operation that it concerns becomes a client of its own.
 */
export function inClientOrder(
  rows: readonly Operation[],
  choose: ChooseReading | undefined,
): readonly Operation[] {
  const clients = [...Map.groupBy(rows, ({ invoke }) => invoke['process']).values()];
  const pairs = clients.flatMap(listPairs);
  const descents = pairs.filter(([a, b]) => byTimes(a, b) > 0).length;
  const isNewestFirst = descents > pairs.filter(([a, b]) => byTimes(a, b) < 0).length;
  const replacements = new Map<Operation, Operation>();
  const ties: Pair[] = [];
  for (const own of clients) {
    const sorted = (isNewestFirst ? own.toReversed() : own).toSorted(byTimes);
    const equalStarts = listPairs(sorted).filter(([a, b]) => byStart(a, b) === 0);
    if (equalStarts.length === 0 || isConcurrent(sorted)) continue;
    own.forEach((row, i) => replacements.set(row, sorted[i] as Operation));
    for (const pair of equalStarts) if (isWithinTick(pair)) ties.push(pair);
  }
  if (ties.length > 0) {
    const isInDoubt = descents > 0 || isSortedByName(ties) || mayBeSortedByTime(rows, pairs);
    const answers = isInDoubt ? (['rows', 'any'] as const) : (['rows'] as const);
    if (choose?.({ id: 'tick-order', answers }) === 'any') detach(new Set(ties.flat()));
  }
  return rows.map((row) => replacements.get(row) ?? row);
}

function listPairs(operations: readonly Operation[]): Pair[] {
  return operations.slice(1).map((next, i) => [operations[i] as Operation, next]);
}

/** Returns whether the times of a process show that it ran operations concurrently, so that its ties have no order. */
function isConcurrent(sorted: readonly Operation[]): boolean {
  const completed = listPairs(sorted.filter(({ ends }) => ends !== undefined));
  return completed.some(([a, b]) => isBefore(b.begins, a.ends));
}

function isWithinTick([a, b]: Pair): boolean {
  return byTimes(a, b) === 0 && compareTimestamps(a.ends ?? a.begins, a.begins) === 0;
}

/** Tools such as `sort` order rows with equal times by their text, which puts all reads of a key before its writes. */
function isSortedByName(ties: readonly Pair[]): boolean {
  const byKey = Map.groupBy(new Set(ties.flat()), ({ invoke }) => invoke['key']);
  const names = [...byKey.values()]
    .flatMap(listPairs)
    .filter(([a, b]) => a.invoke['process'] === b.invoke['process'] && isWithinTick([a, b]))
    .map((pair) => pair.map(({ invoke }) => String(invoke['f'])) as [string, string]);
  return names.some(([a, b]) => a < b) && !names.some(([a, b]) => a > b);
}

/** The rows of several clients may have been merged by a sort on one of their times, unless its ties show otherwise. */
function mayBeSortedByTime(rows: readonly Operation[], pairs: readonly Pair[]): boolean {
  const adjacent = listPairs(rows);
  const sameClient = adjacent.filter(([a, b]) => a.invoke['process'] === b.invoke['process']);
  if (sameClient.length === pairs.length) return false;
  const mayBeSorted = (first: Comparison, second: Comparison): boolean => {
    if (adjacent.some(([a, b]) => first(a, b) > 0)) return false;
    const isSortedByBoth = !adjacent.some(([a, b]) => first(a, b) === 0 && second(a, b) > 0);
    const confirmations = pairs.filter(([a, b]) => first(a, b) === 0 && second(a, b) < 0);
    return isSortedByBoth || confirmations.length < CONFIRMATIONS_MIN;
  };
  return mayBeSorted(byStart, byEnd) || mayBeSorted(byEnd, byStart);
}

function detach(operations: Iterable<Operation>): void {
  for (const [i, { invoke, end = {} }] of [...operations].entries()) {
    invoke['process'] = end['process'] = `${String(invoke['process'])}#${i + 1}`;
    invoke['unknownClient'] = true;
  }
}
