/** The state of a Multi-Paxos node, which is a replica, an acceptor and sometimes the leader. */
import type { NodeId } from '../../../base/operation.ts';
import { type Random, random } from '../../../base/random.ts';
import type { Config, Effects } from '../machine.ts';
import type { LogEntry } from '../rsm/log.ts';
import type { Members } from '../rsm/members.ts';
import type { Peer } from '../rsm/replication.ts';
import { type BootContext, type LogState, newLogState } from '../rsm/state.ts';
import type { PaxosMessage, PaxosRecord } from './messages.ts';
import type { PaxosTiming } from './timing.ts';

/**
 * The state of a Multi-Paxos node. Slots are stored as log indexes, and an entry's term is the ballot in which it was
 * accepted.
 */
export interface PaxosState extends LogState {
  readonly config: Config<PaxosTiming>;
  out: Effects<PaxosMessage, PaxosRecord>;
  readonly random: Random | null;

  /** The highest ballot that this node has promised. */
  promised: number;
  promiseLsn: number;
  /** The highest ballot seen in any message. */
  seen: number;

  role: 'acceptor' | 'candidate' | 'leader';
  leader: NodeId | null;
  /** The time of the last message from the leader. */
  heardUs: number;
  /** The nodes that have responded to this node's pre-vote, or null if none is in progress. */
  preVotes: NodeId[] | null;

  /** The previous configuration, which governs slots until the latest change takes effect. */
  before: Members;
  /** The last slot in which this node accepted a configuration change. */
  changing: number;

  /** The nodes that have promised this node's ballot, while it is a candidate or the leader. */
  promisedBy: NodeId[];
  found: Map<number, LogEntry>;
  /** The last slot that earlier leaders may have filled. */
  begin: number;

  /** The last slot that each partial promise has reported. */
  reportedTo: Map<NodeId, number>;
  /** The last slot that this node has proposed as the leader. */
  proposed: number;
  /** The last slot that the leader must fill, with a no-op if no request is waiting. */
  fillThrough: number;
  waiting: LogEntry[];
  peers: Map<NodeId, Peer>;

  /** The highest accepted slot of each node that has responded to the current quorum read. */
  highestAccepted: Map<NodeId, number>;
}

export function newState(incarnation: BootContext<PaxosState>): PaxosState {
  const { seed, self } = incarnation.config;
  const state = newLogState<PaxosState>(incarnation);
  return {
    ...state,
    random: seed === undefined ? null : random(`${seed}/${self}`),
    promised: 0,
    promiseLsn: 0,
    seen: 0,
    role: 'acceptor',
    heardUs: 0,
    preVotes: null,
    before: state.members,
    changing: 0,
    ...emptyLeaderState(),
    begin: 0,
    highestAccepted: new Map(),
  };
}

/** Returns the initial values of the fields that only candidates and leaders use. */
export function emptyLeaderState() {
  return {
    promisedBy: [],
    found: new Map(),
    reportedTo: new Map(),
    proposed: 0,
    fillThrough: 0,
    waiting: [],
    peers: new Map(),
    rounds: [],
    confirmations: [],
  };
}
