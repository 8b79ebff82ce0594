/**
 * Messages of the data path (paper §3.2). All carry the epoch of their sender and are
 * dropped in any other. The sender is the identity of the link, not a field.
 */
import type { Bytes, Key, NodeRef } from '../../../base/operation.ts';
import type { Part } from '../copying.ts';
import { showValue } from '../script/operation-words.ts';
import { type Ts, printTs } from './timestamp.ts';

interface OfKey {
  readonly key: Key;
  readonly epoch: number;
  readonly ts: Ts;
}

/** Invalidate: "the key has this value at this time; do not serve older ones". */
export interface Inv extends OfKey {
  readonly kind: 'INV';
  /** The update is a read-modify-write: it may lose against a concurrent one. */
  readonly rmw: boolean;
  readonly value: Bytes | null;
  /** A replay or a retransmission: the sender is waiting, and may need help. */
  readonly re: boolean;
}

/** "I invalidated the key up to this time." */
export interface Ack extends OfKey {
  readonly kind: 'ACK';
  /** My own timestamp was already higher: I never passed through yours. */
  readonly sup: boolean;
}

/** "Every member has this value: serve it." */
export interface Val extends OfKey {
  readonly kind: 'VAL';
}

/** A shadow asks a full member for the keys after `cursor` (null: from the first). */
export interface ChunkRequest {
  readonly kind: 'CHUNK_REQ';
  readonly epoch: number;
  readonly cursor: Key | null;
}

/** A key as its source holds it. */
export interface ChunkItem {
  readonly key: Key;
  readonly ts: Ts;
  readonly value: Bytes | null;
  readonly rmw: boolean;
  /** The source may serve it: its timestamp is committed. */
  readonly valid: boolean;
  readonly lastWriter: NodeRef;
}

export type Chunk = Part<ChunkItem> & { readonly kind: 'CHUNK'; readonly epoch: number };

/** Messages about one key. */
export type KeyMessage = Inv | Ack | Val;

export type HermesMessage = KeyMessage | ChunkRequest | Chunk;

/** One line: kind, key, timestamp, then what is out of the ordinary. */
export function showMessage(m: HermesMessage): string {
  const epoch = m.epoch === 1 ? '' : ` epoch ${m.epoch}`;
  const head =
    'ts' in m ? `${m.kind} ${m.key} ${printTs(m.ts)}` : `${m.kind} after ${m.cursor ?? 'nothing'}`;
  switch (m.kind) {
    case 'INV':
      return `${head} =${showValue(m.value)}${m.rmw ? ' rmw' : ''}${m.re ? ' again' : ''}${epoch}`;
    case 'ACK':
      return `${head}${m.sup ? ' sup' : ''}${epoch}`;
    case 'VAL':
    case 'CHUNK_REQ':
      return head + epoch;
    case 'CHUNK':
      return `${head} ${m.items.length} keys${m.done ? ' done' : ''}${epoch}`;
  }
}
