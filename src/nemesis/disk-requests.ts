/** Defines the requests through which faults act on a node's data directories. */

/** The failures of a disk. An empty object describes a healthy one. */
export interface DiskFailures {
  /** The error with which writes fail. */
  readonly write?: 'ENOSPC' | 'EIO';
  /** With `EIO`, fsync fails. With `stall`, it waits until the failures change or its caller is killed. */
  readonly sync?: 'EIO' | 'stall';
  readonly syncDelayMs?: number;
  /** Announces that the node is about to be killed, so that a signal aborts a waiting fsync instead of completing it. */
  readonly killPending?: true;
}

/**
 * What a power loss discards. `unsynced` discards all unsynced file contents, and `torn` a random part of them.
 * `entries` also reverts the changes to directories that were not synced.
 */
export type PowerLoss = 'unsynced' | 'torn' | 'entries';

export type Damage = 'bitflip' | 'truncate' | 'stale';

export type DiskRequest =
  /** Makes everything durable, because `sync(2)` and `syncfs(2)` do not reach a FUSE server. */
  | { readonly op: 'flush' }
  /**
   * Replaces the failures. It returns `writesFailed`, `syncsFailed`, `syncsDelayed` and `syncsStalled` since the
   * previous `fail` request.
   */
  | { readonly op: 'fail'; readonly failures: DiskFailures }
  /**
   * Cuts the power after the node's processes were killed. It returns `bytesDropped` and `entriesDropped`, and
   * `bytesWritten` since the previous cut or flush.
   */
  | { readonly op: 'cut'; readonly loss: PowerLoss; readonly seed: number }
  /** Saves a copy of the matching files, which `stale` damage restores. The node may be running. */
  | { readonly op: 'copy'; readonly files: readonly string[] }
  /**
   * Damages one matching file of a stopped node. `files` are glob patterns relative to a data directory. It returns
   * `bytesDamaged`, which is 0 if no file is suitable.
   */
  | {
      readonly op: 'damage';
      readonly damage: Damage;
      readonly files: readonly string[];
      readonly seed: number;
    };

export interface DiskResult {
  readonly counters: Readonly<Record<string, number>>;
  /** The affected files and offsets, such as `flipped bit 3 at offset 697037 of msgs/1.blk`. */
  readonly detail?: string;
}
