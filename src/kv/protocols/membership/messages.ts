/**
 * Messages of the reliable membership (paper §3.1, §8). All may be lost, repeated and
 * reordered. The sender is the identity of the link, not a field.
 */
import { nodeName } from '../../../base/node-name.ts';
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import { type View, printView } from '../membership.ts';
import type { Accepted } from '../paxos/acceptor.ts';
import { type Ballot, printBallot } from '../paxos/ballot.ts';

/** "I am alive, and I ask for a lease" (L-1). */
export interface Heartbeat {
  readonly kind: 'HB';
  /** Names this round of requests; the holder remembers when it sent it. */
  readonly seq: number;
  /** Epoch of the latest view the sender knows; 0: none. */
  readonly epoch: number;
  /** Ids that the sender hears, itself included. */
  readonly hears: readonly NodeId[];
  /** The sender is in no view and wants to be. */
  readonly join: boolean;
  /** The sender is a shadow that has copied everything. */
  readonly caughtUp: boolean;
  /** The sender wants to be left out of the next view. */
  readonly leaving: boolean;
}

/** Answer of an acceptor: a lease of `leaseUs` counted from the request, or none (L-2). */
export interface HeartbeatAck {
  readonly kind: 'HB_ACK';
  /** A late grant to an earlier incarnation must not match. */
  readonly to: NodeRef;
  readonly seq: number;
  readonly grant: boolean;
  readonly leaseUs: number;
}

/** A round of Paxos about the view of this epoch. */
interface OfBallot {
  readonly slot: number;
  readonly ballot: Ballot;
}

export interface Prepare extends OfBallot {
  readonly kind: 'PREPARE';
}

export interface PromiseMessage extends OfBallot {
  readonly kind: 'PROMISE';
  readonly accepted: Accepted<View> | null;
}

export interface Accept extends OfBallot {
  readonly kind: 'ACCEPT';
  readonly view: View;
}

export interface AcceptedMessage extends OfBallot {
  readonly kind: 'ACCEPTED';
}

/** "A lease that this view takes away has not run out yet; I will answer when it has". */
export interface Hold extends OfBallot {
  readonly kind: 'HOLD';
  readonly leftUs: number;
}

export interface Nack extends OfBallot {
  readonly kind: 'NACK';
  readonly why: 'ballot' | 'behind' | 'invalid';
  readonly promised: Ballot;
}

/** A view that was chosen. */
export interface Decide {
  readonly kind: 'DECIDE';
  readonly view: View;
}

/** "Is there a newer view than this epoch's?" */
export interface ViewRequest {
  readonly kind: 'VIEW_REQ';
  readonly epoch: number;
}

/** "I stopped serving and never will again under this identity" (L-7). */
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

/** One line for transcripts, traces and logs. */
export function showMembershipMessage(m: MembershipMessage): string {
  switch (m.kind) {
    case 'HB': {
      const flags = [m.join && 'join', m.caughtUp && 'caught-up', m.leaving && 'leaving'].filter(
        Boolean,
      );
      const words = ['hears', ...m.hears.map(nodeName), ...flags];
      return `HB ${m.seq} epoch ${m.epoch} ${words.join(' ')}`;
    }
    case 'HB_ACK':
      return `HB_ACK ${m.seq} ${m.grant ? `grant ${m.leaseUs} µs` : 'no grant'}`;
    case 'PREPARE':
    case 'ACCEPTED':
      return `${m.kind} ${m.slot} ${printBallot(m.ballot)}`;
    case 'PROMISE': {
      const found =
        m.accepted === null
          ? ''
          : ` accepted ${printBallot(m.accepted.ballot)} ${printView(m.accepted.value)}`;
      return `PROMISE ${m.slot} ${printBallot(m.ballot)}${found}`;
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
      return `VIEW_REQ ${m.epoch}`;
    case 'RELINQUISH':
      return 'RELINQUISH';
  }
}
