/**
 * A string per key with `get`, `put` and `append`, as in Porcupine's key-value histories. An absent key is the empty
 * string.
 *
 * If the current string is not a prefix of any string that was read, no read can succeed until the next put. All such
 * strings are merged into one *dead* state. This is exact, and keeps appends without a result from multiplying the
 * states.
 */
import { firstWhere } from '../../base/first-where.ts';
import type { Value } from '../../base/operation.ts';
import { type Call, isDefinite } from '../calls.ts';
import type { Model } from '../checker.ts';

const DEAD = null;

/**
 * The state is the current string or the dead state. Without `calls`, the reads are unknown and no string is considered
 * dead.
 */
export function appendKvModel(
  initial: Value,
  calls: readonly Call[] = [],
): Model<string | typeof DEAD> {
  // These lists are computed lazily, because verifying a linearization needs neither.
  let read: string[] | undefined;
  let puts: string[] | undefined;
  const blind = calls.length === 0;
  const alive = (text: string): string | typeof DEAD =>
    blind || isPrefixOfAny((read ??= [...new Set(calls.flatMap(textRead))].toSorted()), text)
      ? text
      : DEAD;
  return {
    name: 'append-kv',
    init: asString(initial),
    key: (s) => (s === DEAD ? 0 : `"${s}`),
    traits(op) {
      if (op.f === 'get') return { pure: true };
      return op.f === 'put' ? { reset: true } : { total: op.f === 'append' };
    },
    viable(s, op, result) {
      if (blind || op.f !== 'get' || result.type !== 'ok') return true;
      const expected = asString(result.value);
      puts ??= [...new Set(calls.flatMap(textPut))];
      return (s !== DEAD && expected.startsWith(s)) || puts.some((put) => expected.startsWith(put));
    },
    step(s, op, result) {
      switch (op.f) {
        case 'get':
          if (result.type !== 'ok') return s;
          return s === asString(result.value) ? s : undefined;
        case 'put':
          return alive(asString(op.value));
        case 'append':
        case 'getappend':
          // Only `getappend` has a result, which is the previous string.
          if (op.f === 'getappend' && result.type === 'ok' && s !== asString(result.result ?? null))
            return undefined;
          return s === DEAD ? DEAD : alive(s + asString(op.value));
        default:
          throw new TypeError(`the append-kv model does not support the operation "${op.f}"`);
      }
    },
  };
}

function textPut({ invoke: { f, value } }: Call): string[] {
  return f === 'put' ? [asString(value)] : [];
}

function textRead(call: Call): string[] {
  if (call.invoke.f === 'getappend') return [asString(call.end?.result ?? null)];
  return call.invoke.f === 'get' && isDefinite(call) ? [asString(call.end?.value ?? null)] : [];
}

/** Returns the string that a value stands for. An absent value is the empty string. */
export function asString(value: Value): string {
  if (value === null) return '';
  return typeof value === 'string' ? value : JSON.stringify(value);
}

/** Returns whether any of the sorted strings starts with `text`. */
function isPrefixOfAny(sorted: readonly string[], text: string): boolean {
  const first = firstWhere(sorted.length, (i) => (sorted[i] as string) >= text);
  return sorted[first]?.startsWith(text) === true;
}
