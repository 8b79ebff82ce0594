/** Snapshots, and their transfer in chunks to followers that need compacted entries. */
import { concatBytes, copyBytes } from '../../../base/memory.ts';
import { Reader, Writer } from '../../../base/bytes.ts';
import { readWhole } from '../../codec/compound.ts';
import { type Codec, UINT, struct } from '../../codec/codecs.ts';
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
import { readStore, writeStore } from './store.ts';

/** The number of snapshot bytes per message. */
const CHUNK_BYTES = 64 * 1024;

/** The encoded state after all entries up to a log position. */
export interface Snapshot {
  readonly place: LogPosition;
  readonly bytes: Uint8Array;
}

export const POSITION: Codec<LogPosition> = {
  write(w, { index, term }) {
    w.uint(index);
    w.uint(term);
  },
  read: (r) => ({ index: r.uint(), term: r.uint() }),
};
export const SNAPSHOT = struct<Snapshot>({ place: POSITION, bytes: BYTES });

/** Builds a snapshot of the store, followed by whatever `writeExtra` writes. */
export function encodeSnapshot(s: ReplicatedLog, writeExtra: (w: Writer) => void): Snapshot {
  const w = new Writer();
  writeStore(w, s.store, s.config.machine);
  writeExtra(w);
  return { place: positionAt(s, s.commit), bytes: copyBytes(w.view()) };
}

/** Decodes the output of `encodeSnapshot`. Returns undefined if the bytes are invalid. */
export function decodeSnapshot(
  bytes: Uint8Array,
  writeExtra: (r: Reader) => object,
): SnapshotState | undefined {
  return readWhole(new Reader(bytes), (r) => {
    const store = readStore(r);
    return { store, more: r.done() ? {} : writeExtra(r) };
  });
}

/** The persistent record of a snapshot, which replaces all earlier records. */
export type SnapshotRecord = Snapshot & { readonly kind: 'base' };

/**
 * Replaces the log on disk with the snapshot, the node's vote or promise records, and the uncommitted entries. Returns
 * the disk position of this checkpoint.
 */
export function persistSnapshot<R>(
  s: ReplicatedLog,
  state: Snapshot,
  ...promised: readonly R[]
): number {
  const { commit } = s;
  const last = s.config.bugs.has('compaction-drops-suffix') ? commit : lastIndex(s);
  const uncommitted = entriesBetween(s, commit, last).map((entry, i): EntryRecord => {
    return { kind: 'entry', index: commit + 1 + i, entry };
  });
  const lsn = s.out.checkpoint([{ kind: 'base', ...state }, ...promised, ...uncommitted]);
  s.stored = commit;
  s.writing.push([lsn, lastIndex(s)]);
  return lsn;
}

/** A snapshot that is being sent. `at` is the number of bytes acknowledged. */
export type OutgoingSnapshot = Snapshot & { at: number };

/** A partially received snapshot. */
export interface IncomingSnapshot {
  readonly place: LogPosition;
  readonly parts: readonly Uint8Array[];
  readonly at: number;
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

/** Adds a chunk to a partial snapshot. `whole` is set once the snapshot is complete. */
export function addChunk(
  before: IncomingSnapshot | null,
  { place, at, of, bytes }: SnapshotChunk,
): { readonly arriving: IncomingSnapshot; readonly whole?: Uint8Array } {
  const partialSnapshot =
    before !== null && isSame(before.place, place) ? before : { place, parts: [], at: 0 };
  if (at !== partialSnapshot.at) return { arriving: partialSnapshot };
  const arriving = { place, parts: [...partialSnapshot.parts, bytes], at: at + bytes.length };
  return arriving.at < of ? { arriving } : { arriving, whole: concatBytes(arriving.parts) };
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
