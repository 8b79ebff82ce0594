/** The messages and log records of ZAB, with their text and binary formats. */
import type { Writer } from '../../../base/bytes.ts';
import { BOOL, type Form, UINT, list, struct } from '../../codec/forms.ts';
import { nodeName } from '../../../base/node-name.ts';
import type { NodeId } from '../../../base/operation.ts';
import { messagesOf, recordsOf } from '../message-codec.ts';
import {
  type ClientMessage,
  REQUEST_FORMS,
  WISH_FORMS,
  isClientMessage,
  showClientMessage,
} from '../rsm/client-messages.ts';
import { type LogRecord, ENTRY, RECORD_FORMS, showEntries } from '../rsm/entry-codec.ts';
import type { LogEntry, Place } from '../rsm/log.ts';
import { type Answer, type Batch, writeAnswer } from '../rsm/replication.ts';
import {
  type Piece,
  type Pieced,
  PIECE_FORMS,
  PLACE,
  showPieces,
  showPlace,
} from '../rsm/snapshots.ts';

/** A vote for node `id`, with the epoch and last entry of that node's history. */
export interface Vote {
  readonly epoch: number;
  readonly last: Place;
  readonly id: NodeId;
}

/** Identifies one attempt to follow a leader. Messages from other sessions are ignored. */
export interface Session {
  readonly life: number;
  readonly number: number;
}

/** An election notification, which carries the sender's round and vote. */
export interface Note {
  readonly kind: 'NOTE';
  readonly search: number;
  readonly vote: Vote;
}
/** Tells a node in the LOOKING state who the leader is. */
export interface Named {
  readonly kind: 'NAMED';
  readonly leader: NodeId;
}
/** Asks to follow the receiver (CEPOCH in the paper). */
export type Follow = Session & { readonly kind: 'FOLLOW'; readonly promised: number };
interface OfEpoch extends Session {
  readonly epoch: number;
}
/** Proposes a new epoch (NEWEPOCH in the paper). */
export type Era = OfEpoch & { readonly kind: 'EPOCH' };
/**
 * Acknowledges an epoch and reports the follower's history (ACK-E). `counts` is set if the promise was made to this
 * leader.
 */
export type EraOk = OfEpoch & {
  readonly kind: 'EPOCHOK';
  readonly of: number;
  readonly last: Place;
  readonly counts: boolean;
};
/** Tells a synchronized follower to adopt the epoch. */
export type NewLeader = OfEpoch & { readonly kind: 'NEWLEADER' };
export type Ready = OfEpoch & { readonly kind: 'READY' };
/** `COMMIT` and `BEAT` carry no entries. `up` is set once the leader is serving. */
export type Propose = OfEpoch &
  Batch & {
    readonly kind: 'PROPOSE' | 'COMMIT' | 'BEAT';
    readonly commit: number;
    readonly round: number;
    readonly up: boolean;
  };
export type Ack = OfEpoch & Answer & { readonly kind: 'ACK' | 'HEARD' };

export type ZabMessage =
  | Note
  | Named
  | Follow
  | Era
  | EraOk
  | NewLeader
  | Ready
  | Propose
  | Ack
  | Piece
  | Pieced
  | ClientMessage;

export type ZabRecord =
  | { readonly kind: 'promised' | 'epoch'; readonly epoch: number }
  /** An entry record truncates a conflicting entry at its index and all later entries. */
  | LogRecord;

export function showZabMessage(m: ZabMessage): string {
  if (isClientMessage(m)) return showClientMessage(m);
  switch (m.kind) {
    case 'NOTE':
      return `NOTE ${nodeName(m.vote.id)} with ${showPlace(m.vote.last)} of epoch ${m.vote.epoch}`;
    case 'NAMED':
      return `NAMED ${nodeName(m.leader)}`;
    case 'FOLLOW':
      return `FOLLOW after epoch ${m.promised}`;
    case 'EPOCH':
    case 'NEWLEADER':
    case 'READY':
      return `${m.kind} ${m.epoch}`;
    case 'EPOCHOK':
      return `EPOCHOK ${m.epoch} with ${showPlace(m.last)} of epoch ${m.of}${m.counts ? '' : ', does not count'}`;
    case 'PROPOSE':
      return `PROPOSE ${showEntries(m.before, m.entries)}`;
    case 'COMMIT':
    case 'BEAT':
      return `${m.kind} ${m.commit}`;
    case 'ACK':
    case 'HEARD':
      return `${m.kind} ${m.ok ? `up to ${m.index}` : `no, from ${m.index}`}`;
    case 'PIECE':
    case 'PIECED':
      return showPieces(m);
  }
}

/** The maximum number of entries in one message. */
const MOST = 100_000;

const SESSION = { life: UINT, number: UINT };
const OF_EPOCH = { ...SESSION, epoch: UINT };
const ENTRIES: Form<readonly LogEntry[]> = list(ENTRY, MOST);

function writeEpoch(w: Writer, { life, number, epoch }: OfEpoch): void {
  w.uint(life);
  w.uint(number);
  w.uint(epoch);
}

function proposeAs(kind: Propose['kind']): Form<Propose> {
  return {
    write(w, m) {
      writeEpoch(w, m);
      PLACE.write(w, m.before);
      ENTRIES.write(w, m.entries);
      w.uint(m.commit);
      w.uint(m.round);
      w.bool(m.up);
    },
    read: (r) => ({
      kind,
      life: r.uint(),
      number: r.uint(),
      epoch: r.uint(),
      before: PLACE.read(r),
      entries: ENTRIES.read(r),
      commit: r.uint(),
      round: r.uint(),
      up: r.bool(),
    }),
  };
}

function ackAs(kind: Ack['kind']): Form<Ack> {
  return {
    write(w, m) {
      writeEpoch(w, m);
      writeAnswer(w, m);
    },
    read(r) {
      const [life, number, epoch] = [r.uint(), r.uint(), r.uint()];
      return { kind, life, number, epoch, ok: r.bool(), index: r.uint(), round: r.uint() };
    },
  };
}

export const zabMessages = messagesOf<ZabMessage>({
  NOTE: { search: UINT, vote: struct<Vote>({ epoch: UINT, last: PLACE, id: UINT }) },
  NAMED: { leader: UINT },
  FOLLOW: { ...SESSION, promised: UINT },
  EPOCH: OF_EPOCH,
  EPOCHOK: { ...OF_EPOCH, of: UINT, last: PLACE, counts: BOOL },
  NEWLEADER: OF_EPOCH,
  READY: OF_EPOCH,
  PROPOSE: proposeAs('PROPOSE'),
  COMMIT: proposeAs('COMMIT'),
  BEAT: proposeAs('BEAT'),
  ACK: ackAs('ACK'),
  HEARD: ackAs('HEARD'),
  ...PIECE_FORMS,
  ...REQUEST_FORMS,
  ...WISH_FORMS,
});

export const zabRecords = recordsOf<ZabRecord>({
  promised: { epoch: UINT },
  epoch: { epoch: UINT },
  ...RECORD_FORMS,
});
