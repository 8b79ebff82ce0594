/** Selects the operations to draw for an anomaly: its evidence and the concurrent operations on the same key. */
import type { Anomaly } from '../../checkers/verdict.ts';
import { isNonlinearizable } from '../verdict-text.ts';
import type { Operation } from './operations.ts';

/** The time window and operations drawn for an anomaly. */
export interface Window {
  /**
   * The operations and their roles. A `strong` one is needed to show the anomaly, an `optional` one is indeterminate
   * evidence, a `related` one tried to write the observed value, and a `near` one is context.
   */
  readonly operations: readonly WindowOperation[];
  readonly fromNs: number;
  readonly toNs: number;
  /** The number of operations on the key in this window that were omitted for lack of space. */
  readonly hidden: number;
  /** What is wrong with the marked operation, such as `cannot be linearized`. */
  readonly problem: string;
}

export interface WindowOperation extends Operation {
  readonly role: 'strong' | 'optional' | 'related' | 'near';
  /** Whether this is the operation that cannot be linearized. */
  readonly marked: boolean;
}

/** The maximum number of operations drawn only for context, and the maximum number of process rows. */
const MAX_CONTEXT_OPERATIONS = 150;
const MAX_ROWS = 24;

/**
 * Selects the time window and the operations to draw for an anomaly, or returns undefined if the anomaly cites no
 * operations. `last` is the operation that cannot be linearized.
 */
export function selectWindow(
  anomaly: Pick<Anomaly, 'type' | 'operations' | 'optional'>,
  all: readonly Operation[],
  last = anomaly.operations.at(-1),
): Window | undefined {
  const requiredEvents = new Set(anomaly.operations);
  const optional = new Set(anomaly.optional);
  const evidence = all.filter(
    ({ invoke: { index } }) => requiredEvents.has(index) || optional.has(index),
  );
  const culprit = evidence.find(({ invoke }) => invoke.index === last) ?? evidence[0];
  if (culprit === undefined) return undefined;
  const { key } = culprit.invoke;
  const related = all.filter((o) => o.invoke.key === key && writesValueSeenBy(culprit, o));
  const relatedEvents = new Set(related.slice(0, MAX_RELATED).map(({ invoke }) => invoke.index));
  const [fromNs, toNs] = windowBounds(culprit, evidence, related.slice(0, MAX_RELATED));
  const concurrent = all.filter(
    ({ invoke, end: e }) =>
      invoke.key === key &&
      invoke.time <= toNs &&
      (e?.time ?? Infinity) >= fromNs &&
      !requiredEvents.has(invoke.index) &&
      !optional.has(invoke.index),
  );
  const nearest = concurrent.toSorted((a, b) => distance(a, culprit) - distance(b, culprit));
  const rows = new Set(
    [...evidence, ...nearest.slice(0, MAX_CONTEXT_OPERATIONS)].map(({ invoke }) => invoke.process),
  );
  const drawnProcesses = new Set([...rows].slice(0, MAX_ROWS));
  const shownOperations = nearest
    .slice(0, MAX_CONTEXT_OPERATIONS)
    .filter(({ invoke }) => drawnProcesses.has(invoke.process));
  // An acknowledged operation is drawn as definite evidence, even if the counterexample treats it as optional.
  const role = ({ invoke: { index }, end }: Operation): WindowOperation['role'] =>
    requiredEvents.has(index) || (optional.has(index) && end?.type === 'ok')
      ? 'strong'
      : optional.has(index)
        ? 'optional'
        : relatedEvents.has(index)
          ? 'related'
          : 'near';
  const operations = [...evidence, ...shownOperations]
    .toSorted((a, b) => a.invoke.index - b.invoke.index)
    .map((o) => ({ ...o, role: role(o), marked: o.invoke.index === last }));
  const problem = isNonlinearizable(anomaly) ? 'cannot be linearized' : 'shows the anomaly';
  return { operations, fromNs, toNs, problem, hidden: concurrent.length - shownOperations.length };
}

/** The maximum number of writers of the observed value to include. */
const MAX_RELATED = 4;
/** The time window may grow by at most this factor to include the writers of the observed value. */
const MAX_EXTENSION = 12;

/** Returns whether an operation tried to write the value that `culprit` observed. */
function writesValueSeenBy(culprit: Operation, { invoke }: Operation): boolean {
  const observedValue =
    culprit.end?.observed ?? (culprit.end?.f === 'read' ? culprit.end.value : undefined);
  if (observedValue === undefined || observedValue === null || Array.isArray(observedValue))
    return false;
  const { f, value } = invoke;
  return f === 'cas' && Array.isArray(value)
    ? value[1] === observedValue
    : f !== 'read' && value === observedValue;
}

/** Returns the time range of the evidence plus a margin, extended to nearby writers of the observed value. */
function windowBounds(
  culprit: Operation,
  evidence: readonly Operation[],
  related: readonly Operation[],
): readonly [fromNs: number, toNs: number] {
  const culpritNs = endTime(culprit) - culprit.invoke.time;
  let begin = Math.min(...evidence.map(({ invoke }) => invoke.time));
  let end = Math.max(...evidence.map(endTime));
  const maxNs = MAX_EXTENSION * Math.max(end - begin, 4 * culpritNs, 1e6);
  for (const operation of related) {
    const from = operation.invoke.time;
    const to = endTime(operation);
    if (Math.max(end, to) - Math.min(begin, from) > maxNs) continue;
    begin = Math.min(begin, from);
    end = Math.max(end, to);
  }
  const margin = Math.max(0.12 * (end - begin), 2 * culpritNs, 200e3);
  return [Math.max(0, begin - margin), end + margin];
}

function endTime({ invoke, end }: Operation): number {
  return end?.time ?? invoke.time;
}

function distance({ invoke }: Operation, culprit: Operation): number {
  return Math.abs(invoke.time - culprit.invoke.time);
}
