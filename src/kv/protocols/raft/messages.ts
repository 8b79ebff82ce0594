/** The messages and log records of Raft, with their text and binary formats. */
import { readMaybe, writeMaybe } from '../../codec/compound.ts';
import { BOOL, type Form, UINT, list } from '../../codec/forms.ts';
import type { NodeId } from '../../../base/operation.ts';
import { messagesOf, recordsOf } from '../message-codec.ts';
import {
  type ClientMessage,
  REQUEST_FORMS,
  WISH_FORMS,
  isClientMessage,
  showClientMessage,
} from '../rsm/client-messages.ts';
import { type LogRecord, RECORD_FORMS, showEntries } from '../rsm/entry-codec.ts';
import type { LogEntry, Place } from '../rsm/log.ts';
import { MEMBERS } from '../rsm/members.ts';
import { type Answer, type Batch, writeAnswer } from '../rsm/replication.ts';
import {
  type Piece,
  type Pieced,
  PIECE_FORMS,
  PLACE,
  showPieces,
  showPlace,
} from '../rsm/snapshots.ts';
import { WRITE } from '../rsm/store.ts';

interface OfTerm {
  readonly term: number;
}

/** RequestVote. `pre` marks a pre-vote, and `handed` marks an election caused by a leadership transfer. */
export type Vote = OfTerm & {
  readonly kind: 'VOTE';
  readonly last: Place;
  readonly pre: boolean;
  readonly handed: boolean;
};
export type Voted = OfTerm & {
  readonly kind: 'VOTED';
  readonly yes: boolean;
  readonly pre: boolean;
};
/** AppendEntries. A `BEAT` is a heartbeat and carries no entries. */
export type Append = OfTerm &
  Batch & {
    readonly kind: 'APPEND' | 'BEAT';
    readonly commit: number;
    readonly round: number;
  };
export type Appended = OfTerm & Answer & { readonly kind: 'APPENDED' | 'HEARD' };
/** TimeoutNow, which tells the receiver to start an election immediately. */
export type Now = OfTerm & { readonly kind: 'NOW' };

export type RaftMessage = Vote | Voted | Append | Appended | Piece | Pieced | ClientMessage | Now;

export type RaftRecord =
  | { readonly kind: 'vote'; readonly term: number; readonly vote: NodeId | null }
  /** An entry record truncates a conflicting entry at its index and all later entries. */
  | LogRecord;

/** The display name of the no-op entry that begins a term. */
export const EMPTY = 'begin';

export function showRaftMessage(m: RaftMessage): string {
  if (isClientMessage(m)) return showClientMessage(m);
  switch (m.kind) {
    case 'VOTE':
      return `VOTE ${m.pre ? 'pre ' : ''}term ${m.term} last ${showPlace(m.last)}`;
    case 'VOTED':
      return `VOTED ${m.pre ? 'pre ' : ''}term ${m.term} ${m.yes ? 'yes' : 'no'}`;
    case 'APPEND':
      return `APPEND term ${m.term} ${showEntries(m.before, m.entries, EMPTY)} commit ${m.commit}`;
    case 'BEAT':
      return `BEAT term ${m.term} after ${showPlace(m.before)} commit ${m.commit}`;
    case 'APPENDED':
    case 'HEARD':
      return `${m.kind} term ${m.term} ${m.ok ? `up to ${m.index}` : `no, from ${m.index}`}`;
    case 'PIECE':
    case 'PIECED':
      return showPieces(m);
    case 'NOW':
      return `NOW term ${m.term}`;
  }
}

/** The maximum number of entries in one message. */
const MOST = 100_000;

const ENTRY: Form<LogEntry> = {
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

const ENTRIES: Form<readonly LogEntry[]> = list(ENTRY, MOST);

function appendAs(kind: Append['kind']): Form<Append> {
  return {
    write(w, m) {
      w.uint(m.term);
      PLACE.write(w, m.before);
      w.uint(m.commit);
      w.uint(m.round);
      ENTRIES.write(w, m.entries);
    },
    read(r) {
      const [term, before, commit, round] = [r.uint(), PLACE.read(r), r.uint(), r.uint()];
      return { kind, term, before, commit, round, entries: ENTRIES.read(r) };
    },
  };
}

function appendedAs(kind: Appended['kind']): Form<Appended> {
  return {
    write(w, m) {
      w.uint(m.term);
      writeAnswer(w, m);
    },
    read: (r) => ({ kind, term: r.uint(), ok: r.bool(), index: r.uint(), round: r.uint() }),
  };
}

export const raftMessages = messagesOf<RaftMessage>({
  VOTE: { term: UINT, last: PLACE, pre: BOOL, handed: BOOL },
  VOTED: { term: UINT, yes: BOOL, pre: BOOL },
  APPEND: appendAs('APPEND'),
  BEAT: appendAs('BEAT'),
  APPENDED: appendedAs('APPENDED'),
  HEARD: appendedAs('HEARD'),
  ...PIECE_FORMS,
  ...REQUEST_FORMS,
  NOW: { term: UINT },
  ...WISH_FORMS,
});

/** Encodes a vote as the node id + 1, or as 0 for no vote. */
const CHOICE: Form<NodeId | null> = {
  write: (w, id) => w.uint(id === null ? 0 : id + 1),
  read(r) {
    const id = r.uint();
    return id === 0 ? null : id - 1;
  },
};

export const raftRecords = recordsOf<RaftRecord>({
  vote: { term: UINT, vote: CHOICE },
  entry: { index: UINT, entry: ENTRY },
  base: RECORD_FORMS.base,
});
