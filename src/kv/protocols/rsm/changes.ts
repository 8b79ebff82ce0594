/**
 * Membership changes and leadership transfer. The affected node repeats its request until it has taken effect, and the
 * leader makes one change at a time.
 */
import { nodeId } from '../../../base/node-name.ts';
import type { NodeId, NodeRef, Result } from '../../../base/operation.ts';
import type { Config } from '../machine.ts';
import { DONE, failure } from '../results.ts';
import type { MachineStatus } from '../status.ts';
import type { Granted, Wish } from './client-messages.ts';
import type { Logged } from './log.ts';
import {
  type Members,
  type WishNumber,
  ascending,
  changeTo,
  isMajority,
  isMember,
  isVoter,
} from './members.ts';
import { type Peer, isHeard } from './replication.ts';

/** A request for this node to join, leave or lead, or to replace the set of voters. */
export type MemberCommand =
  | { readonly f: 'join' | 'leave' | 'lead' }
  | { readonly f: 'members'; readonly ids: readonly NodeId[] };

/** This node's pending membership command, with its request id and sequence number. */
export interface OwnWish {
  readonly id: number;
  readonly number: number;
  readonly command: MemberCommand;
}

export interface Changing extends Logged {
  readonly config: Config<{ readonly retransmitUs: number; readonly electionUs: number }>;
  /** Whether the node has lost its disk, and with it its votes and acknowledged entries. */
  readonly lost: boolean;
  /** The latest configuration, and the index of its entry. */
  members: Members;
  changed: number;
  readonly peers: ReadonlyMap<NodeId, Peer>;
  /** The time in µs at which the node became leader. It may be omitted if `peers` always includes every member. */
  readonly sinceUs?: number;
  /** Whether this incarnation has caught up with a leader. Until then, it may have been removed without knowing it. */
  current: boolean;
  wish: OwnWish | null;
  /** The index of the change that removed this node, as reported by the leader. */
  outSince: number;
}

/** The protocol-specific part of membership changes, which runs on the leader. */
export interface ChangeRules<S> {
  /** Reports whether the previous change is committed and complete, so that another may start. */
  isSettled(s: S): boolean;
  /** Starts replicating to these nodes as non-voting learners. */
  teach(s: S, ids: readonly NodeId[]): void;
  change(s: S, members: Members): void;
  /** Transfers leadership. It is absent if the protocol does not support that. */
  handOver?(s: S, to: NodeId): void;
}

/** An unresponsive voter is replaced by a joining node after this many election timeouts. */
const GIVEN_UP = 10;

/** The maximum number of entries by which a learner may lag when it becomes a voter. */
const NEAR = 100;

const OVERTAKEN = failure('UNKNOWN', 'another command took its place');

export const MEMBER_HELP = [
  'HERMES JOIN         join the cluster; returns when this replica is a member',
  'HERMES LEAVE        leave the cluster; returns when the removal is committed',
  'HERMES MEMBERS n1 … replace the membership with exactly these nodes',
] as const;

/** Parses the arguments of a `HERMES` membership command. Returns undefined for any other command. */
export function memberCommand([word, ...names]: readonly string[]): MemberCommand | undefined {
  const f = word?.toLowerCase();
  const ids = names.map(nodeId);
  if (f === 'members' && ids.length > 0 && ids.every((id) => id !== undefined))
    return { f, ids: ascending(ids) };
  return names.length === 0 && (f === 'join' || f === 'leave') ? { f } : undefined;
}

export class ChangesOf<S extends Changing> {
  readonly #rules: ChangeRules<S>;

  constructor(rules: ChangeRules<S>) {
    this.#rules = rules;
  }

  wish(s: S, id: number, command: MemberCommand): void {
    // The earlier command may have asked for the opposite, from a client that has since given up.
    if (s.wish !== null) s.out.reply(s.wish.id, OVERTAKEN, 0);
    s.wish = { id, number: ++s.clients.made, command };
    this.ask(s);
  }

  /** Sends the request to all known nodes, which forward it, because the leader may be a node that joined later. */
  ask(s: S): void {
    if (s.wish === null) return;
    const { number, command } = s.wish;
    const { self, members } = s.config;
    const ids = 'ids' in command ? command.ids : [];
    const asked = { who: self, life: s.incarnation, number };
    const message: Wish = { kind: 'WISH', f: command.f, ids, ...asked };
    if (s.leader === self) return this.#hear(s, message);
    const known = [...s.members.voters, ...(s.members.next ?? [])];
    for (const to of new Set([...members, ...known])) if (to !== self) s.out.send(to, message, 0);
  }

