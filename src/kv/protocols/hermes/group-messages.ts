/** The messages that replicate a group of writes, and their binary format. */
import { Reader } from '../../../base/bytes.ts';
import type { Bytes } from '../../../base/operation.ts';
import { type Codec, UINT, list, struct } from '../../codec/codecs.ts';
import { BYTES, type CodecsByKind } from '../message-codec.ts';
import { type Ts, formatTs } from './timestamp.ts';

/** The sets of a group's writes are bitmasks, which stay small integers up to this size. */
export const MAX_GROUP_WRITES = 30;

/** Groups with different keys may have the same timestamp, so their coordinator also numbers them, from 1. */
export interface GroupId {
  readonly ts: Ts;
  readonly serial: number;
}

export interface GroupWrites extends GroupId {
  /** The keys and values in turn, each with its length. They stay encoded, which saves two allocations per write. */
  readonly writes: Bytes;
}

export interface GroupInv extends GroupWrites {
  readonly kind: 'GROUP_INV';
  readonly epoch: number;
}

/** The sender's claim on the key of one write. */
export interface GroupClaim {
  readonly index: number;
  readonly since: Ts;
}

export interface GroupAck extends GroupId {
  readonly kind: 'GROUP_ACK';
  readonly epoch: number;
  /** The writes whose key has a higher timestamp at the sender. */
  readonly superseded: number;
  readonly claims: readonly GroupClaim[];
}

export interface GroupVal extends GroupId {
  readonly kind: 'GROUP_VAL';
  readonly epoch: number;
  /** The writes that some member did not hold, and that must not be validated. */
  readonly superseded: number;
}

export type GroupMessage = GroupInv | GroupAck | GroupVal;

/** Reports the offset and the length of each key and value in turn. Returns the number of writes, or 0 for invalid input. */
export function scanWrites(
  writes: Bytes,
  onField?: (field: number, start: number, length: number) => void,
): number {
  const r = new Reader(writes);
  let field = 0;
  for (; r.at < r.end && field < 2 * MAX_GROUP_WRITES; field++) {
    const length = r.uint();
    onField?.(field, r.at, length);
    r.at += length;
  }
  return r.done() && field % 2 === 0 ? field / 2 : 0;
}

export function formatGroupMessage(m: GroupMessage): string {
  const head = `${m.kind} #${m.serial} ${formatTs(m.ts)}`;
  if (m.kind === 'GROUP_INV') return `${head} ${scanWrites(m.writes)} writes`;
  return m.superseded === 0 ? head : `${head} sup ${m.superseded.toString(2)}`;
}

export const WRITES: Codec<Bytes> = {
  write: BYTES.write,
  read(r) {
    const writes = BYTES.read(r);
    if (scanWrites(writes) === 0) r.failed = true;
    return writes;
  },
};

export function createGroupCodecs(ts: Codec<Ts>): CodecsByKind<GroupMessage> {
  const header = { epoch: UINT, ts, serial: UINT };
  const claims = list(struct<GroupClaim>({ index: UINT, since: ts }));
  return {
    GROUP_INV: { ...header, writes: WRITES },
    GROUP_ACK: { ...header, superseded: UINT, claims },
    GROUP_VAL: { ...header, superseded: UINT },
  };
}
