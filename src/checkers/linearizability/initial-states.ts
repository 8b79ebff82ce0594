/**
 * Enumerates the states that an object could have had at the start of a window of its history. States that no operation
 * in the window can distinguish are represented by one of them.
 */
import type { Value } from '../../base/operation.ts';
import { type Call, isDefinite, isOk } from '../calls.ts';
import type { ObjectKind } from '../models/models.ts';
import type { VersionedState } from '../models/versioned-register.ts';
import { itemsOf } from '../../history/written.ts';
import { microOps } from '../models/multi-register.ts';

/** A window of the history is not used as evidence if it has more possible initial states than this limit. */
const MAX_INITIAL_STATES = 300;

/** A value that does not occur in the history. */
const OTHER_VALUE: Value = [['any other']];

/**
 * Returns the states that the object could have had at the start of the window, or undefined if there are too many or
 * they cannot be enumerated.
 */
export function possibleInitialStates(
  kind: ObjectKind | undefined,
  window: readonly Call[],
): readonly unknown[] | undefined {
  const states = candidateStates(kind, window);
  return states !== undefined && states.length <= MAX_INITIAL_STATES ? states : undefined;
}

function candidateStates(
  kind: ObjectKind | undefined,
  window: readonly Call[],
): readonly unknown[] | undefined {
  switch (kind) {
    case 'mutex':
      return [false, true];
    case 'register':
      return window.some(({ invoke: { f } }) => f === 'add')
        ? counterStates(window)
        : registerStates(window);
    case 'versioned':
    case 'revised':
      return versionedStates(window);
    case 'text':
      return window.some(({ invoke: { f } }) => f === 'getappend')
        ? undefined
        : stringStates(window);
    case 'multi-register':
      return multiRegisterStates(window);
    default:
      return undefined;
  }
}

/** Returns each value with any version and, because a read must not change the state, with the version that was read. */
function versionedStates(window: readonly Call[]): VersionedState[] {
  const state = (value: Value, min: number, max: number): VersionedState => ({
    value,
    min,
    max,
    excluded: [],
  });
  const states = window.flatMap(({ invoke: { f, value }, end }) => {
    if (f === 'read' && typeof end?.result === 'number')
      return state(end.value, end.result, end.result);
    return state(
      f === 'cas' ? (itemsOf(value)[0] ?? null) : f === 'read' ? (end?.value ?? null) : null,
      0,
      Infinity,
    );
  });
  const all = [
    ...states,
    state(null, 0, 0),
    state(null, 0, Infinity),
    state(OTHER_VALUE, 0, Infinity),
  ];
  return [...new Map(all.map((each) => [JSON.stringify(each), each])).values()];
}

/**
 * Returns a filter that drops the indeterminate updates of versions older than any that the window mentions. Versions only
 * increase unless the key is deleted, so such an update can be linearized only before the window's operations. The
 * possible initial states already include its effect.
 */
export function mayFollowStart(window: readonly Call[]): (call: Call) => boolean {
  const required = ({ invoke: { f, value } }: Call): number =>
    Number(f === 'cas-version' ? itemsOf(value)[0] : f === 'not-version' ? value : Infinity);
  const definite = window.filter(isDefinite);
  const found = (call: Call): number =>
    Math.min(required(call), Number(call.end?.result ?? Infinity) - 1);
  // An operation that follows a known version is linearized after those updates too, even if it mentions an older one.
  const known = definite.filter(
    (call) => isOk(call) && call.invoke.f !== 'not-version' && found(call) < Infinity,
  );
  const firstReturn = Math.min(...known.map(({ ret }) => ret));
  const oldest = Math.min(...definite.filter(({ call }) => call < firstReturn).map(found));
  const read = new Set(definite.map(({ end }) => JSON.stringify(end?.value)));
  const hasDeletes = window.some(
    ({ invoke: { f, value } }) => f === 'delete' || itemsOf(value)[1] === null,
  );
  return (call) =>
    hasDeletes ||
    required(call) >= oldest ||
    read.has(JSON.stringify(itemsOf(call.invoke.value)[1]));
}

