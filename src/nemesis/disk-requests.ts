/** Defines the requests through which faults act on a node's data directories. */
import type { Breakpoint } from './disk-operations.ts';

/** The failures of a disk. An empty object describes a healthy one. */
export interface DiskFailures {
  /** The error with which writes fail. */
  readonly write?: 'ENOSPC' | 'EIO';
  /** Whether writes to allocated blocks still succeed, as they do on a full disk without copy-on-write. */
  readonly sparesOverwrites?: boolean;
  /** The error with which fsyncs fail. */
  readonly sync?: 'EIO';
  /** Whether the pages of a failed fsync stay dirty, so that a later one saves them. Linux marks them clean. */
  readonly staysDirty?: boolean;
  readonly syncDelayMs?: number;
}

/**
 * What a power loss discards. `unsynced` discards all unsynced file contents, and `torn` a random part of them.
 * `entries` also reverts the changes to directories that were not synced.
 */
export type PowerLoss = 'unsynced' | 'torn' | 'entries';

export type Damage = 'bitflip' | 'truncate' | 'stale' | 'wipe';

export type DiskRequest =
  /** Makes everything durable. */
  | { readonly op: 'flush' }
  /** Replaces the failures. It returns `writesFailed`, `syncsFailed` and `syncsDelayed` since the previous `fail` request. */
  | { readonly op: 'fail'; readonly failures: DiskFailures }
  /**
   * Replaces or removes the breakpoint. The requests that it holds are performed, unless the node was killed. It returns how often
   * each operation has occurred since the previous `breakpoint` request.
   */
  | { readonly op: 'breakpoint'; readonly breakpoint?: Breakpoint; readonly wasKilled?: true }
  /** Waits until the breakpoint has tripped, and returns the operation as `detail`. A breakpoint that does not trip in time is removed. */
  | { readonly op: 'await-breakpoint'; readonly timeoutMs: number }
  /**
   * Cuts the power after the node's processes were killed. It returns `bytesDropped` and `entriesDropped`, and
   * `bytesWritten` since the previous cut or flush. `failedPages` counts the reverted pages of failed fsyncs, if there are any.
   */
  | { readonly op: 'cut'; readonly loss: PowerLoss; readonly seed: number }
  /** Returns as `detail` a call that the mount does not support, if it has failed with an error that these lines name. */
  | { readonly op: 'unsupported'; readonly log: readonly string[] }
  /** Saves a copy of the matching files, which `stale` damage restores. The node may be running. */
  | { readonly op: 'copy'; readonly files: readonly string[] }
  /**
   * Damages one matching file of a stopped node. `files` are glob patterns relative to a data directory. It returns
   * `bytesDamaged`, which is 0 if no file is suitable. `wipe` instead empties the directories.
   */
  | {
      readonly op: 'damage';
      readonly damage: Damage;
      readonly files: readonly string[];
      readonly seed: number;
      /** If set, this selects a kind of file, and successive numbers select successive kinds. */
      readonly turn?: number | undefined;
    };

export interface DiskResult {
  readonly counters: Readonly<Record<string, number>>;
  /** The affected files and offsets, such as `flipped bit 3 at offset 697037 of msgs/1.blk`. */
  readonly detail?: string;
}
