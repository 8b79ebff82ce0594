/** State transfer: a joining node copies all keys from a member in chunks while updates continue. */
import type { Bytes, Key } from '../../base/operation.ts';
import { type Listing, extend, keysAfter, newListing } from './listing.ts';

/** The progress of a state transfer. */
export interface Copying {
  /** The last key received, in byte order, or null before the first chunk. */
  cursor: Key | null;
  done: boolean;
  keys: number;
  /** The total number of keys at the most recent source. */
  of: number;
}

/** A chunk of the keys that follow `cursor` in byte order. */
export interface Part<I> {
  readonly cursor: Key | null;
  readonly items: readonly I[];
  /** The last key examined. The next chunk starts after it. */
  readonly next: Key | null;
  readonly done: boolean;
  /** The total number of keys at the source, for progress reports. */
  readonly of: number;
}

/** A chunk ends early once it reaches this many bytes. */
const MOST_BYTES = 256 * 1024;

/**
 * Builds the chunk that follows `cursor`. Until the source's sorted key listing is complete, each request extends the
 * listing and returns an empty chunk.
 * @param most The maximum number of keys in a chunk.
 * @param toItem Returns undefined for a key that need not be copied.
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

/** Advances the transfer past a chunk that has been applied. */
export function goOn(copying: Copying, { next, items, of, done }: Part<unknown>): void {
  Object.assign(copying, { cursor: next, done, keys: copying.keys + items.length, of });
}
