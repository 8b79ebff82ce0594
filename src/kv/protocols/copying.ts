/** How a node that joins copies all keys from a member, part by part, while updates go on. */
import type { Bytes, Key } from '../../base/operation.ts';
import { type Listing, extend, keysAfter, newListing } from './listing.ts';

/** What it has copied so far. */
export interface Copying {
  /** Last key received, in byte order; null: nothing yet. */
  cursor: Key | null;
  done: boolean;
  keys: number;
  /** Keys of its latest source. */
  of: number;
}

/** Keys after `cursor` in byte order. */
export interface Part<I> {
  readonly cursor: Key | null;
  readonly items: readonly I[];
  /** The last key that was looked at: the next part begins behind it. */
  readonly next: Key | null;
  readonly done: boolean;
  /** Keys that the source has, for whoever watches the progress. */
  readonly of: number;
}

/** Bytes after which a part ends early. */
const MOST_BYTES = 256 * 1024;

/**
 * The part behind `cursor`, as a source makes it in one step. As long as its list of the keys is not complete, each
 * request makes that longer, and the part has no keys.
 * @param most keys in a part
 * @param itemOf undefined: the key need not be copied
 */
export function partAfter<I extends { readonly value: Bytes | null }>(
  source: { listing: Listing | undefined },
  table: { readonly size: number; keys(): Iterable<Key> },
  { epoch, cursor, most }: { epoch: number; cursor: Key | null; most: number },
  itemOf: (key: Key) => I | undefined,
): Part<I> {
  if (source.listing?.epoch !== epoch) source.listing = newListing(epoch, table.keys());
  const items: I[] = [];
  const part = { cursor, items, of: table.size };
  if (!extend(source.listing)) return { ...part, next: cursor, done: false };
  let next = cursor;
  let bytes = 0;
  for (const key of keysAfter(source.listing, cursor)) {
    if (items.length >= most || bytes >= MOST_BYTES) return { ...part, next, done: false };
    next = key;
    const item = itemOf(key);
    if (item === undefined) continue;
    items.push(item);
    bytes += key.length + (item.value?.length ?? 0);
  }
  return { ...part, next, done: true };
}

/** A part was taken over. */
export function goOn(copying: Copying, { next, items, of, done }: Part<unknown>): void {
  Object.assign(copying, { cursor: next, done, keys: copying.keys + items.length, of });
}
