/**
 * The on-disk log format: one frame per group of records, with separate checksums for the header and the records. A
 * crash can tear the last frame, which is then too short or has a sector of zeros, and is truncated. It cannot tear the
 * first frame, which is synced before the file gets its name. Any other corruption is an error.
 *
 * A frame is `u32 magic | u32 bytes of records | u32 crc of records | u32 count | u64 last position | u32 crc of the
 * header`, followed by the length-prefixed records.
 */
import { crc32 } from 'node:zlib';
import { MAX_UINT_BYTES, Reader, Writer } from '../../base/bytes.ts';
import type { LazyBytes } from '../codec/lazy-bytes.ts';
import type { LogGroup } from './replica-log.ts';

const MAGIC = 0x31_67_6c_48;
const GROUP_HEADER_BYTES = 28;
/** The smallest unit that a disk writes atomically. */
export const SECTOR_BYTES = 512;
const CRC32_POLYNOMIAL = 0xed_b8_83_20;
/** Encoding a slice takes less than a millisecond, for which requests must wait. */
export const SLICE_BYTES = 128 * 1024;

/** Encodes records as one frame. `last` is the log position of the last record. */
export function encodeGroup(records: readonly Uint8Array[], last: number): Buffer {
  const addRecord = (sum: number, { length }: Uint8Array): number => sum + MAX_UINT_BYTES + length;
  const w = new Writer(records.reduce(addRecord, GROUP_HEADER_BYTES));
  w.reserve(GROUP_HEADER_BYTES);
  for (const record of records) w.bytes(record);
  const bytes = Buffer.from(w.buffer.buffer, w.buffer.byteOffset, w.length);
  const payload = bytes.subarray(GROUP_HEADER_BYTES);
  writeHeader(bytes, { bytes: payload.length, crc: crc32(payload), count: records.length, last });
  return bytes;
}

/** A record whose bytes are `head` followed by `body`. */
export interface LargeRecord {
  readonly head: Uint8Array;
  readonly body: LazyBytes;
}

/** A group whose first record is too large to encode at once. */
export interface LargeGroup extends LogGroup {
  readonly first: LargeRecord;
}

/** A fuzzy checkpoint. Each slice is one record, and `records` follow them. */
export interface SlicedGroup extends LogGroup {
  readonly slices: Iterable<Uint8Array>;
  /** Is called after the last slice, and resolves to whether the checkpoint may replace the log. */
  readonly confirm: () => Promise<boolean>;
}

/** Encodes each slice as a frame without a position, so that neither writing nor reading a checkpoint needs a copy of the data. */
export function* encodeFrames({
  slices,
  records,
  last,
}: SlicedGroup): Generator<[Buffer, number], void> {
  let at = 0;
  for (const slice of slices) {
    const frame = encodeGroup([slice], 0);
    yield [frame, at];
    at += frame.length;
  }
  yield [encodeGroup(records, last), at];
}

/** Encodes a frame in slices, each with its offset. The header comes last, because it holds their checksum. */
export function* encodeSlices({
  first,
  records,
  last,
}: LargeGroup): Generator<[Buffer, number], void> {
  let bytes = 0;
  let crc = 0;
  for (const slice of slicePayload(first, records)) {
    yield [Buffer.from(slice.buffer, slice.byteOffset, slice.length), GROUP_HEADER_BYTES + bytes];
    bytes += slice.length;
    crc = crc32(slice, crc);
  }
  const header = Buffer.alloc(GROUP_HEADER_BYTES);
  writeHeader(header, { bytes, crc, count: 1 + records.length, last });
  yield [header, 0];
}

function* slicePayload(
  { head, body }: LargeRecord,
  records: readonly Uint8Array[],
): Generator<Uint8Array, void> {
  const before = new Writer();
  before.uint(head.length + body.length);
  before.raw(head);
  yield before.view();
  for (let at = 0; at < body.length; at += SLICE_BYTES) yield body.subarray(at, at + SLICE_BYTES);
  const after = new Writer();
  for (const record of records) after.bytes(record);
  if (after.length > 0) yield after.view();
}

function writeHeader(frame: Buffer, { bytes, crc, count, last }: Header): void {
  frame.writeUInt32LE(MAGIC, 0);
  frame.writeUInt32LE(bytes, 4);
  frame.writeUInt32LE(crc, 8);
  frame.writeUInt32LE(count, 12);
  frame.writeBigUInt64LE(BigInt(last), 16);
  frame.writeUInt32LE(crc32(frame.subarray(0, 24)), 24);
}

export interface LogContent {
  readonly records: readonly Buffer[];
  /** The position of the last record, or 0 if the log is empty. */
  readonly last: number;
  /** The length of the valid prefix. Any remainder is an incomplete frame that must be truncated. */
  readonly validBytes: number;
  /** The offset of the last frame of that prefix. */
  readonly lastOffset: number;
  /** The offset and description of any corruption that a crash cannot explain. */
  readonly damage?: { readonly offset: number; readonly what: string };
}

