/**
 * The messages of the data path (§3.2 of the paper). Each carries its sender's epoch and is dropped in any other. The
 * sender is identified by the link rather than by a field.
 */
import { type BytesLike, ByteView, retainBytes } from '../../../base/byte-view.ts';
import { type KeyLike, KeyView } from '../../../base/key-view.ts';
import type { Bytes, Key, NodeRef } from '../../../base/operation.ts';
import { formatValue } from '../script/operation-syntax.ts';
import { type TransferMessage, formatTransferMessage } from '../transfer/messages.ts';
import { type GroupMessage, type GroupWrites, formatGroupMessage } from './group-messages.ts';
import { type Ts, ZERO, copyTs, formatTs } from './timestamp.ts';

interface KeyMessageHeader {
  readonly key: KeyLike;
  readonly epoch: number;
  readonly ts: Ts;
}

/** An invalidation, which carries the new value and stops the receiver from serving older ones. */
export interface Inv<V = Bytes> extends KeyMessageHeader {
  readonly kind: 'INV';
  /** Whether the update is a read-modify-write, which may lose to a concurrent update (R-3.7). */
  readonly rmw: boolean;
  readonly value: V | null;
  /**
   * Whether the INV is a replay or a retransmission, in which case its sender may need a newer update to make progress.
   */
  readonly re: boolean;
}

/** An acknowledgement that the sender has invalidated the key up to this timestamp. */
export interface Ack extends KeyMessageHeader {
  readonly kind: 'ACK';
  /**
   * Whether the update was superseded: the ACK's sender already had a higher timestamp, so it never held this one
   * (R-2.6).
   */
  readonly sup: boolean;
  /** The sender's claim on the key, if it has one (R-9.1). */
  readonly claim?: Ts | undefined;
}

/** A RELEASE ends the sender's claim `ts`, and a POLL asks for the RELEASE of the receiver's claim (R-9.3, R-9.4). */
export interface TurnMessage extends KeyMessageHeader {
  readonly kind: 'RELEASE' | 'POLL';
}

/** A validation: every member has this version, so it may be served. */
export interface Val extends KeyMessageHeader {
  readonly kind: 'VAL';
}

/** The state of one key as it is sent in a state transfer. */
export interface ChunkItem {
  readonly key: Key;
  readonly ts: Ts;
  readonly value: Bytes | null;
  readonly rmw: boolean;
  /** Whether the key is Valid at the source, meaning that its timestamp is committed. */
  readonly valid: boolean;
  readonly lastWriter: NodeRef;
}

/** The messages that replicate an update. */
export type KeyMessage<V = Bytes> = Inv<V> | Ack | Val;

export type HermesMessage<V = Bytes> =
  | KeyMessage<V>
  | TurnMessage
  | TransferMessage<ChunkItem, GroupWrites>
  | GroupMessage;

/**
 * An object that holds one INV, ACK or VAL after another. The fields that its current kind lacks are stale. A decoder
 * overwrites the initial key and timestamp in place.
 */
export class ReusableMessage {
  kind: KeyMessage['kind'] = 'VAL';
  key: KeyLike = new KeyView();
  epoch = 0;
  ts: Ts = copyTs(ZERO);
  rmw = false;
  value: BytesLike | null = null;
  re = false;
  sup = false;
  claim: Ts | undefined = undefined;
  /** The view to which `value` refers after decoding. */
  readonly valueView = new ByteView();
}

/** Returns the message in a form that may be stored, which is a copy if it is reusable. */
export function retainMessage(m: HermesMessage<BytesLike>): HermesMessage {
  if (!(m instanceof ReusableMessage)) return m as HermesMessage;
  const { kind, epoch, rmw, re, sup, claim } = m as ReusableMessage;
  const key = String(m.key);
  const ts = copyTs(m.ts);
  if (kind === 'INV') return { kind, key, epoch, ts, rmw, value: retainBytes(m.value), re };
  if (kind === 'VAL') return { kind, key, epoch, ts };
  return claim === undefined ? { kind, key, epoch, ts, sup } : { kind, key, epoch, ts, sup, claim };
}

/** Formats a message as its kind, key and timestamp, followed by any flags that are set. */
export function formatMessage(m: HermesMessage<BytesLike>): string {
  const epoch = m.epoch === 1 ? '' : ` epoch ${m.epoch}`;
  if ('serial' in m) return formatGroupMessage(m) + epoch;
  if (m.kind === 'CHUNK_REQ' || m.kind === 'CHUNK')
    return formatTransferMessage(m, ({ key, ts }) => `${key} ${formatTs(ts)}`) + epoch;
  const head = `${m.kind} ${String(m.key)} ${formatTs(m.ts)}`;
  switch (m.kind) {
    case 'INV':
      return `${head} =${formatValue(retainBytes(m.value))}${m.rmw ? ' rmw' : ''}${m.re ? ' again' : ''}${epoch}`;
    case 'ACK':
      return `${head}${m.sup ? ' sup' : ''}${m.claim ? ` claim ${formatTs(m.claim)}` : ''}${epoch}`;
    case 'VAL':
    case 'RELEASE':
    case 'POLL':
      return head + epoch;
  }
}
