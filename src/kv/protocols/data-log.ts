/**
 * The records with which a view-based replica survives a crash. A replica syncs its changes before it reveals them, so a
 * restart from its log is equivalent to a pause. The rules P-1 to P-11 are in docs/store/durability.md.
 */
import { type Reader, Writer } from '../../base/bytes.ts';
import { copyBytes } from '../../base/memory.ts';
import type { Bytes } from '../../base/operation.ts';
import { BOOL, UINT, list, struct } from '../codec/codecs.ts';
import { readWhole } from '../codec/compound.ts';
import type { Config, Effects } from './machine.ts';
import type { FaultModel, LogSizes, ProtocolOption, RecordCodec } from './protocol.ts';

/** An `owner` is an incarnation that has used the log. `entries` are atomic, and the data path defines their format. */
export type DataRecord =
  | { readonly kind: 'owner'; readonly inc: number }
  | { readonly kind: 'entries'; readonly bytes: Bytes };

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
  /** The earlier owners of the log, which this incarnation may succeed until it installs a view (P-5). */
  offers: number[] = [];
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
    this.lsn = out.append({ kind: 'entries', bytes: copyBytes(buffer, 0, length) });
    this.bytes += length;
    this.dropEntries();
  }

  dropEntries(): void {
    this.#entries.reset();
    this.#hasChanges = false;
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

/** Extends the records of a membership service, which keep their format, with those of the data path. */
export function withDataRecords<R>(others: RecordCodec<R>): RecordCodec<R | DataRecord> {
  return {
    encode(record, w) {
      if (!isDataRecord(record)) return others.encode(record, w);
      w.u8(record.kind === 'owner' ? OWNER : ENTRIES);
      if (record.kind === 'owner') w.uint(record.inc);
      else w.bytes(record.bytes);
    },
    decode(r) {
      const tag = r.buffer[r.at];
      if (tag !== OWNER && tag !== ENTRIES) return others.decode(r);
      r.u8();
      return readWhole<DataRecord>(r, () =>
        tag === OWNER
          ? { kind: 'owner', inc: r.uint() }
          : { kind: 'entries', bytes: r.copiedBytes() },
      );
    },
  };
}

/** The records of a data path that has no membership service. */
export const DATA_RECORDS = withDataRecords<never>({ encode() {}, decode: () => undefined });
