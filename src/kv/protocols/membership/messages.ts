/**
 * The messages of the reliable membership service (§3.1 and §8 of the paper). Any of them may be lost, duplicated or
 * reordered. The sender is identified by the link rather than by a field.
 */
import { nodeName } from '../../../base/node-name.ts';
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import { type View, printView } from '../membership.ts';
import type { Accepted } from '../paxos/acceptor.ts';
import { type Ballot, printBallot } from '../paxos/ballot.ts';

/** A liveness signal that also requests a lease (L-1). */
export interface Heartbeat {
  readonly kind: 'HB';
  /** The sequence number of this round of requests, by which the leaseholder looks up the send time. */
  readonly seq: number;
  /** The epoch of the latest view that the sender knows, or 0 if it knows none. */
  readonly epoch: number;
  /** The ids from which the sender receives heartbeats, including its own. */
  readonly hears: readonly NodeId[];
  /** Those of them to which the sender's link is too slow or too unreliable. */
  readonly impaired: readonly NodeId[];
  /** Whether the sender is not in a view and wants to join. */
  readonly join: boolean;
  /** Whether the sender is a shadow that has copied all data. */
  readonly caughtUp: boolean;
  /** Whether the sender wants to be removed from the next view. */
  readonly leaving: boolean;
  /**
   * Present if the sender is durable, in which case it is the first node in `hears`. With `offered`, its log belongs to the
   * member that has its id in the view of `epoch` (P-5).
   */
  readonly log?: 'durable' | 'offered' | undefined;
  /** The hash of the view of `epoch` (P-14). The previous release lacks this field and those below. */
  readonly viewHash?: number | undefined;
  /** Whether the sender holds a log that it has not compared with the others yet (P-12). */
  readonly recovering?: boolean;
  /** Whether the sender is about to stop, and asks for its removal, although it remains a replica (V-7). */
  readonly stopping?: boolean;
  /** Whether the sender is an acceptor that has lost its vote. */
  readonly abstains?: boolean;
}

/** The response to a heartbeat. That of an acceptor may grant a lease of `leaseUs`, counted from the request (L-2). */
export interface HeartbeatAck {
  readonly kind: 'HB_ACK';
  /** The grantee, so that a late grant to an earlier incarnation is not mistaken for a current one. */
  readonly to: NodeRef;
  readonly seq: number;
  readonly grant: boolean;
  readonly leaseUs: number;
}

/** The header of a Paxos message about the view whose epoch is `slot`. */
interface BallotHeader {
  readonly slot: number;
  readonly ballot: Ballot;
}

export interface Prepare extends BallotHeader {
  readonly kind: 'PREPARE';
}

export interface PromiseMessage extends BallotHeader {
  readonly kind: 'PROMISE';
  readonly accepted: Accepted<View> | null;
}

export interface Accept extends BallotHeader {
  readonly kind: 'ACCEPT';
  readonly view: View;
}

export interface AcceptedMessage extends BallotHeader {
  readonly kind: 'ACCEPTED';
}

/** An acceptor's notice to the proposer that it will respond once the leases that the view revokes have expired. */
export interface Hold extends BallotHeader {
  readonly kind: 'HOLD';
  readonly leftUs: number;
}

export interface Nack extends BallotHeader {
  readonly kind: 'NACK';
  readonly why: 'ballot' | 'behind' | 'invalid';
  readonly promised: Ballot;
}

/** Announces a chosen view. */
export interface Decide {
  readonly kind: 'DECIDE';
  readonly view: View;
}

/**
 * In turn, a node has `joined` a sweep, is `ready` while its disk is healthy, has `held` back new updates, and has `drained`
 * the others (D-2, D-3). The index is the code in a message.
 */
export const SWEEP_PHASES = ['ready', 'held', 'drained', 'joined'] as const;
export type SweepPhase = (typeof SWEEP_PHASES)[number];

/** A request for the latest view, if it is newer than `epoch`. */
export interface ViewRequest {
  readonly kind: 'VIEW_REQ';
  readonly epoch: number;
  /** The sender's phase, if it waits for the view that ends a sweep. */
  readonly sweep?: SweepPhase;
}

/** Announces that this incarnation has permanently stopped serving (L-7). */
export interface Relinquish {
  readonly kind: 'RELINQUISH';
}

export type MembershipMessage =
  | Heartbeat
  | HeartbeatAck
  | Prepare
  | PromiseMessage
  | Accept
  | AcceptedMessage
  | Hold
  | Nack
  | Decide
  | ViewRequest
  | Relinquish;

/** Formats a message as one line for transcripts, traces and logs. */
export function formatMembershipMessage(m: MembershipMessage): string {
  switch (m.kind) {
    case 'HB': {
      const flags = [
        m.join && 'join',
        m.caughtUp && 'caught-up',
        m.leaving && 'leaving',
        m.stopping === true && 'stopping',
        m.log === 'offered' && 'offers its log',
      ].filter(Boolean);
      const impaired = m.impaired.length === 0 ? [] : ['impaired', ...m.impaired.map(nodeName)];
      const words = ['hears', ...m.hears.map(nodeName), ...impaired, ...flags];
      return `HB ${m.seq} epoch ${m.epoch} ${words.join(' ')}`;
    }
    case 'HB_ACK':
      return `HB_ACK ${m.seq} ${m.grant ? `grant ${m.leaseUs} µs` : 'no grant'}`;
    case 'PREPARE':
    case 'ACCEPTED':
      return `${m.kind} ${m.slot} ${printBallot(m.ballot)}`;
    case 'PROMISE': {
      const acceptedText =
        m.accepted === null
          ? ''
          : ` accepted ${printBallot(m.accepted.ballot)} ${printView(m.accepted.value)}`;
      return `PROMISE ${m.slot} ${printBallot(m.ballot)}${acceptedText}`;
    }
    case 'ACCEPT':
      return `ACCEPT ${printBallot(m.ballot)} ${printView(m.view)}`;
    case 'HOLD':
      return `HOLD ${m.slot} ${printBallot(m.ballot)} ${m.leftUs} µs`;
    case 'NACK':
      return `NACK ${m.slot} ${printBallot(m.ballot)} ${m.why}`;
    case 'DECIDE':
      return `DECIDE ${printView(m.view)}`;
    case 'VIEW_REQ':
      return `VIEW_REQ ${m.epoch}${m.sweep === undefined ? '' : ` sweep ${m.sweep}`}`;
    case 'RELINQUISH':
      return 'RELINQUISH';
  }
}
