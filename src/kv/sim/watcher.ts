/** Interfaces to watch the steps of a world. */
import type { Command, NodeId, NodeRef, Outcome, Result } from '../../base/operation.ts';
import type { ProtocolEvent, TimerId } from '../protocols/machine.ts';
import type { MessageName } from './step.ts';

/** A timer that is set. Setting it again makes a new object. */
export interface Armed {
  readonly node: NodeId;
  readonly timer: TimerId;
  /** True time at which it is due, µs. */
  readonly dueUs: number;
  /** The time that the node's clock then shows, µs. */
  readonly localUs: number;
}

/** A message under way. */
export interface Envelope extends MessageName {
  readonly from: NodeRef;
  /** The incarnation of the receiver; a later one does not get it. */
  readonly incarnation: number;
  readonly message: unknown;
  /** Number of copies that a driver has yet to deliver. */
  copies: number;
}

/** What went wrong, and in which step. */
export interface Failure {
  /** `crash`: the machine threw. `answer`: it answered a request twice. `history`, `progress`: judged at the end. */
  readonly kind: 'invariant' | 'crash' | 'answer' | 'history' | 'progress';
  /** Name of the invariant, or what was judged. */
  readonly name: string;
  readonly message: string;
  readonly step: number;
  /** `crash`: what was thrown. */
  readonly thrown?: unknown;
}

/** Gets the effects of each step. Called inside the step: only note them, take no further step. */
export interface Watcher {
  sent(envelope: Envelope): void;
  armed(armed: Armed): void;
  syncing(node: NodeId): void;
  answered(request: number, outcome: Outcome): void;
  event(node: NodeId, event: ProtocolEvent): void;
  /** The answer to an admin command. */
  ordered(id: number, result: Result): void;
}

export const NOBODY: Watcher = {
  sent() {},
  armed() {},
  syncing() {},
  answered() {},
  ordered() {},
  event() {},
};

/** Gets what only traces need. Called inside the step. */
export interface Witness {
  sent(envelope: Envelope): void;
  received(envelope: Envelope): void;
  lost(envelope: Envelope): void;
  asked(node: NodeId, id: number, client: number, command: Command): void;
  replied(node: NodeId, id: number, result: Result): void;
  /** A request ended without a reply. */
  gaveUp(node: NodeId, id: number, outcome: Outcome): void;
  timer(armed: Armed): void;
  event(node: NodeId, event: ProtocolEvent): void;
  crashed(node: NodeId): void;
  booted(node: NodeId, incarnation: number): void;
  /** A step of that node is over. */
  stepped(node: NodeId, state: unknown): void;
  /** What had waited for the disk left after that step. */
  released(node: NodeId, state: unknown): void;
}
