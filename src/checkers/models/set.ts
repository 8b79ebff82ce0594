/** The sequential specification of a set with `add`, `remove`, `contains` (which returns 1 or 0) and `read`. */
import type { Value } from '../../base/operation.ts';
import type { Model } from '../checker.ts';

/** The state is the sorted list of serialized elements. An absent set is empty. */
export function setModel(initial: Value): Model<readonly string[]> {
  return {
    name: 'set',
    init: setElements(initial) ?? [],
    key: (s) => s.join('\n'),
    traits: (op) => (op.f === 'add' || op.f === 'remove' ? { total: true } : { pure: true }),
    step(s, op, result) {
      const element = JSON.stringify(op.value);
      switch (op.f) {
        case 'add':
          return s.includes(element) ? s : [...s, element].toSorted();
        case 'remove':
          return s.includes(element) ? s.filter((e) => e !== element) : s;
        case 'contains':
          if (result.type !== 'ok') return s;
          return s.includes(element) === isTrue(result.result) ? s : undefined;
        case 'read': {
          if (result.type !== 'ok') return s;
          const saw = setElements(result.value);
          return saw?.join('\n') === s.join('\n') ? s : undefined;
        }
        default:
          throw new TypeError(`the set model does not support the operation "${op.f}"`);
      }
    },
  };
}

/** Returns the sorted, serialized elements of a list, or undefined if the value is not a list. */
export function setElements(value: Value): string[] | undefined {
  if (value === null) return [];
  if (!Array.isArray(value)) return undefined;
  return [...new Set((value as readonly Value[]).map((e) => JSON.stringify(e)))].toSorted();
}

/** Returns whether the result of a `contains` is affirmative. */
export function isTrue(result: Value | undefined): boolean {
  return result === 1 || result === 'true';
}
