/** The messages and log records of ZAB, with their text and binary formats. */
import type { Writer } from '../../../base/bytes.ts';
import { BOOL, type Codec, UINT, list, struct } from '../../codec/codecs.ts';
import { nodeName } from '../../../base/node-name.ts';
import type { NodeId } from '../../../base/operation.ts';
import { messageCodec, recordCodec } from '../message-codec.ts';
import {
  type ClientMessage,
  REQUEST_CODECS,
  CHANGE_CODECS,
  isClientMessage,
  formatClientMessage,
} from '../rsm/client-messages.ts';
import { type LogRecord, ENTRY, RECORD_CODECS, formatEntries } from '../rsm/entry-codec.ts';
import type { LogEntry, LogPosition } from '../rsm/log.ts';
import { type AppendResult, type Batch, writeAppendResult } from '../rsm/replication.ts';
import {
  type SnapshotChunk,
  type SnapshotChunkAck,
  CHUNK_CODECS,
  POSITION,
  formatChunkMessage,
  formatPosition,
} from '../rsm/snapshots.ts';

/** A vote for node `id`, with the epoch and last entry of that node's history. */
export interface Vote {
  readonly epoch: number;
  readonly last: LogPosition;
  readonly id: NodeId;
}

/** Identifies one attempt to follow a leader. Messages from other sessions are ignored. */
export interface Session {
  readonly incarnation: number;
  readonly number: number;
}

/** An election notification, which carries the sender's round and vote. */
export interface Notification {
  readonly kind: 'NOTE';
  readonly search: number;
  readonly vote: Vote;
}
/** A message that identifies the current leader to a node in the LOOKING state. */
export interface LeaderHint {
  readonly kind: 'NAMED';
  readonly leader: NodeId;
}
/** A node's request to follow the receiver (CEPOCH in the paper). */
export type Follow = Session & { readonly kind: 'FOLLOW'; readonly promised: number };
interface EpochHeader extends Session {
  readonly epoch: number;
}
/** Proposes a new epoch (NEWEPOCH in the paper). */
export type NewEpoch = EpochHeader & { readonly kind: 'EPOCH' };
/**
 * A follower's acknowledgement of a new epoch, which reports its history (ACK-E in the paper). `counts` is set if the
 * follower promised the epoch to this leader rather than another.
 */
export type AckEpoch = EpochHeader & {
  readonly kind: 'EPOCHOK';
  readonly of: number;
  readonly last: LogPosition;
  readonly counts: boolean;
};
/** The NEWLEADER message, which makes a synchronized follower adopt the new epoch. */
export type NewLeader = EpochHeader & { readonly kind: 'NEWLEADER' };
export type AckNewLeader = EpochHeader & { readonly kind: 'READY' };
/**
 * A message from the leader that carries proposals and the commit index. The kinds `COMMIT` and `BEAT` carry no
 * entries. `up` is set once the follower may serve requests.
 */
export type Propose = EpochHeader &
  Batch & {
    readonly kind: 'PROPOSE' | 'COMMIT' | 'BEAT';
    readonly commit: number;
    readonly round: number;
    readonly up: boolean;
  };
export type Ack = EpochHeader & AppendResult & { readonly kind: 'ACK' | 'HEARD' };

export type ZabMessage =
  | Notification
  | LeaderHint
  | Follow
  | NewEpoch
  | AckEpoch
  | NewLeader
  | AckNewLeader
  | Propose
  | Ack
  | SnapshotChunk
  | SnapshotChunkAck
  | ClientMessage;

export type ZabRecord =
  | { readonly kind: 'promised' | 'epoch'; readonly epoch: number }
  /** An entry record truncates a conflicting entry at its index and all later entries. */
  | LogRecord;

export function formatZabMessage(m: ZabMessage): string {
  if (isClientMessage(m)) return formatClientMessage(m);
  switch (m.kind) {
    case 'NOTE':
      return `NOTE ${nodeName(m.vote.id)} with ${formatPosition(m.vote.last)} of epoch ${m.vote.epoch}`;
    case 'NAMED':
      return `NAMED ${nodeName(m.leader)}`;
    case 'FOLLOW':
      return `FOLLOW after epoch ${m.promised}`;
    case 'EPOCH':
    case 'NEWLEADER':
    case 'READY':
      return `${m.kind} ${m.epoch}`;
    case 'EPOCHOK':
      return `EPOCHOK ${m.epoch} with ${formatPosition(m.last)} of epoch ${m.of}${m.counts ? '' : ', does not count'}`;
    case 'PROPOSE':
      return `PROPOSE ${formatEntries(m.before, m.entries)}`;
    case 'COMMIT':
    case 'BEAT':
      return `${m.kind} ${m.commit}`;
    case 'ACK':
    case 'HEARD':
      return `${m.kind} ${m.ok ? `up to ${m.index}` : `no, from ${m.index}`}`;
    case 'PIECE':
    case 'PIECED':
      return formatChunkMessage(m);
  }
}

/** The maximum number of entries in one message. */
const MAX_ENTRIES = 100_000;

const SESSION = { incarnation: UINT, number: UINT };
const EPOCH_HEADER = { ...SESSION, epoch: UINT };
const ENTRIES: Codec<readonly LogEntry[]> = list(ENTRY, MAX_ENTRIES);

function writeEpoch(w: Writer, { incarnation, number, epoch }: EpochHeader): void {
  w.uint(incarnation);
  w.uint(number);
  w.uint(epoch);
}

function proposeCodec(kind: Propose['kind']): Codec<Propose> {
  return {
    write(w, m) {
      writeEpoch(w, m);
      POSITION.write(w, m.before);
      ENTRIES.write(w, m.entries);
      w.uint(m.commit);
      w.uint(m.round);
      w.bool(m.up);
    },
    read: (r) => ({
      kind,
      incarnation: r.uint(),
      number: r.uint(),
      epoch: r.uint(),
      before: POSITION.read(r),
      entries: ENTRIES.read(r),
      commit: r.uint(),
      round: r.uint(),
      up: r.bool(),
    }),
  };
}

function ackCodec(kind: Ack['kind']): Codec<Ack> {
  return {
    write(w, m) {
      writeEpoch(w, m);
      writeAppendResult(w, m);
    },
    read(r) {
      const incarnation = r.uint();
      const number = r.uint();
      const epoch = r.uint();
      return { kind, incarnation, number, epoch, ok: r.bool(), index: r.uint(), round: r.uint() };
    },
  };
}

export const zabMessages = messageCodec<ZabMessage>({
  NOTE: { search: UINT, vote: struct<Vote>({ epoch: UINT, last: POSITION, id: UINT }) },
  NAMED: { leader: UINT },
  FOLLOW: { ...SESSION, promised: UINT },
  EPOCH: EPOCH_HEADER,
  EPOCHOK: { ...EPOCH_HEADER, of: UINT, last: POSITION, counts: BOOL },
  NEWLEADER: EPOCH_HEADER,
  READY: EPOCH_HEADER,
  PROPOSE: proposeCodec('PROPOSE'),
  COMMIT: proposeCodec('COMMIT'),
  BEAT: proposeCodec('BEAT'),
  ACK: ackCodec('ACK'),
  HEARD: ackCodec('HEARD'),
  ...CHUNK_CODECS,
  ...REQUEST_CODECS,
  ...CHANGE_CODECS,
});

export const zabRecords = recordCodec<ZabRecord>({
  promised: { epoch: UINT },
  epoch: { epoch: UINT },
  ...RECORD_CODECS,
});
