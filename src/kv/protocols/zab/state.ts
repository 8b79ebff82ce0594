/** What a node of ZAB knows: its history, whom it follows, and who follows it. */
import type { NodeId } from '../../../base/operation.ts';
import type { Config, Effects } from '../machine.ts';
import type { MemberLog } from '../rsm/member-log.ts';
import type { Peer } from '../rsm/replication.ts';
import { type Life, type LogState, newLogState } from '../rsm/state.ts';
import type { Session, Vote, ZabMessage, ZabRecord } from './messages.ts';
import type { ZabTiming } from './timing.ts';

/** A node that follows this one. */
export interface Follower extends Peer {
  readonly session: Session;
  /** Last epoch that it agreed to follow in. */
  readonly promised: number;
  /** `asks`: it wants to. `known`: so is its history. `ready`: it has that of the leader, and the epoch too. */
  phase: 'asks' | 'known' | 'ready';
  /** It agreed to this epoch for this leader, and for no other. */
  counts: boolean;
}

export interface ZabState extends MemberLog, LogState {
  readonly config: Config<ZabTiming>;
  out: Effects<ZabMessage, ZabRecord>;

  /** Last epoch that it agreed to follow in, to whom, and the position of the record that says so. */
  promised: number;
  promisedTo: { readonly id: NodeId; readonly life: number } | null;
  promiseLsn: number;
  /** The epoch whose history this is, and the position of the record that says so. */
  epoch: number;
  epochLsn: number;

  role: 'looking' | 'following' | 'leading';
  /** Who serves as leader, and takes requests. */
  leader: NodeId | null;

  /** Looking: the search goes by rounds, so that votes for the dead end; by node whom it votes for. */
  search: number;
  vote: Vote;
  votes: Map<NodeId, NodeId>;
  /** Heartbeats since a majority has agreed. */
  agreedFor: number;

  /** Following: whom, and which time that is. */
  chief: NodeId | null;
  follows: number;
  heardUs: number;

  /** Leading: since when, in which epoch (null: not chosen yet), and who follows. */
  sinceUs: number;
  era: number | null;
  /** A majority agreed to the epoch for this leader. */
  chosen: boolean;
  /** End of the history that everybody must have before anything is served. */
  begin: number;
  peers: Map<NodeId, Follower>;
  /** The change of members that it has seen through. */
  settled: number;
}

export function newState(life: Life<ZabState>): ZabState {
  const state = newLogState<ZabState>(life);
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
    vote: { epoch: 0, last: state.base, id: life.config.self },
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
