/** The messages and log records of Raft, with their text and binary formats. */
import { readMaybe, writeMaybe } from '../../codec/compound.ts';
import { BOOL, type Codec, UINT, list } from '../../codec/codecs.ts';
import type { NodeId } from '../../../base/operation.ts';
import { messageCodec, recordCodec } from '../message-codec.ts';
import {
  type ClientMessage,
  REQUEST_CODECS,
  CHANGE_CODECS,
  isClientMessage,
  formatClientMessage,
} from '../rsm/client-messages.ts';
import { type LogRecord, RECORD_CODECS, formatEntries } from '../rsm/entry-codec.ts';
import type { LogEntry, LogPosition } from '../rsm/log.ts';
import { MEMBERS } from '../rsm/members.ts';
import { type AppendResult, type Batch, writeAppendResult } from '../rsm/replication.ts';
import {
  type SnapshotChunk,
  type SnapshotChunkAck,
  CHUNK_CODECS,
  POSITION,
  formatChunkMessage,
  formatPosition,
} from '../rsm/snapshots.ts';
import { WRITE } from '../rsm/store.ts';

interface TermHeader {
  readonly term: number;
}

/**
 * Raft's RequestVote message. `pre` marks a pre-vote, and `handed` marks an election caused by a leadership transfer.
 */
export type RequestVote = TermHeader & {
  readonly kind: 'VOTE';
  readonly last: LogPosition;
  readonly pre: boolean;
  readonly handed: boolean;
};
export type RequestVoteResponse = TermHeader & {
  readonly kind: 'VOTED';
  readonly yes: boolean;
  readonly pre: boolean;
};
/** Raft's AppendEntries message. With the kind `BEAT`, it is a heartbeat and carries no entries. */
export type AppendEntries = TermHeader &
  Batch & {
    readonly kind: 'APPEND' | 'BEAT';
    readonly commit: number;
    readonly round: number;
  };
export type AppendEntriesResponse = TermHeader &
  AppendResult & { readonly kind: 'APPENDED' | 'HEARD' };
/** Raft's TimeoutNow message, which makes the receiver start an election immediately. */
export type TimeoutNow = TermHeader & { readonly kind: 'NOW' };

export type RaftMessage =
  | RequestVote
  | RequestVoteResponse
  | AppendEntries
  | AppendEntriesResponse
  | SnapshotChunk
  | SnapshotChunkAck
  | ClientMessage
  | TimeoutNow;

export type RaftRecord =
  | { readonly kind: 'vote'; readonly term: number; readonly vote: NodeId | null }
  /** An entry record truncates a conflicting entry at its index and all later entries. */
  | LogRecord;

/** The display name of the no-op entry that begins a term. */
export const NOOP_LABEL = 'begin';

export function formatRaftMessage(m: RaftMessage): string {
  if (isClientMessage(m)) return formatClientMessage(m);
  switch (m.kind) {
    case 'VOTE':
      return `VOTE ${m.pre ? 'pre ' : ''}term ${m.term} last ${formatPosition(m.last)}`;
    case 'VOTED':
      return `VOTED ${m.pre ? 'pre ' : ''}term ${m.term} ${m.yes ? 'yes' : 'no'}`;
    case 'APPEND':
      return `APPEND term ${m.term} ${formatEntries(m.before, m.entries, NOOP_LABEL)} commit ${m.commit}`;
    case 'BEAT':
      return `BEAT term ${m.term} after ${formatPosition(m.before)} commit ${m.commit}`;
    case 'APPENDED':
    case 'HEARD':
      return `${m.kind} term ${m.term} ${m.ok ? `up to ${m.index}` : `no, from ${m.index}`}`;
    case 'PIECE':
    case 'PIECED':
      return formatChunkMessage(m);
    case 'NOW':
      return `NOW term ${m.term}`;
  }
}

/** The maximum number of entries in one message. */
const MAX_ENTRIES = 100_000;

const ENTRY: Codec<LogEntry> = {
  write(w, { term, write, members }) {
    w.uint(term);
    writeMaybe(w, write, WRITE.write);
    writeMaybe(w, members, MEMBERS.write);
  },
  read(r) {
    const term = r.uint();
    const write = readMaybe(r, WRITE.read);
    const members = readMaybe(r, MEMBERS.read);
    return { term, ...(write && { write }), ...(members && { members }) };
  },
};

const ENTRIES: Codec<readonly LogEntry[]> = list(ENTRY, MAX_ENTRIES);

function appendEntriesCodec(kind: AppendEntries['kind']): Codec<AppendEntries> {
  return {
    write(w, m) {
      w.uint(m.term);
      POSITION.write(w, m.before);
      w.uint(m.commit);
      w.uint(m.round);
      ENTRIES.write(w, m.entries);
    },
    read(r) {
      const term = r.uint();
      const before = POSITION.read(r);
      const commit = r.uint();
      const round = r.uint();
      return { kind, term, before, commit, round, entries: ENTRIES.read(r) };
    },
  };
}

function appendResponseCodec(kind: AppendEntriesResponse['kind']): Codec<AppendEntriesResponse> {
  return {
    write(w, m) {
      w.uint(m.term);
      writeAppendResult(w, m);
    },
    read: (r) => ({ kind, term: r.uint(), ok: r.bool(), index: r.uint(), round: r.uint() }),
  };
}

export const raftMessages = messageCodec<RaftMessage>({
  VOTE: { term: UINT, last: POSITION, pre: BOOL, handed: BOOL },
  VOTED: { term: UINT, yes: BOOL, pre: BOOL },
  APPEND: appendEntriesCodec('APPEND'),
  BEAT: appendEntriesCodec('BEAT'),
  APPENDED: appendResponseCodec('APPENDED'),
  HEARD: appendResponseCodec('HEARD'),
  ...CHUNK_CODECS,
  ...REQUEST_CODECS,
  NOW: { term: UINT },
  ...CHANGE_CODECS,
});

/** Encodes a vote as the node id + 1, or as 0 for no vote. */
const VOTED_FOR: Codec<NodeId | null> = {
  write: (w, id) => w.uint(id === null ? 0 : id + 1),
  read(r) {
    const id = r.uint();
    return id === 0 ? null : id - 1;
  },
};

export const raftRecords = recordCodec<RaftRecord>({
  vote: { term: UINT, vote: VOTED_FOR },
  entry: { index: UINT, entry: ENTRY },
  base: RECORD_CODECS.base,
});
