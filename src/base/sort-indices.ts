/** Builds and sorts lists of indices in linear time, without an object per entry. */
import { IntList } from './int-list.ts';

const RADIX_BITS = 11;
const RADIX_MASK = (1 << RADIX_BITS) - 1;
/** Shorter lists are sorted by comparison, which is cheaper than clearing the table of a radix sort. */
const MIN_RADIX_LENGTH = 128;

/** Returns the integers from 0 to `n - 1`. */
export function indices(n: number): Int32Array {
  const all = new Int32Array(n);
  for (let i = 0; i < n; i++) all[i] = i;
  return all;
}

/** Returns the integers below `n` that satisfy the predicate. */
export function indicesWhere(n: number, predicate: (i: number) => boolean): Int32Array {
  const found = new IntList(n);
  for (let i = 0; i < n; i++) if (predicate(i)) found.push(i);
  return found.view();
}

/** Returns a copy of `items`, stably sorted by `key[item]`. Keys must not be negative. */
export function sortByKey(items: Int32Array, key: Int32Array): Int32Array {
  const n = items.length;
  if (n < MIN_RADIX_LENGTH)
    return items.toSorted((x, y) => (key[x] as number) - (key[y] as number));
  let from = items.slice();
  let to = new Int32Array(n);
  const starts = new Int32Array(RADIX_MASK + 2);
  for (let shift = 0; shift < 31 && !isSorted(from, key); shift += RADIX_BITS) {
    distribute(from, to, key, shift, starts.fill(0));
    [from, to] = [to, from];
  }
  return from;
}

function isSorted(items: Int32Array, key: Int32Array): boolean {
  for (let i = 1; i < items.length; i++)
    if ((key[items[i - 1] as number] as number) > (key[items[i] as number] as number)) return false;
  return true;
}

/** Runs one pass of the radix sort, on the digit that starts at bit `shift`. */
function distribute(
  from: Int32Array,
  to: Int32Array,
  key: Int32Array,
  shift: number,
  starts: Int32Array,
): void {
  for (let i = 0; i < from.length; i++)
    (starts[(((key[from[i] as number] as number) >> shift) & RADIX_MASK) + 1] as number)++;
  for (let digit = 1; digit < starts.length; digit++)
    (starts[digit] as number) += starts[digit - 1] as number;
  for (let i = 0; i < from.length; i++) {
    const item = from[i] as number;
    to[(starts[((key[item] as number) >> shift) & RADIX_MASK] as number)++] = item;
  }
}
