/** The messages and log records of Multi-Paxos, with their text and binary formats. */
import { type Form, UINT, list, nullable } from '../../codec/forms.ts';
import { messagesOf, recordsOf } from '../message-codec.ts';
import {
  type ClientMessage,
  REQUEST_FORMS,
  WISH_FORMS,
  isClientMessage,
  showClientMessage,
} from '../rsm/client-messages.ts';
import { type LogRecord, ENTRY, RECORD_FORMS, showEntry } from '../rsm/entry-codec.ts';
import type { LogEntry } from '../rsm/log.ts';
import { type Answer, type Batch, writeAnswer } from '../rsm/replication.ts';
import {
  type Piece,
  type Pieced,
  type Snapshot,
  PIECE_FORMS,
  PLACE,
  SNAPSHOT,
  showPieces,
} from '../rsm/snapshots.ts';
import { printBallot } from './ballot.ts';

interface OfBallot {
  readonly ballot: number;
}
/** Phase 1a: asks for a promise and for the values accepted after slot `behind`. */
export type Prepare = OfBallot & { readonly kind: 'PREPARE'; readonly behind: number };
/** Phase 1b. If some of the requested slots were compacted, `state` holds the snapshot that replaces them. */
export type Promise = OfBallot & {
  readonly kind: 'PROMISE';
  readonly behind: number;
  readonly entries: readonly LogEntry[];
  readonly state: Snapshot | null;
};
/** Rejects a ballot and reports the higher one that the sender has promised. */
export type Higher = OfBallot & { readonly kind: 'HIGHER' };
/** Phase 2a. A `BEAT` is a heartbeat and carries no entries. */
export type Accept = OfBallot &
  Batch & {
    readonly kind: 'ACCEPT' | 'BEAT';
    readonly commit: number;
    readonly round: number;
  };
/** Phase 2b. If `ok` is set, every slot up to `index` is accepted in this ballot or already chosen. */
export type Accepted = OfBallot & Answer & { readonly kind: 'ACCEPTED' | 'HEARD' };
/** Requests the highest accepted slot for a quorum read. `life` is the sender's incarnation. */
export interface Ask {
  readonly kind: 'ASK';
  readonly life: number;
  readonly id: number;
}
export interface Top {
  readonly kind: 'TOP';
  readonly life: number;
  readonly id: number;
  readonly slot: number;
}
/** Asks the leader to fill a slot that a quorum read is waiting for. */
export interface Fill {
  readonly kind: 'FILL';
  readonly slot: number;
}

export type PaxosMessage =
  | Prepare
  | Promise
  | Higher
  | Accept
  | Accepted
  | Ask
  | Top
  | Fill
  | Piece
  | Pieced
  | ClientMessage;

/** An entry record replaces the earlier value of its slot and leaves later slots unchanged. */
export type PaxosRecord = { readonly kind: 'promised'; readonly ballot: number } | LogRecord;

export function showPaxosMessage(m: PaxosMessage): string {
  if (isClientMessage(m)) return showClientMessage(m);
  switch (m.kind) {
    case 'PREPARE':
      return `PREPARE ${printBallot(m.ballot)} after ${m.behind}`;
    case 'PROMISE':
      return `PROMISE ${printBallot(m.ballot)} with ${showSlots(m.behind, m.entries)}${m.state === null ? '' : ' and a snapshot'}`;
    case 'HIGHER':
      return `HIGHER ${printBallot(m.ballot)}`;
    case 'ACCEPT':
      return `ACCEPT ${printBallot(m.ballot)} ${showSlots(m.before.index, m.entries)}; chosen to ${m.commit}`;
    case 'BEAT':
      return `BEAT ${printBallot(m.ballot)} chosen to ${m.commit}`;
    case 'ACCEPTED':
    case 'HEARD':
      return `${m.kind} ${printBallot(m.ballot)} ${m.ok ? `up to ${m.index}` : `no, from ${m.index}`}`;
    case 'ASK':
      return 'ASK';
    case 'TOP':
    case 'FILL':
      return `${m.kind} ${m.slot}`;
    case 'PIECE':
    case 'PIECED':
      return showPieces(m);
  }
}

/** Formats consecutive slots, for example `3 set k "a", 4 nothing`. */
function showSlots(behind: number, entries: readonly LogEntry[]): string {
  return entries.map((entry, i) => `${behind + 1 + i} ${showEntry(entry)}`).join(', ') || 'nothing';
}

/** The maximum number of entries in one message. */
const MOST = 1_000_000;

const ENTRIES: Form<readonly LogEntry[]> = list(ENTRY, MOST);

function acceptAs(kind: Accept['kind']): Form<Accept> {
  return {
    write(w, m) {
      w.uint(m.ballot);
      PLACE.write(w, m.before);
      ENTRIES.write(w, m.entries);
      w.uint(m.commit);
      w.uint(m.round);
    },
    read: (r) => ({
      kind,
      ballot: r.uint(),
      before: PLACE.read(r),
      entries: ENTRIES.read(r),
      commit: r.uint(),
      round: r.uint(),
    }),
  };
}

function acceptedAs(kind: Accepted['kind']): Form<Accepted> {
  return {
    write(w, m) {
      w.uint(m.ballot);
      writeAnswer(w, m);
    },
    read: (r) => ({ kind, ballot: r.uint(), ok: r.bool(), index: r.uint(), round: r.uint() }),
  };
}

export const paxosMessages = messagesOf<PaxosMessage>({
  PREPARE: { ballot: UINT, behind: UINT },
  PROMISE: { ballot: UINT, behind: UINT, entries: ENTRIES, state: nullable(SNAPSHOT) },
  HIGHER: { ballot: UINT },
  ACCEPT: acceptAs('ACCEPT'),
  BEAT: acceptAs('BEAT'),
  ACCEPTED: acceptedAs('ACCEPTED'),
  HEARD: acceptedAs('HEARD'),
  ASK: { life: UINT, id: UINT },
  TOP: { life: UINT, id: UINT, slot: UINT },
  FILL: { slot: UINT },
  ...PIECE_FORMS,
  ...REQUEST_FORMS,
  ...WISH_FORMS,
});

export const paxosRecords = recordsOf<PaxosRecord>({
  promised: { ballot: UINT },
  ...RECORD_FORMS,
});
