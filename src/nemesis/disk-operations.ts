/**
 * Defines disk operations as triggers of crashes. An operation is a change to a data directory, such as `sync of wal/*.wal`, with
 * the counters and random words of its path replaced by `*`.
 */

/** The operation before which a fault crashes its first node. If none occurs in time, the fault is injected anyway. */
export interface DiskTrigger {
  /** The name of an operation, or `sync` for a sync of any file. By default, it is any operation, and rare ones go first. */
  readonly step?: string;
  /** If set, the operation must concern the file at which the node last crashed. */
  readonly sameFile?: true;
  /** If set, the operation must occur while the node recovers from the previous fault of the sequence. */
  readonly inRecovery?: true;
  /** If set, this many different operations pass first. They count from the first one that not every recovery has. */
  readonly skips?: number;
  /** The time between the operation and the crash, in which the disk is stalled and other threads continue. The default is 0. */
  readonly stallMs?: number;
}

export interface Breakpoint extends Omit<DiskTrigger, 'inRecovery'> {
  /** How long after it was set the breakpoint ignores each of these operations. */
  readonly delaysMs?: Readonly<Record<string, number>>;
  /** The operations that every recovery has had. */
  readonly usual?: readonly string[];
}

export const ANY_SYNC = 'sync';
/** This matches the creation of any file, and the first write to one. */
export const NEW_FILE = 'start of a file';
/** The changes within this time count as one write, because no message can have made a round trip in between. */
export const SAME_WRITE_MS = 8;

export function matchesDiskOperation(wanted: DiskTrigger['step'], step: string): boolean {
  if (wanted === ANY_SYNC) return /^(?:first )?sync of /.test(step);
  if (wanted === NEW_FILE) return /^(?:creation of|first write to) /.test(step);
  return wanted === undefined || wanted === step;
}

/** Formats a trigger, such as `before the sync of wal/*.wal`. */
export function formatDiskTrigger({ step, sameFile }: DiskTrigger): string {
  if (sameFile) return `before the next ${step ?? 'operation'} of that file`;
  if (step === undefined) return 'before a disk operation';
  return step === ANY_SYNC ? 'before a sync' : `before the ${step}`;
}
