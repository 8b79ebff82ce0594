/** Snapshots, and their transfer in chunks to followers that need compacted entries. */
import { Reader } from '../../../base/bytes.ts';
import { readWhole } from '../../codec/compound.ts';
import { type Codec, UINT, struct } from '../../codec/codecs.ts';
import { type LazyBytes, LAZY_BYTES, toBytes } from '../../codec/lazy-bytes.ts';
import { BYTES } from '../message-codec.ts';
import {
  type EntryRecord,
  type ReplicatedLog,
  type LogPosition,
  type SnapshotState,
  entriesBetween,
  lastIndex,
  positionAt,
} from './log.ts';
import { SnapshotDecoder } from './snapshot-decoder.ts';
import { type StoreFrame, encodeStore, readStore } from './store.ts';

/** The number of snapshot bytes per message. */
const CHUNK_BYTES = 64 * 1024;

/** The encoded state after all entries up to a log position. */
export interface Snapshot {
  readonly place: LogPosition;
  readonly bytes: Uint8Array | LazyBytes;
}

export const POSITION: Codec<LogPosition> = {
  write(w, { index, term }) {
    w.uint(index);
    w.uint(term);
  },
  read: (r) => ({ index: r.uint(), term: r.uint() }),
};
export const SNAPSHOT = struct<Snapshot>({ place: POSITION, bytes: LAZY_BYTES });

/** Builds a snapshot of the applied state. Later updates do not affect it. */
export function encodeSnapshot(s: ReplicatedLog, frame: StoreFrame): Snapshot {
  return { place: positionAt(s, s.commit), bytes: encodeStore(s.store, s.config.machine, frame) };
}

/** Reads the fields that a protocol stores before and after the store, as properties of its state. */
export interface SnapshotFormat {
  readonly readHead?: (r: Reader) => object;
  /** It is called only if bytes remain. */
  readonly readTail?: (r: Reader) => object;
}

/** Decodes the output of `encodeSnapshot` at once. Returns undefined if the bytes are invalid. */
export function decodeSnapshot(
  bytes: Snapshot['bytes'],
  { readHead, readTail }: SnapshotFormat,
): SnapshotState | undefined {
  return readWhole(new Reader(toBytes(bytes)), (r) => {
    const head = readHead?.(r);
    const store = readStore(r);
    return { store, more: { ...head, ...(!r.done() && readTail?.(r)) } };
  });
}

/** The persistent record of a snapshot, which replaces all earlier records. */
export type SnapshotRecord = Snapshot & { readonly kind: 'base' };

/** A compaction only shortens the log on disk, whereas a received snapshot holds updates that the log lacks. */
export type CheckpointCause = 'compaction' | 'installation';

/**
 * Replaces the log on disk with the snapshot, the node's vote or promise records, and the uncommitted entries. Returns
 * the disk position of this checkpoint.
 */
export function persistSnapshot<R>(
  s: ReplicatedLog,
  state: Snapshot,
  cause: CheckpointCause,
  ...promised: readonly R[]
): number {
  const { commit } = s;
  const last = s.config.bugs.has('compaction-drops-suffix') ? commit : lastIndex(s);
  const uncommitted = entriesBetween(s, commit, last).map((entry, i): EntryRecord => {
    return { kind: 'entry', index: commit + 1 + i, entry };
  });
  const records = [{ kind: 'base', ...state }, ...promised, ...uncommitted];
  const lsn = s.out.checkpoint(records, cause === 'compaction');
  s.stored = commit;
  s.writing.push([lsn, lastIndex(s)]);
  return lsn;
}

/** A snapshot that is being sent. `at` is the number of bytes acknowledged. */
export type OutgoingSnapshot = Snapshot & { at: number };

/** A partially received snapshot. */
export interface IncomingSnapshot {
  readonly place: LogPosition;
  /** Two leaders may order the keys of the same snapshot differently, so their chunks must not be mixed. */
  readonly term: number;
  readonly parts: Uint8Array[];
  at: number;
  decoder?: SnapshotDecoder;
}

/** A chunk of a snapshot. `of` is the total size in bytes. */
export interface SnapshotChunk {
  readonly kind: 'PIECE';
  readonly term: number;
  readonly place: LogPosition;
  readonly at: number;
  readonly of: number;
  readonly bytes: Uint8Array;
}
/** Acknowledges the first `at` bytes of a snapshot. */
export interface SnapshotChunkAck {
  readonly kind: 'PIECED';
  readonly term: number;
  readonly place: LogPosition;
  readonly at: number;
}

export function nextSnapshotChunk(
  { place, bytes, at }: OutgoingSnapshot,
  term: number,
): SnapshotChunk {
  const chunk = bytes.subarray(at, at + CHUNK_BYTES);
  return { kind: 'PIECE', term, place, at, of: bytes.length, bytes: chunk };
}

/**
 * Applies a follower's acknowledgement to a snapshot transfer. Returns `done` if the snapshot is complete, `next` if
 * the next chunk is due, and `old` for a stale acknowledgement.
 */
export function applyChunkAck(
  outgoing: OutgoingSnapshot | null,
  m: SnapshotChunkAck,
): 'done' | 'next' | 'old' {
  if (outgoing === null || !isSame(outgoing.place, m.place)) return 'old';
  if (m.at >= outgoing.bytes.length) return 'done';
  // An offset of 0 means that the follower has started over. A duplicate acknowledgement must not trigger another
  // chunk.
  if (m.at !== 0 && m.at <= outgoing.at) return 'old';
  outgoing.at = m.at;
  return 'next';
}

/** Adds a chunk to a partial snapshot, or starts another one. It ignores a chunk that is out of order. */
export function addChunk(
  before: IncomingSnapshot | null,
  { place, term, at, bytes }: SnapshotChunk,
  { readHead }: SnapshotFormat,
): IncomingSnapshot {
  const isContinued = before?.term === term && isSame(before.place, place);
  const arriving: IncomingSnapshot = isContinued ? before : { place, term, parts: [], at: 0 };
  if (at !== arriving.at) return arriving;
  arriving.parts.push(bytes);
  arriving.at += bytes.length;
  const decoder = (arriving.decoder ??= new SnapshotDecoder());
  for (const part of arriving.parts.slice(decoder.chunkCount)) decoder.add(part, readHead);
  return arriving;
}

/** Completes the decoding of a snapshot whose chunks have all arrived. Returns undefined if it is invalid. */
export function finishSnapshot(
  { decoder }: IncomingSnapshot,
  format: SnapshotFormat,
): SnapshotState | undefined {
  const rest = decoder?.finish();
  const state = rest && decodeSnapshot(rest, format);
  if (state === undefined || decoder === undefined || decoder.keyCount === 0) return state;
  return { ...state, store: { ...state.store, values: decoder.values } };
}

function isSame(a: LogPosition, b: LogPosition): boolean {
  return a.index === b.index && a.term === b.term;
}

/** Formats a log position, for example `3.2` for index 3 in term 2. */
export function formatPosition({ index, term }: LogPosition): string {
  return `${index}.${term}`;
}

export function formatChunkMessage(m: SnapshotChunk | SnapshotChunkAck): string {
  const text = `${m.kind} ${formatPosition(m.place)} ${m.at}`;
  return m.kind === 'PIECE' ? `${text}+${m.bytes.length} of ${m.of}` : text;
}

export const CHUNK_CODECS = {
  PIECE: { term: UINT, place: POSITION, at: UINT, of: UINT, bytes: BYTES },
  PIECED: { term: UINT, place: POSITION, at: UINT },
};