function registerStates(window: readonly Call[]): Value[] {
  const allValues = window.flatMap(({ invoke: { f, value }, end }) => [
    ...(f === 'cas' && Array.isArray(value) ? (value as readonly Value[]) : [value]),
    ...(f === 'read' ? [end?.value ?? null] : []),
    ...(f === 'getset' ? [end?.result ?? null] : []),
    end?.observed ?? null,
  ]);
  return [
    ...new Map([...allValues, null, OTHER_VALUE].map((v) => [JSON.stringify(v), v])).values(),
  ];
}

/**
 * Returns the possible initial values of a counter: the numbers from which the adds could reach an observed value, plus
 * one non-numeric value.
 */
function counterStates(window: readonly Call[]): Value[] | undefined {
  let down = 0;
  let up = 0;
  const observedSums: number[] = [];
  for (const { invoke, end } of window) {
    const delta = invoke.f === 'add' ? Number(invoke.value) : 0;
    if (!Number.isInteger(delta)) return undefined;
    if (delta < 0) up -= delta;
    else down += delta;
    const observed = invoke.f === 'read' ? (end?.value ?? 0) : (end?.result ?? end?.observed);
    if (typeof observed === 'number') observedSums.push(observed);
    else if (observed !== undefined) return undefined;
    if (!['add', 'read'].includes(invoke.f)) return undefined;
  }
  const states = new Set<Value>([OTHER_VALUE]);
  for (const sum of observedSums.toSorted((x, y) => x - y)) {
    if (![sum - down, sum + up].every(Number.isSafeInteger) || !(down + up < MAX_INITIAL_STATES))
      return undefined;
    for (let state = sum - down; state <= sum + up; state++) states.add(state);
  }
  return observedSums.length === 0 ? undefined : [...states];
}

/**
 * Returns the possible initial values of a string: each prefix of a string that was read that the window's appends
 * could have completed, plus null, which stands for any other string.
 */
function stringStates(window: readonly Call[]): unknown[] {
  const appendedLength = window
    .filter(({ invoke }) => invoke.f === 'append')
    .reduce((n, { invoke }) => n + JSON.stringify(invoke.value).length, 0);
  const states = new Set<unknown>([null]);
  for (const call of window) {
    if (call.invoke.f !== 'get' || !isDefinite(call)) continue;
    const readValue = call.end?.value ?? '';
    const text = typeof readValue === 'string' ? readValue : JSON.stringify(readValue);
    for (let n = Math.max(0, text.length - appendedLength); n <= text.length; n++) {
      states.add(text.slice(0, n));
      if (states.size > MAX_INITIAL_STATES) return [...states];
    }
  }
  return [...states];
}

/** Returns every combination of the values that each register reads or writes, plus one other value per register. */
function multiRegisterStates(window: readonly Call[]): ReadonlyMap<string, Value>[] {
  const registers = new Map<string, Map<string, Value>>();
  for (const { invoke, end } of window)
    for (const microOp of [invoke.value, end?.value].flatMap(microOps)) {
      const name = JSON.stringify(microOp[1]);
      const possibleValues =
        registers.get(name) ?? new Map([[JSON.stringify(OTHER_VALUE), OTHER_VALUE]]);
      registers.set(
        name,
        possibleValues.set(JSON.stringify(microOp[2] ?? null), microOp[2] ?? null),
      );
    }
  let combinations: ReadonlyMap<string, Value>[] = [new Map()];
  for (const [name, possibleValues] of registers) {
    combinations = combinations.flatMap((partialState) =>
      [...possibleValues.values()].map((value) => new Map(partialState).set(name, value)),
    );
    if (combinations.length > MAX_INITIAL_STATES) break;
  }
  return combinations;
}
