/** What a node of Multi-Paxos knows, which is replica, acceptor, and at times the leader. */
import type { NodeId } from '../../../base/operation.ts';
import { type Random, random } from '../../../base/random.ts';
import type { Config, Effects } from '../machine.ts';
import type { LogEntry } from '../rsm/log.ts';
import type { Members } from '../rsm/members.ts';
import type { Peer } from '../rsm/replication.ts';
import { type Life, type LogState, newLogState } from '../rsm/state.ts';
import type { PaxosMessage, PaxosRecord } from './messages.ts';
import type { PaxosTiming } from './timing.ts';

/** Slots are the places of the log; the term of an entry is the ballot in which it was accepted. */
export interface PaxosState extends LogState {
  readonly config: Config<PaxosTiming>;
  out: Effects<PaxosMessage, PaxosRecord>;
  readonly chance: Random | null;

  /** Nothing below this ballot is promised to or accepted any more, and the position of the record that says so. */
  promised: number;
  promiseLsn: number;
  /** The highest ballot that it heard of. */
  seen: number;

  role: 'acceptor' | 'candidate' | 'leader';
  leader: NodeId | null;

  /** Members of the slots that the latest change does not count for yet. */
  before: Members;
  /** The last slot that it has accepted a change of members in. */
  changing: number;

  /** Candidate and leader: who promised its ballot, and by slot what they had accepted in the highest one. */
  promisedBy: NodeId[];
  found: Map<number, LogEntry>;
  /** The last slot that others may have filled before it. */
  begin: number;

  /** Leader: up to here it has proposed; up to here something has to be proposed; and what waits for a slot. */
  proposed: number;
  fillTo: number;
  waiting: LogEntry[];
  peers: Map<NodeId, Peer>;

  /** Reads from a majority: the highest slot that each node has accepted. */
  tops: Map<NodeId, number>;
}

export function newState(life: Life<PaxosState>): PaxosState {
  const { seed, self } = life.config;
  const state = newLogState<PaxosState>(life);
  return {
    ...state,
    chance: seed === undefined ? null : random(`${seed}/${self}`),
    promised: 0,
    promiseLsn: 0,
    seen: 0,
    role: 'acceptor',
    before: state.members,
    changing: 0,
    ...NO_LEADERSHIP(),
    begin: 0,
    tops: new Map(),
  };
}

/** What only candidates and leaders have. */
export function NO_LEADERSHIP() {
  return {
    promisedBy: [],
    found: new Map(),
    proposed: 0,
    fillTo: 0,
    waiting: [],
    peers: new Map(),
    rounds: [],
    confirmations: [],
  };
}
