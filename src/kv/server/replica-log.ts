/** The storage interface for a replica's records, implemented by a file, by memory or by the user. */

/** Records that are written atomically: after a crash, either all of them or none are present. */
export interface LogGroup {
  /**
   * Copies of the records, which the log may retain. The array is empty if the write only tests whether the log is
   * still writable.
   */
  readonly records: readonly Uint8Array[];
  /** The position of the last record. A log may store it and return it from `read`. */
  readonly last: number;
}

/** The content of a log. */
export interface LogRecords {
  readonly records: readonly Uint8Array[];
  /**
   * The position of the last record, as passed to the latest `append` or `replace`. The default is the number of
   * records.
   */
  readonly last?: number;
  /** The number of bytes that were truncated from the end of the log because the last write was incomplete. */
  readonly cutBytes?: number;
}

/**
 * The log of one replica. Calls never overlap. When `append` or `replace` resolves, the records must be durable,
 * because the replica then acknowledges them to others. If a call rejects, the replica stops, since the log's contents
 * are then unknown.
 */
export interface ReplicaLog {
  /**
   * Returns all records in order. They must be durable, even if the process that wrote them was killed before it could
   * sync them. It is called first, and again when a new incarnation starts in the same process.
   */
  read(): Promise<LogRecords>;
  append(group: LogGroup): Promise<void>;
  /** Atomically replaces all earlier records with this group. */
  replace(group: LogGroup): Promise<void>;
  close(): Promise<void>;
}

/** A log that need not hold all its records in memory. They may be iterated repeatedly, until the next write. */
export interface StreamedLog extends Omit<ReplicaLog, 'read'> {
  read(): Promise<Omit<LogRecords, 'records'> & { readonly records: Iterable<Uint8Array> }>;
}

/** Creates an in-memory log, which is lost when the process exits. */
export function memoryLog(): ReplicaLog {
  let groups: LogGroup[] = [];
  return {
    read: async () => ({
      records: groups.flatMap(({ records }) => records),
      last: groups.at(-1)?.last ?? 0,
    }),
    append: async (group) => void groups.push(group),
    replace: async (group) => void (groups = [group]),
    close: async () => {},
  };
}
