/** The membership state of one node, which acts as acceptor, proposer, leaseholder and failure detector. */
import type { MembershipTiming } from './timing.ts';
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import type { Random } from '../../../base/random.ts';
import type { Config, Effects } from '../machine.ts';
import { type View, type ViewPort, includesRef } from '../membership.ts';
import type { Acceptor } from '../paxos/acceptor.ts';
import type { Ballot } from '../paxos/ballot.ts';
import type { Proposal } from '../paxos/proposer.ts';
import type { AcceptorRecord } from './codec.ts';
import type { Detector } from './detector.ts';
import type { Grants, Lease } from './lease.ts';
import type { MembershipMessage, SweepPhase } from './messages.ts';

/** A view proposal that an acceptor delays because it revokes an unexpired lease. */
export interface HeldProposal {
  readonly from: NodeId;
  readonly ballot: Ballot;
  readonly view: View;
}

/** Whether this node intends to be in the view, to stay out of it until it receives a JOIN command, or to exit. */
export type Intent = 'member' | 'left' | 'stopping';

/** An admin command for the membership service. */
export type MembershipCommand =
  | { readonly f: 'leave' | 'join' | 'stop' | 'mend' | 'disk-is-healthy' }
  | { readonly f: 'cancel'; readonly id: number };

/** An admin command that has not taken effect yet. */
export interface PendingCommand {
  readonly id: number;
  readonly f: 'leave' | 'join' | 'stop';
  /** The time at which the command times out. */
  readonly untilUs: number;
}

/** The progress of a sweep in the current epoch. */
export interface Sweep {
  /** The time from which deleted keys age. It lies in the future after a sweep has held back updates. */
  readonly sinceUs: number;
  /** The phase of each node that has joined, including this one. */
  readonly phases: Map<NodeId, SweepPhase>;
  /** The time at which the nodes that block the sweep are logged. */
  reportUs: number | null;
  /** The time since which some member is known to hold back updates. */
  heldSinceUs: number | null;
}

export interface MembershipState {
  readonly config: Config<MembershipTiming>;
  readonly self: NodeRef;
  /** The initial members, as persisted at the first boot. They are the acceptors for the lifetime of the cluster. */
  readonly acceptors: readonly NodeId[];
  readonly quorum: number;
  readonly random: Random | undefined;
  /** The latest view known to be chosen. Its epoch is 0 before the first view. */
  chosen: View;
  /** The acceptor state, or null if this node is not an acceptor or has lost its disk. */
  acceptor: Acceptor<View> | null;
  readonly grants: Grants;
  waiting: HeldProposal | null;
  proposal: Proposal<View> | null;
  /** For each acceptor that is delaying this node's proposal (HOLD), the time at which retransmission to it resumes. */
  readonly held: Map<NodeId, number>;
  /** The highest Paxos round seen or used for the next view. */
  round: number;
  /**
   * The number of this node's proposals for the next view that were preempted or abandoned, which determines its
   * backoff.
   */
  defeats: number;
  /** The end of the backoff, before which no new proposal starts. */
  quietUntilUs: number;
  /** The time of the last heartbeat. A late heartbeat indicates that this node was paused. */
  beatUs: number;
  /**
   * The log position of the latest record, which dependent messages wait for, or 0 if nothing was appended since boot.
   */
  recordLsn: number;
  /** The time since which this node has wanted a different view. */
  wantSinceUs: number | null;
  readonly lease: Lease;
  readonly detector: Detector;
  intent: Intent;
  /** Whether the node had a lease when it last checked. It is used only for logging. */
  serves: boolean;
  orders: readonly PendingCommand[];
  /** Whether this node is a shadow replica that has finished copying the data. */
  caughtUp: boolean;
  /** The highest epoch for which this node has requested the view, after seeing that epoch in a data path message. */
  askedFor: number;
  /** Whether every full member is known to have restarted, so that the data is lost. */
  lost: boolean;
  /** The messages that this node sent to itself, each waiting for its log position to become durable. */
  mail: { readonly lsn: number; readonly message: MembershipMessage }[];
  durableLsn: number;
  /** Undefined if the data path does not sweep. */
  sweep: Sweep | undefined;
  /** The time at which the last successful probe of the disk expires. */
  diskHealthyUntilUs: number;
  /** The number of consecutive heartbeats at which an eviction was withheld. */
  withheldBeats: number;
  /** The number of consecutive heartbeats at which the view's record of the evicted replicas was outdated. */
  outdatedBeats: number;
  /** The number of consecutive heartbeats at which this node has known why it cannot serve. */
  outageBeats: number;
  /** The incarnations whose views conflict with this node's (P-14). */
  readonly conflicts: Map<NodeId, number>;
  readonly counters: { withheldEvictions: number; failedSweeps: number };
}

/** The context shared by the handlers of one step. */
export interface MembershipStep {
  readonly s: MembershipState;
  readonly nowUs: number;
  readonly out: Effects<MembershipMessage, AcceptorRecord>;
  readonly port: ViewPort;
}

/** Reports whether the named bug is injected. */
export function hasBug(s: MembershipState, name: string): boolean {
  return s.config.bugs.has(name);
}

/** P-13: returns the acceptor, unless this node is none, has lost its disk, or knows that its log is damaged. */
export function findVoter({ s, port }: MembershipStep): Acceptor<View> | null {
  return port.log?.status.condition === 'damaged' ? null : s.acceptor;
}

/** Reports whether this node is a full member that has not reconciled its log yet (P-12). */
export function isRecovering({ s, port }: MembershipStep): boolean {
  return (port.log?.offers.length ?? 0) > 0 && includesRef(s.chosen.full, s.self);
}
