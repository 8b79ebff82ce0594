/** Lists and options in binary form, on top of `bytes.ts`. */
import type { Reader, Writer } from '../../base/bytes.ts';

export function writeList<T>(
  w: Writer,
  items: readonly T[],
  write: (w: Writer, x: T) => void,
): void {
  w.uint(items.length);
  for (const item of items) write(w, item);
}

/** At most `most` items; more than that, or a reader that failed, ends the list. */
export function readList<T>(r: Reader, read: (r: Reader) => T, most = Infinity): T[] {
  const length = r.uint();
  if (length > most) r.failed = true;
  const items: T[] = [];
  while (items.length < length && !r.failed) items.push(read(r));
  return items;
}

export function writeMaybe<T>(
  w: Writer,
  x: T | null | undefined,
  write: (w: Writer, x: T) => void,
): void {
  const there = x !== null && x !== undefined;
  w.bool(there);
  if (there) write(w, x);
}

export function readMaybe<T>(r: Reader, read: (r: Reader) => T): T | undefined {
  return r.bool() ? read(r) : undefined;
}

/** All that is left; undefined: there is more behind it, or less, or `read` threw. */
export function readWhole<T>(r: Reader, read: (r: Reader) => T): T | undefined {
  try {
    const found = read(r);
    return r.done() ? found : undefined;
  } catch {
    return undefined;
  }
}
