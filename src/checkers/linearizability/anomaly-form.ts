/**
 * Names the common forms of a linearizability violation. A name describes what clients observed in evidence that has
 * already been verified, so it never affects a verdict.
 */
import type { Value } from '../../base/operation.ts';
import { type Call, isFailed, isOk } from '../calls.ts';
import type { KeyTask } from './check-key.ts';
import { type Conflict, isObservation } from './conflict.ts';
import type { Evidence } from './evidence-parts.ts';

/** Returns undefined if the evidence is unconfirmed or has none of the common forms. */
export function findForm(
  task: KeyTask,
  conflict: Conflict,
  evidence: Evidence,
): string | undefined {
  const { calls, kind } = task;
  if (!evidence.confirmed || !['register', 'list', 'set'].includes(kind ?? '')) return undefined;
  if (conflict.kind === 'consumed-twice' || conflict.kind === 'same-answer') return 'lost update';
  if (conflict.kind === 'forked') return 'divergent reads';
  const cited = evidence.strong.map((row) => calls[row] as Call);
  const culprit = cited.pop();
  const seen = culprit && stateBefore(culprit);
  if (culprit === undefined || seen === undefined) return undefined;
  const replacesSeen = (call: Call): boolean =>
    !isObservation(call) && equal(stateBefore(call), seen);
  if (replacesSeen(culprit) && cited.some(replacesSeen)) return 'lost update';
  const missed = cited.findLast((call) => call.ret < culprit.call && precedes(task, seen, call));
  if (missed === undefined) return undefined;
  if (!isObservation(culprit)) return 'lost update';
  return !isObservation(missed) && isLost(task, missed, culprit) ? 'lost write' : 'stale read';
}

/**
 * One read cannot tell a lagging replica from lost data. A write is lost only if a later update was applied to a state
 * without it, or if it stays invisible until the end, and not only on the node of that read.
 */
function isLost(task: KeyTask, write: Call, read: Call): boolean {
  const { calls, kind } = task;
  const seen = stateBefore(read) as Value;
  const later = calls.filter((call) => call.call > read.ret && stateBefore(call) !== undefined);
  const elsewhere = later.findLast((call) => origin(call) !== origin(read));
  if (kind === 'register') {
    const next = later.find((call) => !isObservation(call) || !equal(stateBefore(call), seen));
    return next === undefined ? elsewhere !== undefined : equal(stateBefore(next), seen);
  }
  const tail = toElements(seen).at(-1);
  const extendsSeen = ({ call, invoke }: Call): boolean =>
    call > write.ret && invoke.f === 'append' && equal(tail, invoke.value);
  const misses = (call: Call | undefined): boolean =>
    call !== undefined && precedes(task, stateBefore(call) as Value, write);
  return calls.some(extendsSeen) || (misses(elsewhere) && misses(later.at(-1)));
}

/** Returns whether `state` is older than the state that `call` wrote or observed. */
function precedes({ calls, kind, initial, hasAdd }: KeyTask, state: Value, call: Call): boolean {
  const { f, value } = call.invoke;
  if (kind !== 'register') {
    const elements = f === 'append' || f === 'add' ? [value] : toElements(stateBefore(call));
    const present = new Set(toElements(state).map((element) => JSON.stringify(element)));
    return elements.some((element) => !present.has(JSON.stringify(element)));
  }
  const newer = isObservation(call) ? stateBefore(call) : stateAfter(call);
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
