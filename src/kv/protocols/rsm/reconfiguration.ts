/**
 * Membership changes and leadership transfer. The affected node repeats its request until it has taken effect, and the
 * leader makes one change at a time. It proposes a change only on receiving a repetition, so a node cancels its request by
 * ceasing to repeat it. Only a join that has already added a learner is completed without a repetition.
 */
import { nodeId, nodeName } from '../../../base/node-name.ts';
import type { NodeId, NodeRef, Result } from '../../../base/operation.ts';
import type { Config } from '../machine.ts';
import { CANCELLED, DONE, failure } from '../results.ts';
import type { MachineStatus } from '../status.ts';
import type { ChangeCompleted, ChangeRequest } from './client-messages.ts';
import type { ReplicatedLog } from './log.ts';
import {
  type Members,
  type ChangeRequestId,
  formatMembers,
  sortedUnique,
  nextConfiguration,
  isMajority,
  isMember,
  isVoter,
} from './members.ts';
import { type Peer, isResponsive } from './replication.ts';

/** A request for this node to join, leave or lead, to remove a voter, or to replace the set of voters. */
type ChangeCommand =
  | { readonly f: 'join' | 'leave' | 'lead' }
  | { readonly f: 'remove'; readonly node: NodeId }
  | { readonly f: 'members'; readonly ids: readonly NodeId[] };

export type MemberCommand = ChangeCommand | { readonly f: 'cancel'; readonly id: number };

/** This node's pending membership command, with its request id and sequence number. */
export interface PendingMemberCommand {
  readonly id: number;
  readonly number: number;
  readonly command: ChangeCommand;
  /** Set once this node, as the leader, has proposed a removal. */
  readonly isProposed?: true;
}

export interface ReconfigurableState extends ReplicatedLog {
  readonly config: Config<{ readonly retransmitUs: number; readonly electionUs: number }>;
  /** Whether the node has lost its disk, and with it its votes and acknowledged entries. */
  readonly lost: boolean;
  /** The latest configuration that this node knows. */
  members: Members;
  changed: number;
  readonly peers: ReadonlyMap<NodeId, Peer>;
  /** The time in µs at which the node became leader. It may be omitted if `peers` always includes every member. */
  readonly sinceUs?: number;
  /** Whether this incarnation has caught up with a leader. Until then, it may have been removed without knowing it. */
  current: boolean;
  pendingChange: PendingMemberCommand | null;
  /** The number of the leader's latest heartbeat round. */
  round: number;
  /** The latest request of each node that has reached this leader in its term, with the round at its first arrival. */
  arrivals: readonly (ChangeRequestId & { readonly round: number })[];
  /**
   * The log index of the configuration change that removed this node, as reported by the leader, or 0 if none has been
   * reported.
   */
  outSince: number;
}

/** The protocol-specific part of membership changes, which runs on the leader. */
export interface ChangeRules<S> {
  /** Reports whether the previous change is committed and complete, so that another may start. */
  isSettled(s: S): boolean;
  /** Starts replicating to these nodes, which may not exist, without changing the configuration. */
  addPeers(s: S, ids: readonly NodeId[]): void;
  /** Whether the configuration lists a joining node as a learner while it catches up. */
  readonly listsLearners?: true;
  /** Reports whether an injected bug proposes changes without waiting for a heartbeat round. */
  skipsConfirmation?(s: S): boolean;
  change(s: S, members: Members): void;
  /** Transfers leadership to another node. Protocols that do not support leadership transfer omit this method. */
  transferLeadership?(s: S, to: NodeId): void;
}

/** An unresponsive voter is replaced by a joining node after this many election timeouts. */
const REPLACE_AFTER_TIMEOUTS = 10;

/** The maximum number of entries by which a learner may lag when it becomes a voter. */
const MAX_LEARNER_LAG = 100;

export const DISK_LOST: Result = failure('LOST', 'this replica lost its disk');
const SUPERSEDED = failure('UNKNOWN', 'another command took its place');
const DEPOSED = failure(
  'UNKNOWN',
  'this replica lost the leadership before the removal was committed',
);

export const MEMBER_HELP = [
  'HERMES JOIN         join the cluster; returns when this replica is a member',
  'HERMES LEAVE        leave the cluster; returns when the removal is committed',
  'HERMES REMOVE n1    remove a member; only a leader without a pending change accepts it',
  'HERMES MEMBERS n1 ...  replace the membership with exactly these nodes',
] as const;

