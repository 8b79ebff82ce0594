/** The state of a WPaxos node. An idle key needs only its row in the key table, even at its owner. */
import { Reader, Writer } from '../../../base/bytes.ts';
import { copyBytes } from '../../../base/memory.ts';
import type { Bytes, Command, Key, NodeId, NodeRef, Result } from '../../../base/operation.ts';
import type { Random } from '../../../base/random.ts';
import { UINT, struct } from '../../codec/codecs.ts';
import { KeyMap, type RowLayout } from '../../table/key-map.ts';
import type { Config, Effects } from '../machine.ts';
import { type Ballot, BALLOT, NO_BALLOT, compareBallots } from '../paxos/ballot.ts';
import type { Message, WPaxosRecord } from './messages.ts';
import type { Grid } from './quorums.ts';
import {
  type Position,
  type Snapshot,
  type Submission,
  EMPTY_SNAPSHOT,
  SNAPSHOT,
} from './snapshot.ts';

export type WPaxosTiming = Readonly<Record<'retransmitUs' | 'suspectUs' | 'backoffUs', number>>;

/** The owner's volatile record of the access pattern: `zone` leads all other zones together by `margin` requests. */
export interface Demand {
  readonly zone: number;
  readonly margin: number;
}

export interface Row {
  /** The highest ballot seen. Its node is presumed to own the key. */
  readonly promised: Ballot;
  readonly accepted: Snapshot;
  /** The log position of the row's record, or 0 if the row was recovered at boot. */
  readonly lsn: number;
  readonly demand: Demand;
}

/** A batch of commands in phase 2. */
export interface Proposal extends Position {
  readonly number: number;
  readonly voters: NodeId[];
  readonly responses: readonly Readonly<{ origin: NodeRef; id: number; result: Result }>[];
  /** The node that is asked to steal the key once the batch is committed. */
  readonly successor: NodeId | null;
}

/** The work in progress on a key that this node owns or is stealing. */
export interface Leadership {
  readonly ballot: Ballot;
  /** The nodes that have promised and their highest snapshot, or null once phase 1 is complete. */
  phase1: { readonly voters: NodeId[]; highest: Snapshot } | null;
  /** The commands that wait for phase 1 or for a place in the pipeline. */
  queue: Submission[];
  readonly proposals: Proposal[];
  sentUs: number;
  /** The time at which a command was last submitted. */
  activeUs: number;
}

/** A request from one of this node's clients. */
export interface Request {
  readonly clientId: number;
  readonly command: Command;
  readonly deadlineUs: number;
  /** The ballot of the owner to which the request was last submitted, or null if it never was. */
  submittedTo: Ballot | null;
  /** The times of the first and the latest transmission to that owner. */
  firstSentUs: number;
  sentUs: number;
}

/** The pending requests for one key. */
export interface PendingKey {
  /** The requests by sequence number, in ascending order. */
  readonly requests: Map<number, Request>;
  /** The number of times that this node was preempted since a request last completed. */
  preemptions: number;
  /** The time before which this node does not steal the key. */
  backoffUntilUs: number;
}

export interface WPaxosState {
  readonly config: Config<WPaxosTiming>;
  readonly incarnation: number;
  readonly grid: Grid;
  /** Whether the node has lost its disk, and with it its promises. */
  readonly lost: boolean;
  readonly rows: KeyMap<Row>;
  readonly leading: Map<Key, Leadership>;
  readonly pending: Map<Key, PendingKey>;
  /** The nodes that let a forwarded command time out and have sent nothing since. */
  suspects: NodeId[];
  /** This node's messages to itself, sorted by the log position that must be durable before they are delivered. */
  readonly loopback: { readonly lsn: number; readonly message: Message }[];
  lastRequest: number;
  lastProposal: number;
  durableLsn: number;
  /** The number of records in the log, which is reset by compaction. */
  logLength: number;
  isTicking: boolean;
  readonly counters: Record<'steals' | 'forwards' | 'preemptions', number>;
  readonly random: Random | null;
  /** The time and the effects sink of the current step. They are not saved. */
  nowUs: number;
  out: Effects<Message, WPaxosRecord>;
}

export const NO_DEMAND: Demand = { zone: 0, margin: 0 };
const EMPTY_ROW: Row = { promised: NO_BALLOT, accepted: EMPTY_SNAPSHOT, lsn: 0, demand: NO_DEMAND };

const ROW = struct<Row>({
  promised: BALLOT,
  accepted: SNAPSHOT,
  lsn: UINT,
  demand: struct<Demand>({ zone: UINT, margin: UINT }),
});
const scratch = new Writer();
const LAYOUT: RowLayout<Row> = {
  fieldBytes: 0,
  read: (table, index) => ROW.read(new Reader(table.value(index) as Bytes)),
  write(table, index, row) {
    scratch.reset();
    ROW.write(scratch, row);
    // The table retains large values without copying them.
    table.setValue(index, copyBytes(scratch.view()));
  },
};

export function newRows(entries: Iterable<readonly [Key, Row]>): KeyMap<Row> {
  return new KeyMap(LAYOUT, entries);
}

export function getRow(s: WPaxosState, key: Key): Row {
  return s.rows.get(key) ?? EMPTY_ROW;
}

/** Reports whether this incarnation has completed phase 1 for the highest ballot that it has seen. */
export function isOwner(s: WPaxosState, { promised, accepted }: Row): boolean {
  const isOwnBallot = promised.id === s.config.self && promised.inc === s.incarnation;
  return isOwnBallot && compareBallots(promised, accepted.ballot) === 0;
}

/** Sends a message to any node, including this one, once the log is durable up to `lsn`. */
export function send(s: WPaxosState, to: NodeId, message: Message, lsn = 0): void {
  if (to !== s.config.self) return s.out.send(to, message, lsn);
  const index = s.loopback.findLastIndex((other) => other.lsn <= lsn) + 1;
  s.loopback.splice(index, 0, { lsn, message });
}
