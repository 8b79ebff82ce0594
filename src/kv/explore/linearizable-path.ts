/**
 * Checks incrementally along a path that the responses so far are linearizable. It maintains the set of possible
 * register states, each with the operations that have taken effect in it.
 *
 * The check is independent of the protocol. Operations are blind writes and exchanges (which return the old value) of
 * distinct values, deletions and reads. The explorer's own probe reads are instantaneous. An operation without a response remains
 * pending.
 */
import type { Bytes, Command, Key, Result } from '../../base/operation.ts';
import type { Requests } from '../protocols/model/model.ts';
import type { Observation } from './observation.ts';

/**
 * The immutable state of the incremental linearizability checker. For each key it lists the possible register states:
 * the value, the pending operations that have taken effect, and the value that each of them replaced.
 */
export interface PathState {
  readonly open: readonly number[];
  readonly keys: Readonly<Record<Key, readonly Register[]>>;
}

interface Register {
  readonly value: string | null;
  /** The pending operations that took effect, in ascending order, each with the value that it replaced. */
  readonly done: readonly (readonly [op: number, old: string | null])[];
}

const EMPTY: Register = { value: null, done: [] };

export const PATH_START: PathState = { open: [], keys: {} };

/**
 * Advances the linearizability check by the invocations and responses of one step. Returns the new state, or a message
 * that explains why no linearization exists.
 */
export function applyObservations(
  before: PathState,
  observations: readonly Observation[],
  requests: Requests,
): PathState | string {
  let state = before;
  for (const item of observations) {
    const next = applyObservation(state, item, requests);
    if (typeof next === 'string') return next;
    state = next;
  }
  return state;
}

function applyObservation(s: PathState, item: Observation, requests: Requests): PathState | string {
  switch (item.what) {
    case 'invoked':
      return { ...s, open: [...s.open, item.id].toSorted((a, b) => a - b) };
    case 'told':
      return applyResponse(s, item.id, item.result, requests);
    case 'read':
      return applyRead(s, item.key, item.value, requests);
    case 'event':
      return s;
  }
}

/** Returns the reason why a read cannot return this value now, or undefined if it can. */
export function checkRead(
  s: PathState,
  key: Key,
  value: Bytes | null,
  requests: Requests,
): string | undefined {
  const next = applyRead(s, key, value, requests);
  return typeof next === 'string' ? next : undefined;
}

function applyRead(
  s: PathState,
  key: Key,
  value: Bytes | null,
  requests: Requests,
): PathState | string {
  const text = decodeText(value);
  return restrictTo(
    s,
    key,
    reachable(s, key, requests).filter((register) => register.value === text),
    () =>
      `a read of ${key} returned ${text ?? 'nothing'}, which the key could not have held at that time`,
  );
}

function applyResponse(
  s: PathState,
  id: number,
  result: Result,
  requests: Requests,
): PathState | string {
  const command = requests.get(id);
  if (command === undefined) return s;
  const { key } = command;
  const isIndeterminate = result.type === 'error' && result.code === 'UNKNOWN';
  if (isIndeterminate) return s;
  const completedState = { ...s, open: s.open.filter((op) => op !== id) };
  if (result.type === 'error' && command.f === 'get')
    return restrictTo(completedState, key, getRegisters(s, key).map(without(id)), () => '');
  if (result.type === 'error' || result.type === 'mismatch') {
    const others = getRegisters(s, key).filter(({ done }) => !done.some(([op]) => op === id));
    return restrictTo(completedState, key, others, () => `operation ${id} failed but took effect`);
  }
  const old = result.type === 'value' ? decodeText(result.value) : undefined;
  const candidates = reachable(s, key, requests).flatMap((register) => {
    const effect = register.done.find(([op]) => op === id);
    if (effect === undefined || (old !== undefined && effect[1] !== old)) return [];
    const isDeletion = command.f === 'delete' && result.type === 'integer';
    if (isDeletion && (effect[1] !== null) !== (Number(result.value) === 1)) return [];
    return [without(id)(register)];
  });
  const resultText = old === undefined ? '' : ` with ${old ?? 'nothing'}`;
  return restrictTo(
    completedState,
    key,
    candidates,
    () => `operation ${id} completed${resultText}, which no linearization allows`,
  );
}

function without(id: number): (register: Register) => Register {
  return ({ value, done }) => ({ value, done: done.filter(([op]) => op !== id) });
}

function restrictTo(
  s: PathState,
  key: Key,
  registers: readonly Register[],
  describeFailure: () => string,
): PathState | string {
  if (registers.length === 0) return describeFailure();
  const distinct = new Map(registers.map((register) => [JSON.stringify(register), register]));
  const sorted = [...distinct].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, item]) => item);
  const keys = Object.entries({ ...s.keys, [key]: sorted });
  return { open: s.open, keys: Object.fromEntries(keys.toSorted(([a], [b]) => (a < b ? -1 : 1))) };
}

function getRegisters(s: PathState, key: Key): readonly Register[] {
  return s.keys[key] ?? [EMPTY];
}

/** Returns all register states that are reachable by applying any pending operations in any order. */
function reachable(s: PathState, key: Key, requests: Requests): readonly Register[] {
  const registerStates = [...getRegisters(s, key)];
  const seen = new Set(registerStates.map((register) => JSON.stringify(register)));
  for (const { value, done } of registerStates)
    for (const op of s.open) {
      const command = requests.get(op) as Command;
      if (command.key !== key || done.some(([other]) => other === op)) continue;
      const keptValue = command.f === 'delete' ? null : value;
      const nextValue = 'value' in command ? decodeText(command.value) : keptValue;
      const old = command.f === 'set' ? null : value;
      const appliedOps = [...done, [op, old] as const].toSorted(([a], [b]) => a - b);
      const next = { value: nextValue, done: appliedOps };
      const name = JSON.stringify(next);
      if (seen.has(name)) continue;
      seen.add(name);
      registerStates.push(next);
    }
  return registerStates;
}

function decodeText(value: Bytes | null): string | null {
  return value === null ? null : Buffer.from(value).toString('latin1');
}