/** Parses the arguments of a `HERMES` membership command. Returns undefined for any other command. */
export function parseMemberCommand([word, ...names]: readonly string[]): MemberCommand | undefined {
  const f = word?.toLowerCase();
  const ids = names.map(nodeId);
  if (f === 'members' && ids.length > 0 && ids.every((id) => id !== undefined))
    return { f, ids: sortedUnique(ids) };
  if (f === 'remove' && ids.length === 1 && ids[0] !== undefined) return { f, node: ids[0] };
  return names.length === 0 && (f === 'join' || f === 'leave') ? { f } : undefined;
}

export class Reconfiguration<S extends ReconfigurableState> {
  readonly #rules: ChangeRules<S>;

  constructor(rules: ChangeRules<S>) {
    this.#rules = rules;
  }

  submit(s: S, id: number, command: MemberCommand): void {
    if (command.f === 'cancel') {
      if (s.pendingChange?.id === command.id) finish(s, CANCELLED);
      return s.out.reply(id, DONE, 0);
    }
    const error = command.f === 'remove' ? this.#checkRemoval(s, command.node) : undefined;
    if (error !== undefined) return s.out.reply(id, error, 0);
    // A new membership command supersedes the pending one, whose client may have timed out after requesting the
    // opposite change.
    finish(s, SUPERSEDED);
    s.pendingChange = { id, number: ++s.clients.made, command };
    this.ask(s);
  }

  /**
   * Sends the pending membership request to all known nodes. They forward it to the leader, which may have joined too
   * recently for this node to know it.
   */
  ask(s: S): void {
    if (s.pendingChange === null) return;
    const { number, command } = s.pendingChange;
    if (command.f === 'remove') return this.#continueRemoval(s, s.pendingChange, command.node);
    const { self, members } = s.config;
    const ids = 'ids' in command ? command.ids : [];
    const requestId = { who: self, life: s.incarnation, number };
    const message: ChangeRequest = { kind: 'WISH', f: command.f, ids, ...requestId };
    if (s.leader === self) return this.#handleRequest(s, message);
    const knownVoters = [...s.members.voters, ...(s.members.next ?? [])];
    for (const to of new Set([...members, ...knownVoters]))
      if (to !== self) s.out.send(to, message, 0);
  }

  receive(s: S, from: NodeId, m: ChangeRequest | ChangeCompleted): void {
    const { leader, config, out } = s;
    if (m.kind === 'GRANTED') onChangeCompleted(s, m);
    else if (leader === config.self) this.#handleRequest(s, m);
    else if (from === m.who && leader !== null && leader !== from) out.send(leader, m, 0);
  }

  /** Returns the reason why this node cannot propose the removal now. */
  #checkRemoval(s: S, node: NodeId): Result | undefined {
    const { leader, members } = s;
    const name = nodeName(node);
    if (leader === null) return refuse('this replica does not lead, and knows no leader');
    if (leader !== s.config.self)
      return refuse(`this replica does not lead; ${nodeName(leader)} does`);
    if (!isMember(members, node))
      return refuse(`${name} is not one of the members ${formatMembers(members)}`);
    if (!this.#rules.isSettled(s))
      return refuse('an election or another membership change is in progress');
    const remaining = removeMember(members, node);
    if (remaining.voters.length === 0) return refuse(`${name} is the only voter`);
    if (isMajority(remaining, (id) => isResponsive(s, id))) return undefined;
    const silent = remaining.voters.filter((id) => !isResponsive(s, id));
    return refuse(
      `removing ${name} would lose the quorum, because there is no response from ${silent.map(nodeName).join(' ')}`,
    );
  }

