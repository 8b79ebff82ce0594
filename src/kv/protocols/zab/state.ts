/** The state of a ZAB node: its history, its leader and its followers. */
import type { NodeId } from '../../../base/operation.ts';
import type { Config, Effects } from '../machine.ts';
import type { MemberLog } from '../rsm/member-log.ts';
import type { Peer } from '../rsm/replication.ts';
import { type BootContext, type LogState, newLogState } from '../rsm/state.ts';
import type { Session, Vote, ZabMessage, ZabRecord } from './messages.ts';
import type { ZabTiming } from './timing.ts';

/** The leader's state for one follower. */
export interface Follower extends Peer {
  readonly session: Session;
  /** The last epoch that the follower promised (its accepted epoch). */
  readonly promised: number;
  /**
   * The follower's progress: it has asked to follow (`asks`), has reported its history (`known`), or has adopted the
   * leader's history and epoch (`ready`).
   */
  phase: 'asks' | 'known' | 'ready';
  /** Whether the follower promised the new epoch to this leader rather than to another one. */
  counts: boolean;
}

export interface ZabState extends MemberLog, LogState {
  readonly config: Config<ZabTiming>;
  out: Effects<ZabMessage, ZabRecord>;

  /** The highest epoch that this node has promised (ZooKeeper's acceptedEpoch). */
  promised: number;
  promisedTo: { readonly id: NodeId; readonly incarnation: number } | null;
  promiseLsn: number;
  /** The epoch to which this node's history belongs (ZooKeeper's currentEpoch). */
  epoch: number;
  epochLsn: number;

  role: 'looking' | 'following' | 'leading';
  /** The established leader, which accepts requests. */
  leader: NodeId | null;

  /**
   * The current election round. Votes from earlier rounds are discarded, because they may be for nodes that have since
   * failed.
   */
  search: number;
  vote: Vote;
  votes: Map<NodeId, NodeId>;
  /** The number of consecutive heartbeat intervals in which a majority has voted for this node's candidate. */
  agreedFor: number;
  /** The leaders that this node failed to reach, each with the time until which it does not support them. */
  unreachable: Map<NodeId, number>;

  /** The prospective or established leader that this node follows, or null if it is not following. */
  prospectiveLeader: NodeId | null;
  follows: number;
  heardUs: number;

  /** The time at which this node became the prospective leader, in µs. */
  sinceUs: number;
  proposedEpoch: number | null;
  /** Whether a majority has promised the epoch to this leader. */
  chosen: boolean;
  /** The last index of the leader's initial history, which a majority must have before requests are served. */
  begin: number;
  peers: Map<NodeId, Follower>;
  /** The index of the last configuration change that this leader has finished processing. */
  settled: number;
}

export function newState(boot: BootContext<ZabState>): ZabState {
  const state = newLogState<ZabState>(boot);
  return {
    ...state,
    baseMembers: state.members,
    promised: 0,
    promisedTo: null,
    promiseLsn: 0,
    epoch: 0,
    epochLsn: 0,
    role: 'looking',
    search: 0,
    vote: { epoch: 0, last: state.base, id: boot.config.self },
    votes: new Map(),
    agreedFor: 0,
    unreachable: new Map(),
    prospectiveLeader: null,
    follows: 0,
    heardUs: 0,
    sinceUs: 0,
    proposedEpoch: null,
    chosen: false,
    begin: 0,
    settled: -1,
  };
}
