/** The state that a transfer keeps in a data path. */
import type { Key } from '../../../base/operation.ts';
import type { View } from '../membership.ts';
import type { Item } from './messages.ts';

/** The progress of a transfer at the receiver. */
export interface Transfer {
  /** The first position that has not been received. */
  start: number;
  /** See `ChunkRequest.lastKey`. */
  lastKey: Key | null;
  /** The number of digests in the next request. */
  window: number;
  done: boolean;
  /** The keys that were received or found to be equal, and the number of keys at the source. */
  keys: number;
  of: number;
  /** The number of sources that have been passed over, and of consecutive requests that the current one has not answered. */
  skipped: number;
  timeouts: number;
  /** Marks the rows that the source has not confirmed yet. It is undefined unless the receiver mirrors the source (T-2). */
  stale: Uint8Array | undefined;
  /** The items that replace a higher version, which an heir applies last (T-3). */
  lowered: Item[];
}

/** An heir's progress before it installs a view. */
export interface Recovery {
  readonly view: View;
  /** The number of members whose logs it has examined. */
  examined: number;
  /** Whether it has merged or mirrored one of them. */
  hasSource: boolean;
  /** Whether its data has changed since it computed its digests. */
  isChanged: boolean;
}
