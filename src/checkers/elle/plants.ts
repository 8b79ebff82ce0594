/**
 * Violations that can be planted into copies of a history. Each surely violates a model:
 *
 * - *aborted read*: a transaction whose write was read turns out to have failed;
 * - *phantom*: a read sees a value that nobody wrote;
 * - *stale read*: a read misses a write that had completed before it began (real time); a register then looks as if
 *   never written;
 * - *overwritten read* (registers): a read sees a value that had been overwritten before it began;
 * - *lost update*: two transactions read one version, and both wrote;
 * - *torn read*: a transaction reads a key twice and sees it changed;
 * - *repeated element* (lists): a read sees the last element twice.
 */
import {
  FAIL,
  NIL,
  OK,
  READ,
  type TxnKind,
  type Txns,
  UNKNOWN,
  WRITE,
  listOf,
  longestOf,
} from '../../history/columnar/txns.ts';
import type { Writers } from './writers.ts';

/** Where to plant a violation. */
export interface Spot {
  readonly writers: Writers;
  /** Position in the history, from 0 to 1, from which a place is looked for; the search goes on from the beginning. */
  readonly place: number;
}

export interface Plant {
  readonly name: string;
  /** The anomaly that it surely causes. */
  readonly causes: string;
  /** Histories of this kind only; absent: of both. */
  readonly kind?: TxnKind;
  /** A copy with the violation; undefined: the history has no place for it. */
  plant(txns: Txns, spot: Spot): Txns | undefined;
}

const PLANTS: readonly Plant[] = [
  { name: 'aborted read', causes: 'G1a', plant: abortedRead },
  { name: 'phantom', causes: 'G1a', plant: phantom },
  { name: 'stale read', causes: 'G-single-realtime', plant: staleRead },
  { name: 'lost update', causes: 'lost-update', plant: lostUpdate },
  { name: 'torn read', causes: 'internal', plant: tornRead },
  {
    name: 'overwritten read',
    causes: 'no-serial-order',
    kind: 'rw-register',
    plant: overwrittenRead,
  },
  {
    name: 'repeated element',
    causes: 'duplicate-elements',
    kind: 'list-append',
    plant: repeatedElement,
  },
];

/** The violations that fit histories of a kind. */
export function plantsOf(kind: TxnKind): readonly Plant[] {
  return PLANTS.filter((plant) => (plant.kind ?? kind) === kind);
}

/** Committed transactions from a position on, then those before it. */
function* committed({ n, type }: Txns, place: number): Generator<number> {
  const begin = Math.floor(place * n);
  for (let i = 0; i < n; i++) {
    const t = (i + begin) % n;
    if (type[t] === OK) yield t;
  }
}

/** Reads of committed transactions. */
function* reads(txns: Txns, place: number): Generator<{ t: number; m: number }> {
  const { first, end, f, v } = txns;
  for (const t of committed(txns, place)) {
    for (let m = first[t] as number; m < (end[t] as number); m++)
      if (f[m] === READ && v[m] !== UNKNOWN && (v[m] as number) > -2) yield { t, m };
  }
}

/** The write whose value a read saw last; −1: none. */
function source(txns: Txns, writers: Writers, m: number): number {
  const v = txns.v[m] as number;
  const key = txns.key[m] as number;
  if (txns.kind === 'rw-register') return v === NIL ? -1 : writers.of(key, v);
  return v <= 0 ? -1 : writers.of(key, longestOf(txns, key)[v - 1] as number);
}

/** Reads that saw what another transaction wrote, with that write. */
function* readsOfOthers(
  txns: Txns,
  { writers, place }: Spot,
): Generator<{ t: number; m: number; w: number; writer: number }> {
  for (const { t, m } of reads(txns, place)) {
    const w = source(txns, writers, m);
    const writer = w < 0 ? t : (txns.of[w] as number);
    if (writer !== t) yield { t, m, w, writer };
  }
}

/** Had a committed before b was invoked? */
function isBefore({ type, completed, invoked }: Txns, a: number, b: number): boolean {
  return type[a] === OK && (completed[a] as number) < (invoked[b] as number);
}

function withV(txns: Txns, m: number, value: number): Txns {
  const v = txns.v.slice();
  v[m] = value;
  return { ...txns, v };
}

