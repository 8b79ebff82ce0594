/** The sequential specification of a list. `append` returns the new length, and `read` returns the whole list. */
import type { Value } from '../../base/operation.ts';
import type { Model } from '../checker.ts';

/** The state is the list of elements. An absent list is empty. */
export function appendListModel(initial: Value): Model<readonly Value[]> {
  return {
    name: 'append-list',
    init: asList(initial) ?? [],
    key: (s) => JSON.stringify(s),
    traits(op, result) {
      if (op.f === 'read') return { pure: true };
      return result.type === 'ok' && result.result !== undefined ? {} : { total: true };
    },
    step(s, op, result) {
      if (op.f === 'read') {
        if (result.type === 'info') return s;
        const saw = asList(result.type === 'ok' ? result.value : (result.observed ?? null));
        return saw !== undefined && JSON.stringify(saw) === JSON.stringify(s) ? s : undefined;
      }
      if (op.f !== 'append')
        throw new TypeError(`the list model does not support the operation "${op.f}"`);
      const after = [...s, op.value];
      const length = result.type === 'ok' ? result.result : undefined;
      return length === undefined || length === after.length ? after : undefined;
    },
  };
}

/** Returns whether the value is an empty or absent list. */
export function isEmptyList(value: Value): boolean {
  return asList(value)?.length === 0;
}

/** Returns the value as a list, treating absent as empty, or undefined if it is not a list. */
export function asList(value: Value | undefined): readonly Value[] | undefined {
  if (value === null) return [];
  return Array.isArray(value) ? (value as readonly Value[]) : undefined;
}
