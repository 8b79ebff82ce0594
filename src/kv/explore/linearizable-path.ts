/**
 * Checks incrementally along a path that the responses so far are linearizable. It maintains the set of possible
 * register states, each with the operations that have taken effect in it.
 *
 * The check is independent of the protocol. Operations are blind writes and exchanges (which return the old value) of
 * distinct values, and reads. The explorer's own probe reads are instantaneous. An operation without a response remains
 * pending.
 */
import type { Bytes, Command, Key, Result } from '../../base/operation.ts';
import type { Requests } from '../protocols/model/model.ts';
import type { Happening } from './happening.ts';

/**
 * The canonical, immutable checker state. For each key it lists the possible register states: the value, the pending or
 * just completed operations that have taken effect, and the value that each of them replaced.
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

/** Applies the observations. Returns the new state, or a message that explains why no linearization exists. */
export function follow(
  before: PathState,
  happened: readonly Happening[],
  requests: Requests,
): PathState | string {
  let state = before;
  for (const one of happened) {
    const next = stepOf(state, one, requests);
    if (typeof next === 'string') return next;
    state = next;
  }
  return state;
}

function stepOf(s: PathState, one: Happening, requests: Requests): PathState | string {
  switch (one.what) {
    case 'invoked':
      return { ...s, open: [...s.open, one.id].toSorted((a, b) => a - b) };
    case 'told':
      return told(s, one.id, one.result, requests);
    case 'read':
      return read(s, one.key, one.value, requests);
    case 'event':
      return s;
  }
}

/** Returns the reason why a read cannot return this value now, or undefined if it can. */
export function mayRead(
  s: PathState,
  key: Key,
  value: Bytes | null,
  requests: Requests,
): string | undefined {
  const next = read(s, key, value, requests);
  return typeof next === 'string' ? next : undefined;
}

function read(s: PathState, key: Key, value: Bytes | null, requests: Requests): PathState | string {
  const text = textOf(value);
  return keep(
    s,
    key,
    reachable(s, key, requests).filter((register) => register.value === text),
    () =>
      `a read of ${key} returned ${text ?? 'nothing'}, which the key could not have held at that time`,
  );
}

function told(s: PathState, id: number, result: Result, requests: Requests): PathState | string {
  const command = requests.get(id);
  if (command === undefined) return s;
  const { key } = command;
  const unknown = result.type === 'error' && result.code === 'UNKNOWN';
  if (unknown) return s;
  const closed = { ...s, open: s.open.filter((op) => op !== id) };
  if (result.type === 'error' && command.f === 'get')
    return keep(closed, key, registersOf(s, key).map(without(id)), () => '');
  if (result.type === 'error' || result.type === 'mismatch') {
    const others = registersOf(s, key).filter(({ done }) => !done.some(([op]) => op === id));
    return keep(closed, key, others, () => `operation ${id} failed but took effect`);
  }
  const old = result.type === 'value' ? textOf(result.value) : undefined;
  const within = reachable(s, key, requests).flatMap((register) => {
    const own = register.done.find(([op]) => op === id);
    if (own === undefined || (old !== undefined && own[1] !== old)) return [];
    return [without(id)(register)];
  });
  const answer = old === undefined ? '' : ` with ${old ?? 'nothing'}`;
  return keep(
    closed,
    key,
    within,
    () => `operation ${id} completed${answer}, which no linearization allows`,
  );
}

function without(id: number): (register: Register) => Register {
  return ({ value, done }) => ({ value, done: done.filter(([op]) => op !== id) });
}

function keep(
  s: PathState,
  key: Key,
  registers: readonly Register[],
  why: () => string,
): PathState | string {
  if (registers.length === 0) return why();
  const distinct = new Map(registers.map((register) => [JSON.stringify(register), register]));
  const sorted = [...distinct].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, one]) => one);
  const keys = Object.entries({ ...s.keys, [key]: sorted });
  return { open: s.open, keys: Object.fromEntries(keys.toSorted(([a], [b]) => (a < b ? -1 : 1))) };
}

function registersOf(s: PathState, key: Key): readonly Register[] {
  return s.keys[key] ?? [EMPTY];
}

/** Returns all register states that are reachable by applying any pending operations in any order. */
function reachable(s: PathState, key: Key, requests: Requests): readonly Register[] {
  const found = [...registersOf(s, key)];
  const seen = new Set(found.map((register) => JSON.stringify(register)));
  for (const { value, done } of found)
    for (const op of s.open) {
      const command = requests.get(op) as Command;
      if (command.key !== key || done.some(([other]) => other === op)) continue;
      const after = 'value' in command ? textOf(command.value) : value;
      const old = command.f === 'set' ? null : value;
      const all = [...done, [op, old] as const].toSorted(([a], [b]) => a - b);
      const next = { value: after, done: all };
      const name = JSON.stringify(next);
      if (seen.has(name)) continue;
      seen.add(name);
      found.push(next);
    }
  return found;
}

function textOf(value: Bytes | null): string | null {
  return value === null ? null : Buffer.from(value).toString('latin1');
}