  /** Unlike the other requests, a removal is not forwarded, and fails instead of waiting for a quorum to return. */
  #continueRemoval(s: S, pending: PendingMemberCommand, node: NodeId): void {
    if (pending.isProposed === true) return this.#reportRemoval(s, node);
    const error = this.#checkRemoval(s, node);
    if (error !== undefined) return finish(s, error);
    const members = removeMember(s.members, node);
    const requestId = { who: s.config.self, life: s.incarnation, number: pending.number };
    if (!isMajority(members, this.#trackResponses(s, requestId))) return;
    s.pendingChange = { ...pending, isProposed: true };
    this.#rules.change(s, { ...members, epoch: members.epoch + 1 });
  }

  #reportRemoval(s: S, node: NodeId): void {
    if (s.leader === s.config.self && !this.#rules.isSettled(s)) return;
    // A leader that has removed itself steps down once that is committed.
    const isRemovalCommitted = !isMember(s.members, node) && s.changed <= s.commit;
    finish(s, isRemovalCommitted ? DONE : DEPOSED);
  }

  /**
   * RF-20: returns a test of whether a node has acknowledged a heartbeat that was sent after the request first arrived, and
   * still responds. The time of its last response is not enough, because a new leader starts by assuming one.
   */
  #trackResponses(s: S, { who, life, number }: ChangeRequestId): (id: NodeId) => boolean {
    if (this.#rules.skipsConfirmation?.(s) === true) return (id) => isResponsive(s, id);
    const last = s.arrivals.find((item) => item.who === who);
    const isKnown = last?.life === life && last.number === number;
    const round = isKnown ? last.round : s.round;
    if (!isKnown)
      s.arrivals = [...s.arrivals.filter((item) => item !== last), { who, life, number, round }];
    return (id) =>
      id === s.config.self || ((s.peers.get(id)?.round ?? 0) > round && isResponsive(s, id));
  }

  /** Handles a request on the leader. A request that cannot be served yet is ignored, and its sender repeats it. */
  #handleRequest(s: S, m: ChangeRequest): void {
    const { who, life, number } = m;
    if (m.f === 'lead') return this.#rules.transferLeadership?.(s, who);
    if (isStaleRequest(s.members, m)) return;
    const peer = s.peers.get(who);
    if (peer !== undefined) peer.requestedUs = s.nowUs;
    const hasResponded = this.#trackResponses(s, m);
    if (!this.#rules.isSettled(s)) return;
    if (isSatisfied(s.members, m)) return notifyCompleted(s, m);
    const targetVoters = requestedVoters(s, m);
    const addedVoters = targetVoters.filter((item) => !s.members.voters.includes(item));
    const untrackedNodes = addedVoters.filter((item) => !s.peers.has(item));
    if (untrackedNodes.length > 0) this.#rules.addPeers(s, untrackedNodes);
    if (m.f === 'join' && this.#rules.listsLearners === true && !isMember(s.members, who))
      return this.#addLearner(s, who, hasResponded);
    const isReady = (item: NodeId): boolean => hasResponded(item) && hasCaughtUp(s, item);
    if (targetVoters.length === 0 || !addedVoters.every(isReady)) return;
    const members = nextConfiguration(s.members, targetVoters, m.f === 'leave' ? [who] : []);
    // Without a live majority of the new configuration, the change could neither commit nor be undone.
    if (!isMajority(members, hasResponded)) return;
    const completedRequests = [
      ...members.wishes.filter((item) => item.who !== who),
      { who, life, number },
    ];
    this.#rules.change(s, { ...members, wishes: completedRequests, epoch: members.epoch + 1 });
  }

  /**
   * RF-20: completes the join of a learner that has caught up, but whose request has ended with its client or a restart. It
   * waits until each voter responds or is replaced, because no client would learn that a dead one still counts.
   */
  promote(s: S, who: NodeId): void {
    const sinceRequestUs = s.nowUs - (s.peers.get(who)?.requestedUs ?? -Infinity);
    if (sinceRequestUs < s.config.timing.electionUs) return;
    const request = s.arrivals.find((item) => item.who === who) ?? { who, life: 0, number: 0 };
    const hasResponded = this.#trackResponses(s, request);
    const voters = requestedVoters(s, { f: 'join', who, ids: [] });
    if (!this.#rules.isSettled(s) || !hasCaughtUp(s, who) || !voters.every(hasResponded)) return;
    const members = nextConfiguration(s.members, voters, []);
    this.#rules.change(s, { ...members, epoch: members.epoch + 1 });
  }

  #addLearner(s: S, id: NodeId, hasResponded: (id: NodeId) => boolean): void {
    const { members } = s;
    if (!isMajority(members, hasResponded)) return;
    const learners = sortedUnique([...members.learners, id]);
    this.#rules.change(s, { ...members, learners, epoch: members.epoch + 1 });
  }
}

function hasCaughtUp(s: ReconfigurableState, id: NodeId): boolean {
  return (s.peers.get(id)?.match ?? 0) + MAX_LEARNER_LAG >= s.commit;
}

function refuse(reason: string): Result {
  return failure('ABORTED', reason);
}

/** Responds to the pending command, if there is one. */
function finish(s: ReconfigurableState, result: Result): void {
  if (s.pendingChange !== null) s.out.reply(s.pendingChange.id, result, 0);
  s.pendingChange = null;
}

function removeMember(members: Members, node: NodeId): Members {
  const voters = members.voters.filter((id) => id !== node);
  return nextConfiguration(members, voters, [node]);
}

/** The request number in a removal notice that no request caused. Real requests are numbered from 1. */
const UNSOLICITED = 0;

/** Notifies a node that it was removed without having asked to leave. */
export function notifyRemoved(s: ReconfigurableState, { id, inc: life }: NodeRef): void {
  s.out.send(id, { kind: 'GRANTED', life, number: UNSOLICITED, index: s.changed }, 0);
}

/** Handles the leader's notification that a membership request has taken effect. */
export function onChangeCompleted(s: ReconfigurableState, m: Omit<ChangeCompleted, 'kind'>): void {
  const { pendingChange: pending, incarnation } = s;
  if (m.number === UNSOLICITED && m.life === incarnation)
    s.outSince = Math.max(s.outSince, m.index);
  if (pending === null || m.life !== incarnation || m.number !== pending.number) return;
  if (pending.command.f === 'leave') s.outSince = m.index;
  finish(s, DONE);
}

/** Reports whether the node knows that it is not a member. `members` is its current configuration. */
function isRemoved(s: ReconfigurableState, members: Members): boolean {
  return s.outSince > s.changed || !isMember(members, s.config.self);
}

/** Returns the node's serving state for status reports. */
export function servingState(s: ReconfigurableState, members: Members): MachineStatus['state'] {
  if (s.lost) return 'lost';
  if (isRemoved(s, members)) return s.changed === 0 && s.outSince === 0 ? 'not-member' : 'left';
  if (s.leader === null) return 'no-lease';
  const { self } = s.config;
  const isCurrent = s.current || s.leader === self;
  return isCurrent && isVoter(members, self) ? 'serving' : 'joining';
}

/** Returns the error with which the node rejects requests, or undefined if it accepts them. */
export function unavailableError(s: ReconfigurableState, members: Members): Result | undefined {
  const { self } = s.config;
  if (isRemoved(s, members)) return failure('NOTMEMBER', 'this replica is no member');
  // The reply to JOIN may precede the news that the promotion is committed.
  if (isVoter(members, self) || isVoter(s.members, self)) return undefined;
  return failure('NOTSERVING', 'this replica is a learner, and serves once it has joined');
}

function notifyCompleted(s: ReconfigurableState, { who, life, number }: ChangeRequestId): void {
  const message: ChangeCompleted = { kind: 'GRANTED', life, number, index: s.changed };
  if (who === s.config.self) onChangeCompleted(s, message);
  else s.out.send(who, message, 0);
}

function isStaleRequest(
  { wishes: completedRequests }: Members,
  { who, life, number }: ChangeRequestId,
): boolean {
  const last = completedRequests.find((item) => item.who === who);
  return last !== undefined && (life < last.life || (life === last.life && number < last.number));
}

function isSatisfied(members: Members, { f, who, ids }: ChangeRequest): boolean {
  if (f === 'members') return members.voters.join() === ids.join();
  return f === 'join' ? members.voters.includes(who) : !isMember(members, who);
}

/** Returns the requested set of voters. A joining node replaces voters that have long been unresponsive. */
function requestedVoters(
  s: ReconfigurableState,
  { f, who, ids }: Pick<ChangeRequest, 'f' | 'who' | 'ids'>,
): readonly NodeId[] {
  if (f === 'members') return ids;
  const others = s.members.voters.filter((item) => item !== who);
  if (f === 'leave') return others;
  const timeoutUs = REPLACE_AFTER_TIMEOUTS * s.config.timing.electionUs;
  const isUnresponsive = (item: NodeId): boolean =>
    item !== s.config.self &&
    s.nowUs - (s.peers.get(item)?.heardUs ?? s.sinceUs ?? s.nowUs) >= timeoutUs;
  return sortedUnique([...others.filter((item) => !isUnresponsive(item)), who]);
}
