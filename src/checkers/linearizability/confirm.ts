/**
 * Independently verifies that the evidence rules out every linearization.
 *
 * It works on the recorded events and shares no code with the algorithms or the shrinker. It checks that the reduced
 * history is no stronger than the recorded one (`findUnsoundReduction`), and that it is not linearizable according to
 * brute force, or to the WGL search if it is too long.
 */
import type { Value } from '../../base/operation.ts';
import {
  type Call,
  type Id,
  isDefinite,
  isIndeterminate,
  toOp,
  toOutcome,
  valueId,
} from '../calls.ts';
import type { Model } from '../checker.ts';
import { bruteForce } from './brute-force.ts';
import type { Weakened } from './weaken.ts';
import { checkWgl } from './wgl.ts';

/** The maximum number of operations in a history that is confirmed by brute force. */
const MAX_BRUTE_FORCE_OPERATIONS = 12;

/** The step limit of the WGL search, which confirms histories that are too long for brute force. */
const WGL_STEP_LIMIT = 200_000;

/**
 * Returns whether the evidence follows from the recorded history and a second checker also finds it invalid. `reduced`
 * holds the retained operations, as recorded or weakened, and their rows.
 */
export function confirmReason(
  calls: readonly Call[],
  reduced: Weakened,
  models: readonly Model<unknown>[],
  foundByWgl = false,
): boolean {
  const kept = new Map(reduced.rows.map((row, i) => [row, reduced.calls[i] as Call]));
  return (
    findUnsoundReduction(calls, kept) === undefined &&
    confirmInvalid(reduced.calls, models, foundByWgl)
  );
}

/**
 * Returns whether a second checker also finds no linearization. If `foundByWgl` is set, the WGL search found the
 * conflict, so only brute force counts as independent.
 */
export function confirmInvalid(
  calls: readonly Call[],
  models: readonly Model<unknown>[],
  foundByWgl: boolean,
  steps = WGL_STEP_LIMIT,
): boolean {
  if (calls.length <= MAX_BRUTE_FORCE_OPERATIONS)
    return models.every((model) => !bruteForce(calls, model));
  return (
    !foundByWgl && models.every((model) => checkWgl(calls, model, { steps }).type === 'invalid')
  );
}

/**
 * Returns whether counting proves that a mutex is not linearizable: by the time `end`, more acquires or releases had
 * completed than the invoked operations of the other kind allow.
 */
export function confirmLockCounts(calls: readonly Call[], end: number): boolean {
  const { acquires, releases } = countLockCalls(calls, end);
  return acquires.completed > releases.invoked + 1 || releases.completed > acquires.invoked;
}

/** Counts the operations of a lock up to the time `end`, apart from those that failed. */
export function countLockCalls(
  calls: readonly Call[],
  end: number,
): Record<'acquires' | 'releases', { readonly invoked: number; readonly completed: number }> {
  const acquires = { invoked: 0, completed: 0 };
  const releases = { invoked: 0, completed: 0 };
  for (const { invoke, end: completion, call, ret } of calls) {
    if (call > end) break;
    if (completion?.type === 'fail' && completion.observed === undefined) continue;
    const counts = invoke.f === 'acquire' ? acquires : releases;
    counts.invoked++;
    if (ret <= end) counts.completed++;
  }
  return { acquires, releases };
}

/** Returns whether no earlier operation leads out of `states`, and `last` is illegal in all of them. */
export function confirmUnreachable(
  calls: readonly Call[],
  last: Call,
  model: Model<unknown>,
  states: readonly unknown[],
): boolean {
  const keys = new Set(states.map((state) => model.key(state)));
  const successors = (call: Call): unknown[] =>
    states
      .map((state) => model.step(state, toOp(call), toOutcome(call)))
      .filter((next) => next !== undefined);
  if (!isDefinite(last) || successors(last).length > 0 || !keys.has(model.key(model.init)))
    return false;
  return calls
    .filter((call) => call.call < last.ret && (isDefinite(call) || isIndeterminate(call)))
    .every((call) => successors(call).every((next) => keys.has(model.key(next))));
}