/** Adds an element to the list that a read saw. */
function withElement(txns: Txns, m: number, element: number): Txns {
  const odd = [...txns.odd, Int32Array.from([...listOf(txns, m), element])];
  return { ...withV(txns, m, -odd.length), odd };
}

function abortedRead(txns: Txns, spot: Spot): Txns | undefined {
  for (const { writer } of readsOfOthers(txns, spot)) {
    const type = txns.type.slice();
    type[writer] = FAIL;
    const barrierOf = txns.barrierOf.slice();
    barrierOf[writer] = -1;
    return { ...txns, type, barrierOf };
  }
  return undefined;
}

function phantom(txns: Txns, { place }: Spot): Txns | undefined {
  let greatest = 0;
  for (const value of txns.v) greatest = Math.max(greatest, value);
  for (const value of txns.listItems) greatest = Math.max(greatest, value);
  if (greatest >= 0x7fff_fff0) return undefined;
  for (const { m } of reads(txns, place))
    return (txns.kind === 'rw-register' ? withV : withElement)(txns, m, greatest + 1);
  return undefined;
}

function repeatedElement(txns: Txns, { place }: Spot): Txns | undefined {
  for (const { m } of reads(txns, place)) {
    const last = listOf(txns, m).at(-1);
    if (last !== undefined) return withElement(txns, m, last);
  }
  return undefined;
}

/** Takes from a read what another transaction had written before the read began: all of a register, or an element. */
function staleRead(txns: Txns, spot: Spot): Txns | undefined {
  for (const { t, m, writer } of readsOfOthers(txns, spot))
    if (isBefore(txns, writer, t))
      return withV(txns, m, txns.kind === 'rw-register' ? NIL : (txns.v[m] as number) - 1);
  return undefined;
}

/** Another write of the key is looked for among the micro-operations before, at most this many. */
const BACK = 2000;

/** Replaces the value of a read by an older one that had been overwritten before the read began. */
function overwrittenRead(txns: Txns, spot: Spot): Txns | undefined {
  const { of, key, f } = txns;
  for (const { t, m, w, writer } of readsOfOthers(txns, spot)) {
    if (!isBefore(txns, writer, t)) continue;
    for (let old = w - 1; old >= Math.max(0, w - BACK); old--)
      if (
        f[old] === WRITE &&
        key[old] === key[m] &&
        isBefore(txns, of[old] as number, writer) &&
        lastOnKey(txns, old, txns.end[of[old] as number] as number)
      )
        return withV(txns, m, txns.v[old] as number);
  }
  return undefined;
}

/** Gives two transactions that read and then wrote a key the same version to read. */
function lostUpdate(txns: Txns, { writers, place }: Spot): Txns | undefined {
  const { first, end, f, key, v } = txns;
  const updates = new Map<number, number>();
  for (const t of committed(txns, place)) {
    const touched = new Map<number, number>();
    for (let m = first[t] as number; m < (end[t] as number); m++) {
      const k = key[m] as number;
      const read = touched.get(k);
      if (read === undefined) touched.set(k, m);
      else if (f[m] === WRITE && f[read] === READ && (v[read] as number) > -2) {
        const other = updates.get(k);
        if (other === read) continue;
        const seen = other === undefined ? NIL : (v[other] as number);
        const known = txns.kind === 'list-append' || writers.of(k, seen) >= 0;
        if (other !== undefined && known && seen !== NIL) return withV(txns, read, seen);
        updates.set(k, read);
      }
    }
  }
  return undefined;
}

/** Changes the second of two reads of a key in one transaction. */
function tornRead(txns: Txns, { place }: Spot): Txns | undefined {
  for (const { t, m } of reads(txns, place))
    for (let p = txns.first[t] as number; p < m; p++)
      if (txns.key[p] === txns.key[m] && lastOnKey(txns, p, m)) {
        if (txns.kind === 'rw-register') return withV(txns, m, txns.v[m] === NIL ? 0 : NIL);
        const v = txns.v[m] as number;
        if (v > 0) return withV(txns, m, v - 1);
      }
  return undefined;
}

function lastOnKey(txns: Txns, p: number, m: number): boolean {
  for (let i = p + 1; i < m; i++) if (txns.key[i] === txns.key[m]) return false;
  return true;
}
