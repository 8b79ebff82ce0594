/** The log of a replica's records: a file, memory, or a user's own. */

/** Records that are written together: after a crash all of them are there, or none. */
export interface LogGroup {
  /** Copies, which the log may keep. Empty where the write itself is only a test of the log. */
  readonly records: readonly Uint8Array[];
  /** Number of the last record; a log may store it, and give it back from `read`. */
  readonly last: number;
}

/** The content of a log. */
export interface LogRecords {
  readonly records: readonly Uint8Array[];
  /** `last` of the last group. Default: the number of records. */
  readonly last?: number;
  /** Bytes of an incomplete group, which was removed. */
  readonly cutBytes?: number;
}

/**
 * The log of one replica. Its calls never overlap. The records must be as durable as the replica is to be when `append`
 * or `replace` resolves: the replica then tells others that it has them. If a call rejects the replica ends, since the
 * content of the log is then unknown.
 */
export interface ReplicaLog {
  /** All records, in order. Called first, and again when a replica is reborn in the same process. */
  read(): Promise<LogRecords>;
  append(group: LogGroup): Promise<void>;
  /** Replaces all earlier records by this group. A crash leaves either the old ones or the new, complete. */
  replace(group: LogGroup): Promise<void>;
  close(): Promise<void>;
}

/** A log in memory, which is lost when the process ends. */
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
