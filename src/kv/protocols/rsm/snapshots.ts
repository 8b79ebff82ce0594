/** Snapshots, and their transfer in chunks to followers that need compacted entries. */
import { joined, keep } from '../../../base/memory.ts';
import { Reader, Writer } from '../../../base/bytes.ts';
import { readWhole } from '../../codec/compound.ts';
import { type Form, UINT, struct } from '../../codec/forms.ts';
import { BYTES } from '../message-codec.ts';
import {
  type EntryRecord,
  type Logged,
  type Place,
  type State,
  between,
  lastIndex,
  placeAt,
} from './log.ts';
import { readStore, writeStore } from './store.ts';

/** The number of snapshot bytes per message. */
const PIECE = 64 * 1024;

/** The encoded state after all entries up to a log position. */
export interface Snapshot {
  readonly place: Place;
  readonly bytes: Uint8Array;
}

export const PLACE: Form<Place> = {
  write(w, { index, term }) {
    w.uint(index);
    w.uint(term);
  },
  read: (r) => ({ index: r.uint(), term: r.uint() }),
};
export const SNAPSHOT = struct<Snapshot>({ place: PLACE, bytes: BYTES });

/** Builds a snapshot of the store, followed by whatever `writeExtra` writes. */
export function snapshotWith(s: Logged, more: (w: Writer) => void): Snapshot {
  const w = new Writer();
  writeStore(w, s.store, s.config.machine);
  more(w);
  return { place: placeAt(s, s.commit), bytes: keep(w.view()) };
}

/** Decodes the output of `encodeSnapshot`. Returns undefined if the bytes are invalid. */
export function stateOf(bytes: Uint8Array, more: (r: Reader) => object): State | undefined {
  return readWhole(new Reader(bytes), (r) => {
    const store = readStore(r);
    return { store, more: r.done() ? {} : more(r) };
  });
}

/** The persistent record of a snapshot, which replaces all earlier records. */
export type StateRecord = Snapshot & { readonly kind: 'base' };

/**
 * Replaces the log on disk with the snapshot, the node's promise records and the uncommitted entries. Returns its
 * position.
 */
export function writeDown<R>(s: Logged, state: Snapshot, ...promised: readonly R[]): number {
  const { commit } = s;
  const open = between(s, commit, lastIndex(s)).map((entry, i): EntryRecord => {
    return { kind: 'entry', index: commit + 1 + i, entry };
  });
  const lsn = s.out.checkpoint([{ kind: 'base', ...state }, ...promised, ...open]);
  s.stored = commit;
  s.writing.push([lsn, lastIndex(s)]);
  return lsn;
}

/** A snapshot that is being sent. `at` is the number of bytes acknowledged. */
export type Leaving = Snapshot & { at: number };

/** A partially received snapshot. */
export interface Arriving {
  readonly place: Place;
  readonly parts: readonly Uint8Array[];
  readonly at: number;
}

/** A chunk of a snapshot. `of` is the total size in bytes. */
export interface Piece {
  readonly kind: 'PIECE';
  readonly term: number;
  readonly place: Place;
  readonly at: number;
  readonly of: number;
  readonly bytes: Uint8Array;
}
/** Acknowledges the first `at` bytes of a snapshot. */
export interface Pieced {
  readonly kind: 'PIECED';
  readonly term: number;
  readonly place: Place;
  readonly at: number;
}

export function nextPiece({ place, bytes, at }: Leaving, term: number): Piece {
  const piece = bytes.subarray(at, at + PIECE);
  return { kind: 'PIECE', term, place, at, of: bytes.length, bytes: piece };
}

/**
 * Returns `done` if the snapshot is complete, `next` if the next chunk is due, and `old` for a stale acknowledgement.
 */
export function afterPiece(leaving: Leaving | null, m: Pieced): 'done' | 'next' | 'old' {
  if (leaving === null || !isSame(leaving.place, m.place)) return 'old';
  if (m.at >= leaving.bytes.length) return 'done';
  // An offset of 0 means that the follower has started over. A duplicate acknowledgement must not trigger another
  // chunk.
  if (m.at !== 0 && m.at <= leaving.at) return 'old';
  leaving.at = m.at;
  return 'next';
}

/** Adds a chunk to a partial snapshot. `whole` is set once the snapshot is complete. */
export function withPiece(
  before: Arriving | null,
  { place, at, of, bytes }: Piece,
): { readonly arriving: Arriving; readonly whole?: Uint8Array } {
  const known =
    before !== null && isSame(before.place, place) ? before : { place, parts: [], at: 0 };
  if (at !== known.at) return { arriving: known };
  const arriving = { place, parts: [...known.parts, bytes], at: at + bytes.length };
  return arriving.at < of ? { arriving } : { arriving, whole: joined(arriving.parts) };
}

function isSame(a: Place, b: Place): boolean {
  return a.index === b.index && a.term === b.term;
}

/** Formats a log position, for example `3.2` for index 3 in term 2. */
export function showPlace({ index, term }: Place): string {
  return `${index}.${term}`;
}

export function showPieces(m: Piece | Pieced): string {
  const text = `${m.kind} ${showPlace(m.place)} ${m.at}`;
  return m.kind === 'PIECE' ? `${text}+${m.bytes.length} of ${m.of}` : text;
}

export const PIECE_FORMS = {
  PIECE: { term: UINT, place: PLACE, at: UINT, of: UINT, bytes: BYTES },
  PIECED: { term: UINT, place: PLACE, at: UINT },
};
