/**
 * The records with which a view-based replica survives a crash. A replica syncs its changes before it reveals them, so a
 * restart from its log is equivalent to a pause. The rules P-1 to P-16 are in docs/store/durability.md.
 */
import { type Reader, Writer } from '../../base/bytes.ts';
import { copyBytes } from '../../base/memory.ts';
import type { Bytes } from '../../base/operation.ts';
import { BOOL, UINT, list, oneOf, struct } from '../codec/codecs.ts';
import { readWhole } from '../codec/compound.ts';
import type { Config, Effects } from './machine.ts';
import type { FaultModel, LogSizes, ProtocolOption, RecordCodec } from './protocol.ts';

/** What a log says about its own data. */
export interface LogStatus {
  /** The latest epoch in which the log held every completed update (P-12), or 0 if it records none. */
  readonly epoch: number;
  /** A `damaged` log lacks a committed update (P-13), and a `conflicting` one has one that the cluster lacks (P-15). */
  readonly condition: 'intact' | 'damaged' | 'conflicting';
}

const STATUS = struct<LogStatus>({
  epoch: UINT,
  condition: oneOf('intact', 'damaged', 'conflicting'),
});

/** An `owner` is an incarnation that has used the log. `entries` are atomic, and the data path defines their format. */
export type DataRecord =
  | { readonly kind: 'owner'; readonly inc: number }
  | { readonly kind: 'entries'; readonly bytes: Bytes; readonly status?: LogStatus };

const CHECKPOINT_BYTES = 32 * 1024 * 1024;
/** The estimated size of a record apart from its entries. It also accounts for the records of the membership service. */
const RECORD_OVERHEAD_BYTES = 32;

export const DURABLE_VIEWS: FaultModel = { data: 'disk', clocks: 'leases', rejoinsEmpty: true };

/** Returns the options of a protocol that has had a data log since this revision. */
export function defineLogOptions(
  sinceRevision: number,
  isDurable: boolean,
): Record<'durable' | 'checkpointBytes', ProtocolOption> {
  return {
    durable: {
      default: isDurable,
      sinceRevision,
      others: [],
      about: 'sync every update to the log; false keeps the data only in memory, as the paper does',
    },
    checkpointBytes: {
      default: CHECKPOINT_BYTES,
      others: [1024],
      about: 'growth of the log, beyond twice the size of the data, that causes a checkpoint',
    },
  };
}

export class DataLog {
  /** Whether changes are logged. It is false in memory, and during recovery. */
  isEnabled = false;
  /** The earlier owners of the log, which this incarnation may succeed until its own data is complete (P-5). */
  offers: number[] = [];
  status: LogStatus = { epoch: 0, condition: 'intact' };
  /** The position of the record that makes this incarnation an owner. */
  ownerLsn = 0;
  /** The position of the latest change. */
  lsn = 0;
  durableLsn = 0;
  /** The position that must be durable before a shadow reports its copy as complete, or 0 if it has nothing to report. */
  copyLsn = 0;
  /** The estimated size of the log. */
  bytes = 0;
  /** Whether the log holds data that the replica has discarded, so that the current step must replace it. */
  isObsolete = false;
  /** The number of heartbeats during the current sync. */
  stalledBeats = 0;
  slowUntilUs = 0;
  readonly #entries = new Writer(32);
  #hasChanges = false;
  #hasNewStatus = false;

  get hasChanges(): boolean {
    return this.#hasChanges;
  }

  /** The status shares a record with the next entries, so that no damage can separate them. */
  setStatus(status: LogStatus): void {
    if (!this.isEnabled) return;
    this.status = status;
    this.#hasChanges = this.#hasNewStatus = true;
  }

  /** Records that the node holds every update that has completed in this epoch or before. */
  markComplete(epoch: number): void {
    // P-9: a node that is not durable keeps the log of an earlier incarnation until it has its own copy.
    if (!this.isEnabled && this.offers.length > 0) this.isObsolete = true;
    this.offers = [];
    this.setStatus({ epoch, condition: 'intact' });
  }

  /** Returns the buffer for an entry that the next `commit` appends. */
  beginChange(): Writer {
    this.#hasChanges = true;
    return this.#entries;
  }

  /** Returns the buffer for an entry that only speeds up recovery. It is appended with the next change, and starts no sync. */
  beginNote(): Writer {
    return this.#entries;
  }

