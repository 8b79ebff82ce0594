/** What a member of Raft knows: its log, its part in the present term, and whom it owes an answer. */
import type { NodeId } from '../../../base/operation.ts';
import { type Random, random } from '../../../base/random.ts';
import type { Config, Effects } from '../machine.ts';
import type { MemberLog } from '../rsm/member-log.ts';
import type { Peer } from '../rsm/replication.ts';
import { type Life, type LogState, newLogState } from '../rsm/state.ts';
import type { RaftMessage, RaftRecord } from './messages.ts';
import type { RaftTiming } from './timing.ts';

export interface RaftState extends MemberLog, LogState {
  readonly config: Config<RaftTiming>;
  out: Effects<RaftMessage, RaftRecord>;
  readonly chance: Random | null;
  /** Until then it takes no part in elections: it has forgotten whom it heard, µs. */
  readonly silentUntilUs: number;

  term: number;
  vote: NodeId | null;
  /** Position of the record that holds both. */
  voteLsn: number;
  role: 'follower' | 'candidate' | 'leader';
  /** A candidate that only asks whether it would be elected. */
  asking: boolean;
  votes: NodeId[];
  leader: NodeId | null;
  /** When that was last heard, µs. */
  heardUs: number;

  /** As leader: its first entry of the term, what it knows of others, and what it asked them. */
  begin: number;
  peers: Map<NodeId, Peer>;
  leaseUntilUs: number;
  /** Who shall lead instead, and until when that is tried, µs. */
  handing: { readonly to: NodeId; readonly untilUs: number; told: boolean } | null;
  /** The change of members that it has seen through. */
  settled: number;
}

export function newState(life: Life<RaftState>): RaftState {
  const { config, incarnation, nowUs } = life;
  const { seed, self, mode, bugs, timing } = config;
  const state = newLogState<RaftState>(life);
  // A lease rests on those that heard the leader, and this node has forgotten whom it heard.
  const forgot = mode === 'lease' && incarnation !== 1 && !bugs.has('lease-after-restart');
  return {
    ...state,
    chance: seed === undefined ? null : random(`${seed}/${self}`),
    baseMembers: state.members,
    silentUntilUs: forgot ? nowUs + timing.electionUs : 0,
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
    settled: -1,
  };
}