/**
 * Returns the reason why the reduced history `kept`, keyed by index in `calls`, is not implied by the recorded history,
 * or undefined if the reduction is sound.
 */
export function findUnsoundReduction(
  calls: readonly Call[],
  kept: ReadonlyMap<number, Call>,
): string | undefined {
  const observed = new Set<Id>();
  for (const [row, call] of kept) {
    const recorded = calls[row] as Call;
    const required = precondition(call);
    if (call !== recorded) {
      const isCompleted = call.end?.type === 'ok' || call.end?.type === 'fail';
      if (isCompleted || call.call !== recorded.call) return `operation ${row} was moved`;
      if (describeEffect(call) !== describeEffect(recorded))
        return `operation ${row} writes a different value`;
      if (
        required !== undefined &&
        JSON.stringify(required) !== JSON.stringify(precondition(recorded))
      )
        return `operation ${row} replaces a different value`;
    }
    if (required !== undefined) observed.add(accessId(required));
  }
  for (let row = 0; row < calls.length; row++) {
    const call = calls[row] as Call;
    if (kept.has(row) || call.end?.type === 'fail' || keepsValue(call)) continue;
    const written = effect(call);
    if (written === undefined) continue;
    if (written === ANY_VALUE ? observed.size > 0 : observed.has(accessId(written)))
      return `the value of omitted operation ${row} could have been observed`;
    if (observed.has(ANY_VALUE))
      return `omitted operation ${row} could have affected an operation that accepts any value`;
  }
  return undefined;
}

const ANY_VALUE = '\u0000any';

/** An update that leaves the value as it was can be removed from any linearization, like a read. */
function keepsValue({ invoke: { f, value }, end }: Call): boolean {
  const result = end?.type === 'ok' ? end.result : undefined;
  if (f === 'cas') return valueId((value as Value[])[0]) === valueId((value as Value[])[1]);
  if (f === 'getset') return valueId(result) === valueId(value);
  return (f === 'delete' && result === 0) || (f === 'add' && value === 0);
}

/** The effect of an add with an unknown sum depends on its increment. */
function describeEffect(call: Call): string {
  const written = effect(call);
  return JSON.stringify(written === ANY_VALUE ? call.invoke.value : written);
}

function accessId(access: readonly [Value] | string): Id {
  return typeof access === 'string' ? access : valueId(access[0]);
}

/** Returns the value that the operation requires, wrapped in an array, or undefined if it has no precondition. */
function precondition({ invoke, end }: Call): readonly [Value] | string | undefined {
  const okEvent = end?.type === 'ok' ? end : undefined;
  if (end?.type === 'fail')
    return end.observed === undefined ? undefined : [absentToZero(end.observed)];
  switch (invoke.f) {
    case 'not':
      return ANY_VALUE;
    case 'read':
      return okEvent === undefined ? undefined : [absentToZero(okEvent.value)];
    case 'cas':
      return [absentToZero((invoke.value as readonly Value[])[0] as Value)];
    case 'getset':
      return okEvent?.result === undefined ? undefined : [absentToZero(okEvent.result)];
    case 'add':
      if (typeof okEvent?.result === 'number') return [okEvent.result - (invoke.value as number)];
      return ANY_VALUE;
    case 'delete':
      if (okEvent?.result === 0) return [0];
      return okEvent?.result === 1 ? ANY_VALUE : undefined;
    default:
      return undefined;
  }
}

/** Returns the value that the operation writes, wrapped in an array, or undefined if it has no effect. */
function effect({ invoke, end }: Call): readonly [Value] | string | undefined {
  switch (invoke.f) {
    case 'not':
    case 'read':
      return undefined;
    case 'cas':
      return [absentToZero((invoke.value as readonly Value[])[1] as Value)];
    case 'add':
      return end?.type === 'ok' && typeof end.result === 'number' ? [end.result] : ANY_VALUE;
    case 'delete':
      return [0];
    default:
      return [absentToZero(invoke.value)];
  }
}

/**
 * Maps an absent value to 0. The two are equivalent on keys with `add`, and on other keys, equating them only makes the
 * verification stricter.
 */
function absentToZero(value: Value): Value {
  return value ?? 0;
}
