/**
 * Names the common forms of a linearizability violation. A name describes what clients observed in evidence that has
 * already been verified, so it never affects a verdict.
 */
import type { Value } from '../../base/operation.ts';
import type { History, HistoryEvent } from '../../history/event.ts';
import { type Call, isFailed, isOk } from '../calls.ts';
import { ValueIndex } from '../value-index.ts';
import type { KeyTask } from './check-key.ts';
import { type Conflict, isObservation } from './conflict.ts';
import type { Evidence } from './evidence-parts.ts';

export interface Classification {
  readonly form: string;
  /** The write that was lost, if the form is `lost write`. */
  readonly lost?: Call;
  /** The time at which that write was last observed or, if it never was, acknowledged. */
  readonly lastSeenNs?: number;
}

const LOST_UPDATE: Classification = { form: 'lost update' };
const STALE_READ: Classification = { form: 'stale read' };

/** Returns the times at which a fault crashed all nodes. */
export function listTotalCrashes({ header, nemesis }: History): number[] {
  // A fault of any shape crashes all nodes of a cluster that has only one.
  const isSingle = Array.isArray(header['nodes']) && header['nodes'].length === 1;
  const isTotal = (shape: unknown): boolean => shape === 'all' || isSingle;
  return nemesis
    .filter(({ f, value }) => /^start (?:kill|power)$/.test(f) && isTotal(value?.['shape']))
    .map(({ time }) => time);
}

/** Returns undefined if the evidence is unconfirmed or has none of the common forms. */
export function classifyConflict(
  task: KeyTask,
  conflict: Conflict,
  evidence: Evidence,
  crashesNs: readonly number[] = [],
): Classification | undefined {
  const { calls, kind } = task;
  if (!evidence.confirmed || !['register', 'list', 'set'].includes(kind ?? '')) return undefined;
  if (conflict.kind === 'consumed-twice' || conflict.kind === 'same-answer') return LOST_UPDATE;
  if (conflict.kind === 'forked') return { form: 'divergent reads' };
  const cited = evidence.strong.map((row) => calls[row] as Call);
  const culprit = cited.pop();
  const seen = culprit && stateBefore(culprit);
  if (culprit === undefined || seen === undefined) return undefined;
  const replacesSeen = (call: Call): boolean =>
    !isObservation(call) && equal(stateBefore(call), seen);
  if (replacesSeen(culprit) && cited.some(replacesSeen)) return LOST_UPDATE;
  const missed = cited.findLast((call) => call.ret < culprit.call && precedes(task, seen, call));
  if (missed === undefined) return undefined;
  if (!isObservation(culprit)) return LOST_UPDATE;
  // One read cannot tell a lagging replica from lost data, so the other observations decide.
  const rules = [isLostInCrash, isSuperseded, isFinallyMissing, isMissingEverywhere];
  if (!rules.some((rule) => rule(task, missed, culprit, crashesNs))) return STALE_READ;
  // The write that an earlier read has observed may be indeterminate, or absent from the evidence.
  if (isObservation(missed)) return { form: 'lost write' };
  return { form: 'lost write', lost: missed, lastSeenNs: findLastSeenNs(task, missed, culprit) };
}

/** Returns whether all nodes crashed before `read`, and the value was never seen again. A later write may hide that from the final reads. */
function isLostInCrash(
  { calls, kind }: KeyTask,
  missed: Call,
  read: Call,
  crashesNs: readonly number[],
): boolean {
  const value = stateShown(missed);
  const crashNs = crashesNs.findLast((ns) => ns > missed.invoke.time && ns < (read.end?.time ?? 0));
  if (kind !== 'register' || value === undefined || crashNs === undefined) return false;
  const isSeen = (call: Call): boolean => call !== missed && equal(stateBefore(call), value);
  return !calls.some((call) => call.invoke.time > crashNs && isSeen(call));
}

function findLastSeenNs(task: KeyTask, write: Call, read: Call): number {
  const last = task.calls.findLast((call) => {
    const state = call.call > write.ret && call.ret < read.call ? stateBefore(call) : undefined;
    return state !== undefined && !equal(stateBefore(read), state) && !precedes(task, state, write);
  });
  return ((last ?? write).end as HistoryEvent).time;
}