  /** Appends the changes as one record. Returns the position that a message must wait for, or 0 if there is none (P-2). */
  commit(out: Effects<never, never>): number {
    if (this.#hasChanges) this.#append(out as Effects<never, DataRecord>);
    return this.lsn > this.durableLsn ? this.lsn : 0;
  }

  #append(out: Effects<never, DataRecord>): void {
    const { buffer, length } = this.#entries;
    const record = { kind: 'entries', bytes: copyBytes(buffer, 0, length) } as const;
    this.lsn = out.append(this.#hasNewStatus ? { ...record, status: this.status } : record);
    this.bytes += length;
    this.dropEntries();
  }

  dropEntries(): void {
    this.#entries.reset();
    this.#hasChanges = this.#hasNewStatus = false;
  }

  /** Enables the log, and makes the incarnation one of its owners. */
  open(inc: number, out: Effects<never, DataRecord>): void {
    this.isEnabled = true;
    this.lsn = this.ownerLsn = out.append({ kind: 'owner', inc });
    this.durableLsn = this.lsn - 1;
  }

  onDurable(lsn: number): void {
    if (lsn <= this.durableLsn) return;
    this.bytes += RECORD_OVERHEAD_BYTES * (lsn - this.durableLsn);
    this.durableLsn = lsn;
    this.stalledBeats = 0;
  }

  /** P-11: reports whether a checkpoint of data of this size would at least halve the log. */
  isCheckpointDue(dataBytes: number, config: Config): boolean {
    // The position of a checkpoint counts as a record, which must not make the next one due.
    return this.bytes > getMaxLogBytes(dataBytes, config) + RECORD_OVERHEAD_BYTES;
  }

  estimateSizes(dataBytes: number, config: Config): LogSizes | undefined {
    if (!this.isEnabled) return undefined;
    return { maxLogBytes: getMaxLogBytes(dataBytes, config), checkpointBytes: dataBytes };
  }

  save(w: Writer): void {
    STATE.write(w, this);
    w.bytes(this.#entries.view());
  }

  load(r: Reader): void {
    Object.assign(this, STATE.read(r));
    this.#entries.raw(r.bytes());
  }
}

function getMaxLogBytes(dataBytes: number, { options }: Config): number {
  return 2 * dataBytes + Number(options['checkpointBytes'] ?? CHECKPOINT_BYTES);
}

const STATE = struct({
  isEnabled: BOOL,
  offers: list(UINT),
  status: STATUS,
  ownerLsn: UINT,
  lsn: UINT,
  durableLsn: UINT,
  copyLsn: UINT,
  bytes: UINT,
  stalledBeats: UINT,
  slowUntilUs: UINT,
});

export function isDataRecord(record: unknown): record is DataRecord {
  return 'kind' in (record as object);
}

/** These tags differ from the Boolean with which a record of the membership service begins. */
const OWNER = 2;
const ENTRIES = 3;
const ENTRIES_WITH_STATUS = 4;

/** Reports whether an encoded record holds entries. */
export function isEntriesRecord([tag]: Uint8Array): boolean {
  return tag === ENTRIES || tag === ENTRIES_WITH_STATUS;
}

/** Extends the records of a membership service, which keep their format, with those of the data path. */
export function withDataRecords<R>(others: RecordCodec<R>): RecordCodec<R | DataRecord> {
  return {
    encode(record, w) {
      if (!isDataRecord(record)) return others.encode(record, w);
      if (record.kind === 'owner') {
        w.u8(OWNER);
        return w.uint(record.inc);
      }
      w.u8(record.status === undefined ? ENTRIES : ENTRIES_WITH_STATUS);
      w.bytes(record.bytes);
      if (record.status !== undefined) STATUS.write(w, record.status);
    },
    decode(r) {
      const tag = r.buffer[r.at];
      if (tag !== OWNER && tag !== ENTRIES && tag !== ENTRIES_WITH_STATUS) return others.decode(r);
      r.u8();
      return readWhole<DataRecord>(r, () => {
        if (tag === OWNER) return { kind: 'owner', inc: r.uint() };
        const record = { kind: 'entries', bytes: r.copiedBytes() } as const;
        return tag === ENTRIES ? record : { ...record, status: STATUS.read(r) };
      });
    },
  };
}

/** The records of a data path that has no membership service. */
export const DATA_RECORDS = withDataRecords<never>({ encode() {}, decode: () => undefined });