/** Describes a part of a log file that begins at a multiple of `SECTOR_BYTES`. */
export interface LogWindow {
  /** The offset of its first frame. */
  readonly offset: number;
  /** The position of the last record before that frame. */
  readonly last: number;
  readonly followsRecords: boolean;
  readonly isFirst: boolean;
  readonly isFinal: boolean;
}

const WHOLE_LOG: LogWindow = {
  offset: 0,
  last: 0,
  followsRecords: false,
  isFirst: true,
  isFinal: true,
};

/** Parses a log. It accepts arbitrary bytes and reports how many of them are valid. The records are views of them. */
export function readLog(bytes: Buffer, window = WHOLE_LOG): LogContent {
  const records: Buffer[] = [];
  let { last, offset } = window;
  let lastOffset = 0;
  const corruptLog = (description: string): LogContent => ({
    records,
    last,
    validBytes: offset,
    lastOffset,
    damage: { offset, what: description },
  });
  while (offset < bytes.length) {
    const header = readHeader(bytes, offset);
    if (header === undefined) {
      if (!isTornHeader(bytes, offset)) return corruptLog('a group header is corrupt');
      break;
    }
    const start = offset + GROUP_HEADER_BYTES;
    const end = start + header.bytes;
    if (end > bytes.length) break;
    const syndrome = crc32(bytes.subarray(start, end)) ^ header.crc;
    if (syndrome !== 0) {
      // Records may contain zeros of their own, which must not hide a flipped bit.
      const isTorn =
        end === bytes.length &&
        hasZeroSector(bytes, offset, end) &&
        !isSingleBitError(syndrome, header.bytes);
      if (!isTorn) return corruptLog('the records of a group do not match their checksum');
      break;
    }
    const group = readRecords(bytes, start, end, header.count);
    // Neither a slice nor an empty group advances the position. The latter starts a new log, or triggers an injected disk fault.
    const isInOrder =
      header.last > last || (header.last === last && (header.count === 0 || last === 0));
    if (group === undefined || !isInOrder)
      return corruptLog('a group is inconsistent with its header');
    for (const record of group) records.push(record);
    last = header.last;
    lastOffset = offset;
    offset = end;
  }
  const lacksFirst = window.isFirst && offset === 0 && bytes.length > 0;
  const endsWithSlice = last === 0 && (records.length > 0 || window.followsRecords);
  if (window.isFinal && (lacksFirst || endsWithSlice))
    return corruptLog('the first group is incomplete');
  return { records, last, validBytes: offset, lastOffset };
}

interface Header {
  readonly bytes: number;
  readonly crc: number;
  readonly count: number;
  readonly last: number;
}

function readHeader(bytes: Buffer, at: number): Header | undefined {
  if (at + GROUP_HEADER_BYTES > bytes.length || bytes.readUInt32LE(at) !== MAGIC) return undefined;
  if (crc32(bytes.subarray(at, at + 24)) !== bytes.readUInt32LE(at + 24)) return undefined;
  return {
    bytes: bytes.readUInt32LE(at + 4),
    crc: bytes.readUInt32LE(at + 8),
    count: bytes.readUInt32LE(at + 12),
    last: Number(bytes.readBigUInt64LE(at + 16)),
  };
}

function isTornHeader(bytes: Buffer, at: number): boolean {
  const end = at + GROUP_HEADER_BYTES;
  return end > bytes.length || (hasZeroSector(bytes, at, end) && !hasLaterHeader(bytes, at + 1));
}

/** Reports whether a sector that overlaps the range is zero from `start` on, as one is that was never written. */
function hasZeroSector(bytes: Buffer, start: number, end: number): boolean {
  for (let at = start - (start % SECTOR_BYTES); at < end; at += SECTOR_BYTES)
    if (bytes.subarray(Math.max(at, start), at + SECTOR_BYTES).every((byte) => byte === 0))
      return true;
  return false;
}

/** A CRC is linear, so a flipped bit changes it by a `syndrome` that depends only on the bit's distance from the end. */
function isSingleBitError(syndrome: number, length: number): boolean {
  let candidate = 1;
  for (let bit = 0; bit < 8 * length; bit++) {
    candidate = (candidate >>> 1) ^ (candidate & 1 ? CRC32_POLYNOMIAL : 0);
    if (candidate === syndrome) return true;
  }
  return false;
}

/** Reports whether a valid header follows `from`, in which case the corruption is not just an incomplete last frame. */
function hasLaterHeader(bytes: Buffer, from: number): boolean {
  const magic = Buffer.alloc(4);
  magic.writeUInt32LE(MAGIC);
  for (let at = bytes.indexOf(magic, from); at >= 0; at = bytes.indexOf(magic, at + 1))
    if (readHeader(bytes, at) !== undefined) return true;
  return false;
}

function readRecords(
  bytes: Buffer,
  start: number,
  end: number,
  count: number,
): Buffer[] | undefined {
  const r = new Reader(bytes, start, end);
  const records: Buffer[] = [];
  while (records.length < count && !r.failed) records.push(r.bytes() as Buffer);
  return r.done() ? records : undefined;
}