/** Returns whether a later update was applied to the state that `read` found, which lacks the write. */
function isSuperseded({ calls, kind }: KeyTask, write: Call, read: Call): boolean {
  const seen = stateBefore(read) as Value;
  if (kind === 'register') {
    const next = calls
      .filter((call) => call.call > read.ret && stateBefore(call) !== undefined)
      .find((call) => !isObservation(call) || !equal(stateBefore(call), seen));
    return next !== undefined && equal(stateBefore(next), seen);
  }
  const tail = toElements(seen).at(-1);
  return calls.some(
    ({ call, invoke }) => call > write.ret && invoke.f === 'append' && equal(tail, invoke.value),
  );
}

/** Returns whether the last observations of all nodes lack the write. There must be several, unless only one node serves. */
function isFinallyMissing(task: KeyTask, write: Call, read: Call): boolean {
  const later = task.calls.filter(
    (call) => call.call > write.ret && stateBefore(call) !== undefined,
  );
  const lastByOrigin = new Map(later.map((call) => [origin(call), call]));
  // A former leader may have seen the write before it began to refuse all reads.
  const serving = new Map(task.calls.map((call) => [origin(call), call]));
  for (const [node, call] of serving)
    if (call.invoke.f === 'read' && isFailed(call)) serving.delete(node);
  const last = [...lastByOrigin.values()]
    .filter((call) => serving.has(origin(call)) || call.call >= read.call)
    .toSorted((x, y) => x.call - y.call);
  // Unlike a node, a process may have ended long before the write was lost.
  const final = read.invoke.node === undefined ? last.slice(-2) : last;
  const isOnlyNode = serving.size === 1 && serving.has(read.invoke.node ?? '');
  return (
    (final.length > 1 || isOnlyNode) &&
    final.every((call) => precedes(task, stateBefore(call) as Value, write))
  );
}

/** Returns whether every node served the older value before another write, which hides the loss from the final reads. */
function isMissingEverywhere({ calls, kind }: KeyTask, write: Call, read: Call): boolean {
  if (kind !== 'register') return false;
  const finds = (call: Call, state: Value | undefined): boolean =>
    equal(stateBefore(call), state as Value);
  const lastSeen = calls.findLast((call) => finds(call, stateShown(write)));
  const since = Math.max(write.ret, lastSeen?.call ?? 0);
  const stale = calls.filter((call) => call.call > since && finds(call, stateBefore(read)));
  const nodes = new Set(stale.map(({ invoke }) => invoke.node));
  return nodes.size > 1 && calls.every(({ invoke }) => nodes.has(invoke.node));
}

/** Returns whether `state` is older than the state that `call` wrote or observed. */
function precedes({ calls, kind, initial, hasAdd }: KeyTask, state: Value, call: Call): boolean {
  const { f, value } = call.invoke;
  if (kind !== 'register') {
    const elements = f === 'append' || f === 'add' ? [value] : toElements(stateBefore(call));
    const present = ValueIndex.of(toElements(state));
    return elements.some((element) => !present.has(element));
  }
  const newer = stateShown(call);
  if (newer === undefined || equal(state, newer)) return false;
  if (equal(state, initial) || (hasAdd && state === (initial ?? 0))) return true;
  if (equal(stateBefore(call), state)) return true;
  // A write that overlaps `call` may be the newer one, unless its value had already been observed.
  const isWritten = calls.some((each) => each.call < call.ret && equal(stateAfter(each), state));
  const reveals = (each: Call): boolean =>
    each.ret < call.call && (equal(stateAfter(each), state) || equal(stateBefore(each), state));
  return isWritten && calls.some(reveals);
}

/** Returns the state that an operation found, if its response reveals it. */
function stateBefore(call: Call): Value | undefined {
  const { invoke, end } = call;
  if (!isOk(call)) return end?.observed;
  if (invoke.f === 'read') return end?.value;
  if (invoke.f === 'cas') return toElements(invoke.value)[0];
  return invoke.f === 'getset' ? end?.result : undefined;
}

/** Returns the state that an operation wrote or, if it changed nothing, observed. */
function stateShown(call: Call): Value | undefined {
  return isObservation(call) ? stateBefore(call) : stateAfter(call);
}

/** Returns the value that an update may have left in a register. */
function stateAfter(call: Call): Value | undefined {
  const { f, value } = call.invoke;
  if (isFailed(call) || f === 'read') return undefined;
  if (f === 'cas') return toElements(value)[1];
  if (f === 'add') return call.end?.result;
  return f === 'delete' ? null : value;
}

const origin = ({ invoke }: Call): number | string => invoke.node ?? invoke.process;
const toElements = (value: Value | undefined): readonly Value[] =>
  Array.isArray(value) ? value : [];
const equal = (a: Value | undefined, b: Value): boolean =>
  a === b || (typeof a === 'object' && JSON.stringify(a) === JSON.stringify(b));
