/**
 * The sequential specification of a register whose updates change its version. `cas-version` takes `[version, value]`
 * and writes the value, or deletes the key if it is nil, provided that the key has that version. An absent key has
 * version 0. The `result` of a read or write is the version that it returned or produced.
 */
import type { Op, Value } from '../../base/operation.ts';
import { itemsOf } from '../../history/written.ts';
import { type Call, isFailed, isOk } from '../calls.ts';
import type { Model } from '../checker.ts';
import { ValueIndex, isSameValue } from '../value-index.ts';

/**
 * The value, and the versions that the key may have, because an update need not report the one that it produced. A
 * deleted key keeps the lower bound of its last version.
 */
export interface VersionedState {
  readonly value: Value;
  readonly min: number;
  readonly max: number;
  readonly excluded: readonly number[];
}

const TOMBSTONE: Value = [['deleted']];

/** With `isConsecutive`, each update adds one to the version. Otherwise, it only increases it, as etcd's revisions do. */
export function versionedModel(
  isConsecutive: boolean,
  initial: Value,
  calls: readonly Call[] = [],
): Model<VersionedState> {
  const advance = (s: VersionedState, value: Value, mayBeZero: boolean): VersionedState => {
    if (value === null)
      return s.value === null ? s : { value, min: s.min, max: Infinity, excluded: [] };
    // Consul keeps the index if a write does not change the value.
    if (!isConsecutive)
      return {
        value,
        min: mayBeZero && s.max === 0 ? 0 : s.min + Number(!isSameValue(s.value, value)),
        max: Infinity,
        excluded: [],
      };
    if (s.value === null) return { value, min: mayBeZero ? 0 : 1, max: s.max + 1, excluded: [] };
    return { value, min: s.min + 1, max: s.max + 1, excluded: s.excluded.map((v) => v + 1) };
  };
  const { versionOf, isReadOnly, neverRestarts } = lookAhead(calls, initial, isConsecutive);
  const update = (s: VersionedState, value: Value, mayBeZero: boolean): VersionedState => {
    const next = advance(s, value, mayBeZero);
    const version = versionOf(value);
    return (version === undefined ? undefined : withVersion(next, version)) ?? next;
  };
  return {
    name: isConsecutive ? 'versioned-register' : 'revision-register',
    init: { value: initial, min: 0, max: initial === null ? 0 : Infinity, excluded: [] },
    key: ({ value, min, max, excluded }) =>
      `${min} ${max} ${excluded.join()} ${JSON.stringify(value)}`,
    traits: (op, result) => ({ pure: result.type === 'fail' || isReadOnly(op) }),
    // Without deletes, a version that has been replaced never returns.
    viable: (s, { f, value }, result) =>
      !(neverRestarts && f === 'cas-version' && result.type !== 'fail' && s.value !== null) ||
      !(Number(itemsOf(value)[0]) < s.min),
    step(s, { f, value }, result) {
      if (result.type === 'fail') return isSameValue(s.value, result.observed) ? s : undefined;
      const version = result.type === 'ok' ? result.result : undefined;
      const report = (next: VersionedState | undefined): VersionedState | undefined =>
        next === undefined || typeof version !== 'number' || next.value === null
          ? next
          : withVersion(next, version);
      const [from = null, to = null] = f.startsWith('cas') ? (value as readonly Value[]) : [];
      switch (f) {
        case 'read':
          if (result.type !== 'ok') return s;
          // If the version of this value was to be known already, another one rules out this state.
          if (s.min < s.max && version !== undefined && versionOf(s.value) !== undefined)
            return undefined;
          return isSameValue(s.value, result.value) ? report(s) : undefined;
        case 'write':
          return report(update(s, value, version === 0));
        case 'delete':
          return version === (s.value === null ? 1 : 0) ? undefined : update(s, null, false);
        case 'cas':
          return isSameValue(s.value, from) ? report(update(s, to, from === null)) : undefined;
        case 'not':
          return isSameValue(s.value, value) ? undefined : s;
        case 'cas-version': {
          if (s.value === null && from === 0) return report(update(s, to, false));
          // Some stores go on counting after a delete, so a deleted key may also have a later version.
          const current = s.value === null ? { ...s, value: TOMBSTONE, min: s.min + 1 } : s;
          const matched = withVersion(current, from as number);
          return report(matched && update(matched, to, false));
        }
        case 'not-version':
          if (s.value === null) return value === 0 && s.max === 0 ? undefined : s;
          if (withVersion(s, value as number) === undefined) return s;
          if (s.excluded.length >= s.max - s.min) return undefined;
          if (isReadOnly({ f, value })) return s;
          return { ...s, excluded: [...s.excluded, value as number].toSorted((a, b) => a - b) };
        default:
          throw new TypeError(`the versioned models do not support the operation "${f}"`);
      }
    },
  };
}

/**
 * Finds the version of each value that is written once, and the observations that can therefore not narrow the possible
 * versions any further. The search takes those greedily, without which it is exponential in the number of clients.
 */
function lookAhead(calls: readonly Call[], initial: Value, isConsecutive: boolean) {
  const updates = calls.filter(
    (call) => !isFailed(call) && /^(?:write|cas|delete)/.test(call.invoke.f),
  );
  const written = ({ invoke: { f, value } }: Call): Value =>
    f === 'delete' ? null : f === 'write' ? value : ((value as readonly Value[])[1] ?? null);
  const values = updates.map(written).filter((value) => value !== null);
  const isFresh = calls.length > 0 && initial === null;
  const ids = ValueIndex.of(values);
  const isUnique = isFresh && ids.size === values.length;
  const neverRestarts = calls.length > 0 && values.length === updates.length;
  const isExact =
    isFresh && isConsecutive && neverRestarts && updates.every(({ invoke }) => invoke.f !== 'cas');
  const versions = Array.from<number | undefined>({ length: ids.size });
  // The first response decides, so that a later one that contradicts it is the one that is blamed.
  for (const call of isUnique ? calls.filter(isOk).sort((x, y) => y.ret - x.ret) : []) {
    const value =
      call.invoke.f === 'read'
        ? (call.end?.value ?? null)
        : /^(?:write|cas)/.test(call.invoke.f)
          ? written(call)
          : null;
    if (value !== null && typeof call.end?.result === 'number')
      versions[ids.add(value)] = call.end.result;
  }
  const unplaced = new Set(
    updates.flatMap(({ invoke: { f, value } }) =>
      f === 'cas-version' ? [(value as readonly Value[])[0]] : [],
    ),
  );
  if (neverRestarts) for (const version of versions) unplaced.delete(version);
  const isReadOnly = ({ f, value }: Pick<Op, 'f' | 'value'>): boolean =>
    f === 'not' ||
    (f === 'read' && (isExact || isUnique)) ||
    (f === 'not-version' && (isExact || (isUnique && !unplaced.has(value))));
  const versionOf = (value: Value): number | undefined => versions[ids.find(value)];
  return { versionOf, isReadOnly, neverRestarts };
}

function withVersion(s: VersionedState, version: number): VersionedState | undefined {
  if (version < s.min || version > s.max || s.excluded.includes(version)) return undefined;
  return { value: s.value, min: version, max: version, excluded: [] };
}
