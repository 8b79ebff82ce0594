/** The state itself, in pieces, for nodes that lack entries which are gone. */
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

/** Bytes of a state in one message. */
const PIECE = 64 * 1024;

/** The state after everything up to a place, in bytes. */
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

/** The state of a node: its store, and behind that what `more` writes. */
export function snapshotWith(s: Logged, more: (w: Writer) => void): Snapshot {
  const w = new Writer();
  writeStore(w, s.store, s.config.machine);
  more(w);
  return { place: placeAt(s, s.commit), bytes: keep(w.view()) };
}

/** The other way. Undefined: these bytes are no state. */
export function stateOf(bytes: Uint8Array, more: (r: Reader) => object): State | undefined {
  return readWhole(new Reader(bytes), (r) => {
    const store = readStore(r);
    return { store, more: r.done() ? {} : more(r) };
  });
}

/** A snapshot on disk: it takes the place of all that stands before it. */
export type StateRecord = Snapshot & { readonly kind: 'base' };

/**
 * The whole log of the disk anew: the state as it is, what the node promised, and what is not committed yet. Returns its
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

/** A snapshot on its way to a node: so many of its bytes are there. */
export type Leaving = Snapshot & { at: number };

/** A snapshot on its way here, as far as it has come. */
export interface Arriving {
  readonly place: Place;
  readonly parts: readonly Uint8Array[];
  readonly at: number;
}

/** A part of the state at a place; `of`: bytes of all of it. */
export interface Piece {
  readonly kind: 'PIECE';
  readonly term: number;
  readonly place: Place;
  readonly at: number;
  readonly of: number;
  readonly bytes: Uint8Array;
}
/** So many bytes of it are there. */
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

/** `done`: all of it is there. `next`: the next piece is wanted. `old`: this was said before. */
export function afterPiece(leaving: Leaving | null, m: Pieced): 'done' | 'next' | 'old' {
  if (leaving === null || !isSame(leaving.place, m.place)) return 'old';
  if (m.at >= leaving.bytes.length) return 'done';
  // At 0: it began anew. What is said twice is not answered twice.
  if (m.at !== 0 && m.at <= leaving.at) return 'old';
  leaving.at = m.at;
  return 'next';
}

/** What is here with one more piece; `whole`: all of it, in bytes. */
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

/** `3.2`: the third entry, of term 2. */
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
