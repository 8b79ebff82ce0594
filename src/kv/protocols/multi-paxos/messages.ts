/** The messages and log records of Multi-Paxos, with their text and binary formats. */
import { type Codec, UINT, list, nullable } from '../../codec/codecs.ts';
import { messageCodec, recordCodec } from '../message-codec.ts';
import {
  type ClientMessage,
  REQUEST_CODECS,
  CHANGE_CODECS,
  isClientMessage,
  formatClientMessage,
} from '../rsm/client-messages.ts';
import { type LogRecord, ENTRY, RECORD_CODECS, formatEntry } from '../rsm/entry-codec.ts';
import type { LogEntry } from '../rsm/log.ts';
import { type AppendResult, type Batch, writeAppendResult } from '../rsm/replication.ts';
import {
  type SnapshotChunk,
  type SnapshotChunkAck,
  type Snapshot,
  CHUNK_CODECS,
  POSITION,
  SNAPSHOT,
  formatChunkMessage,
} from '../rsm/snapshots.ts';
import { PRE_VOTE, printBallot } from './ballot.ts';

interface BallotHeader {
  readonly ballot: number;
}
/** The phase 1a message, which requests a promise and the values accepted after slot `behind`. */
export type Prepare = BallotHeader & { readonly kind: 'PREPARE'; readonly behind: number };
/**
 * The phase 1b message. If some of the requested slots were compacted, `state` holds the snapshot that replaces them.
 * With the kind `PROMISE_PART`, the sender has more entries, which the candidate must request.
 */
export type Promise = BallotHeader & {
  readonly kind: 'PROMISE' | 'PROMISE_PART';
  readonly behind: number;
  readonly entries: readonly LogEntry[];
  readonly state: Snapshot | null;
};
/** Rejects a ballot and reports the higher one that the sender has promised. */
export type Preempted = BallotHeader & { readonly kind: 'HIGHER' };
/** The phase 2a message. With the kind `BEAT`, it is a heartbeat and carries no entries. */
export type Accept = BallotHeader &
  Batch & {
    readonly kind: 'ACCEPT' | 'BEAT';
    readonly commit: number;
    readonly round: number;
  };
/** The phase 2b message. If `ok` is set, every slot up to `index` is accepted in this ballot or already chosen. */
export type Accepted = BallotHeader & AppendResult & { readonly kind: 'ACCEPTED' | 'HEARD' };
/** Requests the highest accepted slot for a quorum read. `life` is the sender's incarnation. */
export interface HighestSlotRequest {
  readonly kind: 'ASK';
  readonly life: number;
  readonly id: number;
}
export interface HighestSlotResponse {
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
  | Preempted
  | Accept
  | Accepted
  | HighestSlotRequest
  | HighestSlotResponse
  | Fill
  | SnapshotChunk
  | SnapshotChunkAck
  | ClientMessage;

/**
 * A record in the Multi-Paxos log. An entry record replaces the earlier value of its slot and leaves later slots
 * unchanged.
 */
export type PaxosRecord = { readonly kind: 'promised'; readonly ballot: number } | LogRecord;

export function formatPaxosMessage(m: PaxosMessage): string {
  if (isClientMessage(m)) return formatClientMessage(m);
  switch (m.kind) {
    case 'PREPARE':
      if (m.ballot === PRE_VOTE) return 'PREPARE pre-vote';
      return `PREPARE ${printBallot(m.ballot)} after ${m.behind}`;
    case 'PROMISE':
    case 'PROMISE_PART':
      return `${m.kind} ${printBallot(m.ballot)} with ${formatSlots(m.behind, m.entries)}${m.state === null ? '' : ' and a snapshot'}`;
    case 'HIGHER':
      return `HIGHER ${printBallot(m.ballot)}`;
    case 'ACCEPT':
      return `ACCEPT ${printBallot(m.ballot)} ${formatSlots(m.before.index, m.entries)}; chosen to ${m.commit}`;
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
      return formatChunkMessage(m);
  }
}

/** Formats consecutive slots, for example `3 set k "a", 4 nothing`. */
function formatSlots(afterSlot: number, entries: readonly LogEntry[]): string {
  return (
    entries.map((entry, i) => `${afterSlot + 1 + i} ${formatEntry(entry)}`).join(', ') || 'nothing'
  );
}

/** The maximum number of entries in one message. */
const MAX_ENTRIES = 1_000_000;

const ENTRIES: Codec<readonly LogEntry[]> = list(ENTRY, MAX_ENTRIES);

function acceptCodec(kind: Accept['kind']): Codec<Accept> {
  return {
    write(w, m) {
      w.uint(m.ballot);
      POSITION.write(w, m.before);
      ENTRIES.write(w, m.entries);
      w.uint(m.commit);
      w.uint(m.round);
    },
    read: (r) => ({
      kind,
      ballot: r.uint(),
      before: POSITION.read(r),
      entries: ENTRIES.read(r),
      commit: r.uint(),
      round: r.uint(),
    }),
  };
}

function acceptedCodec(kind: Accepted['kind']): Codec<Accepted> {
  return {
    write(w, m) {
      w.uint(m.ballot);
      writeAppendResult(w, m);
    },
    read: (r) => ({ kind, ballot: r.uint(), ok: r.bool(), index: r.uint(), round: r.uint() }),
  };
}

const PROMISE_FIELDS = { ballot: UINT, behind: UINT, entries: ENTRIES, state: nullable(SNAPSHOT) };

export const paxosMessages = messageCodec<PaxosMessage>({
  PREPARE: { ballot: UINT, behind: UINT },
  PROMISE: PROMISE_FIELDS,
  HIGHER: { ballot: UINT },
  ACCEPT: acceptCodec('ACCEPT'),
  BEAT: acceptCodec('BEAT'),
  ACCEPTED: acceptedCodec('ACCEPTED'),
  HEARD: acceptedCodec('HEARD'),
  ASK: { life: UINT, id: UINT },
  TOP: { life: UINT, id: UINT, slot: UINT },
  FILL: { slot: UINT },
  ...CHUNK_CODECS,
  ...REQUEST_CODECS,
  ...CHANGE_CODECS,
  PROMISE_PART: PROMISE_FIELDS,
});

export const paxosRecords = recordCodec<PaxosRecord>({
  promised: { ballot: UINT },
  ...RECORD_CODECS,
});