  receive(s: S, from: NodeId, m: Wish | Granted): void {
    const { leader, config, out } = s;
    if (m.kind === 'GRANTED') granted(s, m);
    else if (leader === config.self) this.#hear(s, m);
    else if (from === m.who && leader !== null && leader !== from) out.send(leader, m, 0);
  }

  /** Handles a request on the leader. A request that cannot be served yet is ignored, and its sender repeats it. */
  #hear(s: S, m: Wish): void {
    const { who, life, number } = m;
    if (m.f === 'lead') return this.#rules.handOver?.(s, who);
    if (!this.#rules.isSettled(s) || isOld(s.members, m)) return;
    if (isTrue(s.members, m)) return tell(s, m);
    const wanted = wantedVoters(s, m);
    const come = wanted.filter((one) => !s.members.voters.includes(one));
    const strange = come.filter((one) => !s.peers.has(one));
    if (strange.length > 0) return this.#rules.teach(s, strange);
    const lacks = (one: NodeId): boolean => (s.peers.get(one)?.match ?? 0) + NEAR < s.commit;
    if (wanted.length === 0 || come.some(lacks)) return;
    const members = changeTo(s.members, wanted, m.f === 'leave' ? [who] : []);
    // Without a live majority of the new configuration, the change could neither commit nor be undone.
    if (!isMajority(members, (one) => isHeard(s, one))) return;
    const wishes = [...members.wishes.filter((one) => one.who !== who), { who, life, number }];
    this.#rules.change(s, { ...members, wishes, epoch: members.epoch + 1 });
  }
}

/** The number of an unsolicited notification. Requests are numbered from 1. */
const UNASKED = 0;

/** Notifies a node that it was removed without having asked to leave. */
export function tellRemoved(s: Changing, { id, inc: life }: NodeRef): void {
  s.out.send(id, { kind: 'GRANTED', life, number: UNASKED, index: s.changed }, 0);
}

/** Handles the leader's notification that a membership request has taken effect. */
export function granted(s: Changing, m: Omit<Granted, 'kind'>): void {
  const { wish: own, incarnation } = s;
  if (m.number === UNASKED && m.life === incarnation) s.outSince = Math.max(s.outSince, m.index);
  if (own === null || m.life !== incarnation || m.number !== own.number) return;
  if (own.command.f === 'leave') s.outSince = m.index;
  s.out.reply(own.id, DONE, 0);
  s.wish = null;
}

/** Reports whether the node knows that it is not a member. `members` is its current configuration. */
function isOut(s: Changing, members: Members): boolean {
  return s.outSince > s.changed || !isMember(members, s.config.self);
}

/** Returns the node's serving state for status reports. */
export function standingOf(s: Changing, members: Members): MachineStatus['state'] {
  if (s.lost) return 'lost';
  if (isOut(s, members)) return s.changed === 0 && s.outSince === 0 ? 'not-member' : 'left';
  if (s.leader === null) return 'no-lease';
  const { self } = s.config;
  const isCurrent = s.current || s.leader === self;
  return isCurrent && isVoter(members, self) ? 'serving' : 'joining';
}

/** Returns the error with which the node rejects requests, or undefined if it accepts them. */
export function refusalOf(s: Changing, members: Members): Result | undefined {
  if (s.lost) return failure('LOST', 'this replica lost its disk');
  return isOut(s, members) ? failure('NOTMEMBER', 'this replica is no member') : undefined;
}

function tell(s: Changing, { who, life, number }: WishNumber): void {
  const message: Granted = { kind: 'GRANTED', life, number, index: s.changed };
  if (who === s.config.self) granted(s, message);
  else s.out.send(who, message, 0);
}

function isOld({ wishes }: Members, { who, life, number }: WishNumber): boolean {
  const last = wishes.find((one) => one.who === who);
  return last !== undefined && (life < last.life || (life === last.life && number < last.number));
}

function isTrue(members: Members, { f, who, ids }: Wish): boolean {
  if (f === 'members') return members.voters.join() === ids.join();
  return f === 'join' ? members.voters.includes(who) : !isMember(members, who);
}

/** Returns the requested set of voters. A joining node replaces voters that have long been unresponsive. */
function wantedVoters(s: Changing, { f, who, ids }: Wish): readonly NodeId[] {
  if (f === 'members') return ids;
  const others = s.members.voters.filter((one) => one !== who);
  if (f === 'leave') return others;
  const patienceUs = GIVEN_UP * s.config.timing.electionUs;
  const isGivenUp = (one: NodeId): boolean =>
    one !== s.config.self &&
    s.nowUs - (s.peers.get(one)?.heardUs ?? s.sinceUs ?? s.nowUs) >= patienceUs;
  return ascending([...others.filter((one) => !isGivenUp(one)), who]);
}
