/** What nodes of Multi-Paxos say to each other and write down, in words and in bytes. */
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
/** Accept nothing below this ballot any more, and tell me what you have accepted behind that slot. */
export type Prepare = OfBallot & { readonly kind: 'PREPARE'; readonly behind: number };
/** I will not. `state`: slots behind that one are gone here, and this has taken their place. */
export type Promise = OfBallot & {
  readonly kind: 'PROMISE';
  readonly behind: number;
  readonly entries: readonly LogEntry[];
  readonly state: Snapshot | null;
};
/** That is too low: I promised this one. */
export type Higher = OfBallot & { readonly kind: 'HIGHER' };
/** Accept these. A `BEAT` has none. */
export type Accept = OfBallot &
  Batch & {
    readonly kind: 'ACCEPT' | 'BEAT';
    readonly commit: number;
    readonly round: number;
  };
/** `ok`: everything up to `index` is accepted in this ballot, or chosen. */
export type Accepted = OfBallot & Answer & { readonly kind: 'ACCEPTED' | 'HEARD' };
/** Which is the highest slot that you have accepted? For reads of one life. */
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
/** A read waits for that slot, and nobody works on it. */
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

/** An entry takes the place of whatever was accepted in its slot; what stands behind it stays. */
export type PaxosRecord = { readonly kind: 'promised'; readonly ballot: number } | LogRecord;

export function showPaxosMessage(m: PaxosMessage): string {
  if (isClientMessage(m)) return showClientMessage(m);
  switch (m.kind) {
    case 'PREPARE':
      return `PREPARE ${printBallot(m.ballot)} behind ${m.behind}`;
    case 'PROMISE':
      return `PROMISE ${printBallot(m.ballot)} with ${showSlots(m.behind, m.entries)}${m.state === null ? '' : ' and the state before'}`;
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

/** `3 set k "a", 4 nothing`. */
function showSlots(behind: number, entries: readonly LogEntry[]): string {
  return entries.map((entry, i) => `${behind + 1 + i} ${showEntry(entry)}`).join(', ') || 'nothing';
}

/** Entries of one message. */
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
