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
   * In `asks`, it has asked to follow. In `known`, it has reported its history. In `ready`, it has the leader's history
   * and epoch.
   */
  phase: 'asks' | 'known' | 'ready';
  /** Whether it promised this epoch to this leader rather than another. */
  counts: boolean;
}

export interface ZabState extends MemberLog, LogState {
  readonly config: Config<ZabTiming>;
  out: Effects<ZabMessage, ZabRecord>;

  /** The accepted epoch, the leader to which it was promised, and the log position of its record. */
  promised: number;
  promisedTo: { readonly id: NodeId; readonly life: number } | null;
  promiseLsn: number;
  /** The current epoch, to which the history belongs, and the log position of its record. */
  epoch: number;
  epochLsn: number;

  role: 'looking' | 'following' | 'leading';
  /** The established leader, which accepts requests. */
  leader: NodeId | null;

  /** While looking: the election round, which expires votes for dead nodes, this node's vote, and each node's vote. */
  search: number;
  vote: Vote;
  votes: Map<NodeId, NodeId>;
  /** The number of consecutive heartbeats for which a majority has agreed. */
  agreedFor: number;

  /** While following: the prospective or established leader, and the session number. */
  chief: NodeId | null;
  follows: number;
  heardUs: number;

  /** While leading: the start time, and the new epoch (null until it is chosen). */
  sinceUs: number;
  era: number | null;
  /** Whether a majority has promised the epoch to this leader. */
  chosen: boolean;
  /** The end of the initial history, which a majority must have before requests are served. */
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
    chief: null,
    follows: 0,
    heardUs: 0,
    sinceUs: 0,
    era: null,
    chosen: false,
    begin: 0,
    settled: -1,
  };
}
