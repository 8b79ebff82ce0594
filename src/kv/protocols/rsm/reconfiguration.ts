/**
 * Membership changes and leadership transfer. The affected node repeats its request until it has taken effect, and the
 * leader makes one change at a time.
 */
import { nodeId } from '../../../base/node-name.ts';
import type { NodeId, NodeRef, Result } from '../../../base/operation.ts';
import type { Config } from '../machine.ts';
import { DONE, failure } from '../results.ts';
import type { MachineStatus } from '../status.ts';
import type { ChangeCompleted, ChangeRequest } from './client-messages.ts';
import type { ReplicatedLog } from './log.ts';
import {
  type Members,
  type ChangeRequestId,
  sortedUnique,
  nextConfiguration,
  isMajority,
  isMember,
  isVoter,
} from './members.ts';
import { type Peer, isResponsive } from './replication.ts';

/** A request for this node to join, leave or lead, to remove a voter, or to replace the set of voters. */
export type MemberCommand =
  | { readonly f: 'join' | 'leave' | 'lead' }
  | { readonly f: 'remove'; readonly node: NodeId }
  | { readonly f: 'members'; readonly ids: readonly NodeId[] };

/** This node's pending membership command, with its request id and sequence number. */
export interface PendingMemberCommand {
  readonly id: number;
  readonly number: number;
  readonly command: MemberCommand;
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
  /** Starts replicating to these nodes as non-voting learners. */
  addLearners(s: S, ids: readonly NodeId[]): void;
  change(s: S, members: Members): void;
  /** Transfers leadership to another node. Protocols that do not support leadership transfer omit this method. */
  transferLeadership?(s: S, to: NodeId): void;
}

/** An unresponsive voter is replaced by a joining node after this many election timeouts. */
const REPLACE_AFTER_TIMEOUTS = 10;

/** The maximum number of entries by which a learner may lag when it becomes a voter. */
const MAX_LEARNER_LAG = 100;

const SUPERSEDED = failure('UNKNOWN', 'another command took its place');
const NOT_ACCEPTED = failure('ABORTED', 'this replica does not lead, or cannot start the change');
const DEPOSED = failure('UNKNOWN', 'this replica no longer leads');

export const MEMBER_HELP = [
  'HERMES JOIN         join the cluster; returns when this replica is a member',
  'HERMES LEAVE        leave the cluster; returns when the removal is committed',
  'HERMES REMOVE n1    remove a member; only a leader without a pending change accepts it',
  'HERMES MEMBERS n1 … replace the membership with exactly these nodes',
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
    if (command.f === 'remove' && !this.#proposeRemoval(s, command.node))
      return s.out.reply(id, NOT_ACCEPTED, 0);
    // A new membership command supersedes the pending one, whose client may have timed out after requesting the
    // opposite change.
    if (s.pendingChange !== null) s.out.reply(s.pendingChange.id, SUPERSEDED, 0);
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
    if (command.f === 'remove') return this.#reportRemoval(s, s.pendingChange.id, command.node);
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

  /** Unlike the other requests, a removal is neither forwarded nor repeated. Returns whether it was proposed. */
  #proposeRemoval(s: S, node: NodeId): boolean {
    if (s.leader !== s.config.self || !this.#rules.isSettled(s)) return false;
    const voters = s.members.voters.filter((item) => item !== node);
    const members = nextConfiguration(s.members, voters, [node]);
    if (!isMember(s.members, node) || !isMajority(members, (item) => isResponsive(s, item)))
      return false;
    this.#rules.change(s, { ...members, epoch: members.epoch + 1 });
    return true;
  }

  #reportRemoval(s: S, id: number, node: NodeId): void {
    const isLeader = s.leader === s.config.self;
    if (isLeader && (isMember(s.members, node) || !this.#rules.isSettled(s))) return;
    s.out.reply(id, isLeader ? DONE : DEPOSED, 0);
    s.pendingChange = null;
  }

  /** Handles a request on the leader. A request that cannot be served yet is ignored, and its sender repeats it. */
  #handleRequest(s: S, m: ChangeRequest): void {
    const { who, life, number } = m;
    if (m.f === 'lead') return this.#rules.transferLeadership?.(s, who);
    if (!this.#rules.isSettled(s) || isStaleRequest(s.members, m)) return;
    if (isSatisfied(s.members, m)) return notifyCompleted(s, m);
    const targetVoters = requestedVoters(s, m);
    const addedVoters = targetVoters.filter((item) => !s.members.voters.includes(item));
    const untrackedNodes = addedVoters.filter((item) => !s.peers.has(item));
    if (untrackedNodes.length > 0) return this.#rules.addLearners(s, untrackedNodes);
    const isLagging = (item: NodeId): boolean =>
      (s.peers.get(item)?.match ?? 0) + MAX_LEARNER_LAG < s.commit;
    if (targetVoters.length === 0 || addedVoters.some(isLagging)) return;
    const members = nextConfiguration(s.members, targetVoters, m.f === 'leave' ? [who] : []);
    // Without a live majority of the new configuration, the change could neither commit nor be undone.
    if (!isMajority(members, (item) => isResponsive(s, item))) return;
    const completedRequests = [
      ...members.wishes.filter((item) => item.who !== who),
      { who, life, number },
    ];
    this.#rules.change(s, { ...members, wishes: completedRequests, epoch: members.epoch + 1 });
  }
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
  s.out.reply(pending.id, DONE, 0);
  s.pendingChange = null;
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
  if (s.lost) return failure('LOST', 'this replica lost its disk');
  return isRemoved(s, members) ? failure('NOTMEMBER', 'this replica is no member') : undefined;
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
  { f, who, ids }: ChangeRequest,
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
