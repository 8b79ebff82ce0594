/** What nodes of ZAB say to each other and write down, in words and in bytes. */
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

/** Who should lead, and the history that speaks for it: the epoch that it belongs to, and its last entry. */
export interface Vote {
  readonly epoch: number;
  readonly last: Place;
  readonly id: NodeId;
}

/** One time that a node follows a leader: what either says belongs to that time alone. */
export interface Session {
  readonly life: number;
  readonly number: number;
}

/** I look for a leader, and vote for this one. */
export interface Note {
  readonly kind: 'NOTE';
  readonly search: number;
  readonly vote: Vote;
}
/** There is one. */
export interface Named {
  readonly kind: 'NAMED';
  readonly leader: NodeId;
}
/** Will you lead me? */
export type Follow = Session & { readonly kind: 'FOLLOW'; readonly promised: number };
interface OfEpoch extends Session {
  readonly epoch: number;
}
/** Follow me in this epoch, and nobody in an earlier one. */
export type Era = OfEpoch & { readonly kind: 'EPOCH' };
/** I will. This is my history: its epoch, its last entry. `counts`: I agreed to it for you. */
export type EraOk = OfEpoch & {
  readonly kind: 'EPOCHOK';
  readonly of: number;
  readonly last: Place;
  readonly counts: boolean;
};
/** You have my history: from now on it is yours. */
export type NewLeader = OfEpoch & { readonly kind: 'NEWLEADER' };
export type Ready = OfEpoch & { readonly kind: 'READY' };
/** `COMMIT` and `BEAT` have no entries. `up`: the leader serves. */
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
  /** What stood at an index, and behind it, in another epoch, is gone. */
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

/** Entries of one message. */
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
