/** The state of a Raft node: its log, its role in the current term and its pending requests. */
import type { NodeId } from '../../../base/operation.ts';
import { type Random, random } from '../../../base/random.ts';
import type { Config, Effects } from '../machine.ts';
import type { MemberLog } from '../rsm/member-log.ts';
import type { Peer } from '../rsm/replication.ts';
import { type BootContext, type LogState, newLogState } from '../rsm/state.ts';
import type { RaftMessage, RaftRecord } from './messages.ts';
import type { RaftTiming } from './timing.ts';

export interface RaftState extends MemberLog, LogState {
  readonly config: Config<RaftTiming>;
  out: Effects<RaftMessage, RaftRecord>;
  readonly random: Random | null;
  /** The time in µs before which the node takes no part in elections, because a leader's lease may depend on it. */
  silentUntilUs: number;

  term: number;
  vote: NodeId | null;
  /** The log position of the record that holds the term and the vote. */
  voteLsn: number;
  role: 'follower' | 'candidate' | 'leader';
  /** Whether the candidate is in the pre-vote phase. */
  asking: boolean;
  votes: NodeId[];
  leader: NodeId | null;
  /** The time of the last message from the leader, in µs. */
  heardUs: number;

  /** For a leader, the index of the first entry of its term. */
  begin: number;
  peers: Map<NodeId, Peer>;
  leaseUntilUs: number;
  /** The leadership transfer in progress: its target and its deadline in µs. */
  handing: { readonly to: NodeId; readonly untilUs: number; told: boolean } | null;
  /** The last term in which this node sent TimeoutNow. */
  transferTerm: number;
  /** The index of the last configuration change that this leader has finished processing. */
  settled: number;
}

export function newState(boot: BootContext<RaftState>): RaftState {
  const { config, incarnation, nowUs } = boot;
  const { seed, self, mode, bugs, timing } = config;
  const state = newLogState<RaftState>(boot);
  // A lease depends on the followers that acknowledged the leader, and a restarted node no longer knows whether it did.
  const mayBackLease = mode === 'lease' && incarnation !== 1 && !bugs.has('lease-after-restart');
  return {
    ...state,
    random: seed === undefined ? null : random(`${seed}/${self}`),
    baseMembers: state.members,
    silentUntilUs: mayBackLease ? nowUs + timing.electionUs : 0,
    term: 0,
    vote: null,
    voteLsn: 0,
    role: 'follower',
    asking: false,
    votes: [],
    heardUs: 0,
    begin: 0,
    leaseUntilUs: 0,
    handing: null,
    transferTerm: 0,
    settled: -1,
  };
}
