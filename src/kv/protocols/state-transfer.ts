/** State transfer: a joining node copies all keys from a member in chunks while updates continue. */
import type { Bytes, Key, NodeId } from '../../base/operation.ts';
import { ITEM_OVERHEAD_BYTES, getBatchBytes } from './batching.ts';
import type { DataLog } from './data-log.ts';
import { type Config, type Effects, sendOnce } from './machine.ts';
import { type ListedTable, type Listing, extendListing, keysAfter, newListing } from './listing.ts';

/** The progress of a state transfer. */
export interface TransferProgress {
  /** The last key received, in byte order, or null before the first chunk. */
  cursor: Key | null;
  done: boolean;
  keys: number;
  /** The total number of keys at the node that sent the most recent chunk. */
  of: number;
}

/** A chunk of the keys that follow `cursor` in byte order. */
export interface TransferChunk<I> {
  readonly cursor: Key | null;
  readonly items: readonly I[];
  /** The last key examined. The next chunk starts after it. */
  readonly next: Key | null;
  readonly done: boolean;
  /** The total number of keys at the source, for progress reports. */
  readonly of: number;
}

/** A copied key, which may come with further versions. */
interface Item {
  readonly value: Bytes | null;
  readonly updates?: readonly Item[];
}

/** A chunk ends once it has reached this many bytes, whatever the option `batchBytes` allows. */
const MAX_CHUNK_BYTES = 256 * 1024;

/**
 * Builds the chunk that follows `cursor`. Until the source's sorted key listing is complete, each request extends the
 * listing and returns an empty chunk.
 * @param most The maximum number of keys in a chunk.
 * @param toItem Returns undefined for a key that need not be copied.
 */
export function nextChunk<I extends Item>(
  source: { readonly config: Config; listing: Listing | undefined },
  table: ListedTable,
  { epoch, cursor, most }: { epoch: number; cursor: Key | null; most: number },
  toItem: (key: Key) => I | undefined,
): TransferChunk<I> {
  if (source.listing?.epoch !== epoch) source.listing = newListing(epoch, table);
  const items: I[] = [];
  const chunk = { cursor, items, of: table.size };
  if (!extendListing(source.listing)) return { ...chunk, next: cursor, done: false };
  let next = cursor;
  let bytes = 0;
  const maxBytes = getBatchBytes(source.config);
  for (const key of keysAfter(source.listing, cursor)) {
    if (items.length >= most || bytes >= MAX_CHUNK_BYTES) return { ...chunk, next, done: false };
    const item = toItem(key);
    if (item !== undefined) {
      bytes += key.length + countBytes(item);
      if (items.length > 0 && bytes + items.length * ITEM_OVERHEAD_BYTES > maxBytes)
        return { ...chunk, next, done: false };
      items.push(item);
    }
    next = key;
  }
  return { ...chunk, next, done: true };
}

function countBytes({ value, updates = [] }: Item): number {
  const add = (sum: number, update: Item): number => sum + ITEM_OVERHEAD_BYTES + countBytes(update);
  return updates.reduce(add, value?.length ?? 0);
}

/**
 * Sends a chunk unless a copy of it is in transit. The empty chunks that precede the first key all have the same cursor,
 * but are no copies, because each one prompts the request that sorts more keys.
 */
export function sendChunk<M extends TransferChunk<unknown> & { readonly epoch: number }>(
  { out, log }: { readonly out: Effects<M, never>; readonly log: DataLog },
  to: NodeId,
  chunk: M,
): void {
  const after = log.commit(out);
  if (chunk.next === chunk.cursor && !chunk.done) out.send(to, chunk, after);
  else sendOnce(out, to, chunk, `CHUNK ${chunk.epoch} ${JSON.stringify(chunk.cursor)}`, after);
}

/** Advances the transfer past a chunk that has been applied. */
export function advanceTransfer(
  progress: TransferProgress,
  { next, items, of, done }: TransferChunk<unknown>,
): void {
  Object.assign(progress, { cursor: next, done, keys: progress.keys + items.length, of });
}
