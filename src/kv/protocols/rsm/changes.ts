/**
 * Members that come, go, and take over. A node asks for itself, again and again, until it is so; the leader takes one
 * step at a time.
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

/** What a node may want to be: a member, none, the leader; or who all voters shall be. */
export type MemberCommand =
  | { readonly f: 'join' | 'leave' | 'lead' }
  | { readonly f: 'members'; readonly ids: readonly NodeId[] };

/** What this node was told to become, with the number of the request. */
export interface OwnWish {
  readonly id: number;
  readonly number: number;
  readonly command: MemberCommand;
}

export interface Changing extends Logged {
  readonly config: Config<{ readonly retransmitUs: number; readonly electionUs: number }>;
  /** It lost its disk, and with it what it promised and said that it holds. */
  readonly lost: boolean;
  /** The latest ones, and the entry that names them. */
  members: Members;
  changed: number;
  readonly peers: ReadonlyMap<NodeId, Peer>;
  /** Since when it leads, µs; absent: all members are among `peers` from then on. */
  readonly sinceUs?: number;
  /** In this life it has been as far as its leader said: before that it may be a member no more, and not know it. */
  current: boolean;
  wish: OwnWish | null;
  /** It was told that it is no member any more since this change. */
  outSince: number;
}

/** What the protocol does with them where the node itself leads. */
export interface ChangeRules<S> {
  /** The last change is over and certain, and so is what was committed under it. */
  isSettled(s: S): boolean;
  /** These nodes get entries from now on, and no vote yet. */
  teach(s: S, ids: readonly NodeId[]): void;
  change(s: S, members: Members): void;
  /** Absent: nobody takes over on request. */
  handOver?(s: S, to: NodeId): void;
}

/** Times an election may take after which a voter that says nothing makes room for a newcomer. */
const GIVEN_UP = 10;

/** Entries that a newcomer may still lack when it gets its vote. */
const NEAR = 100;

const OVERTAKEN = failure('UNKNOWN', 'another command took its place');

export const MEMBER_HELP = [
  'HERMES JOIN         become a member; answers when it is one',
  'HERMES LEAVE        be a member no more; answers when the others go on without it',
  'HERMES MEMBERS n1 … exactly these shall be the members',
] as const;

/** The words behind `HERMES`; undefined: they are none of these. */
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
    // Somebody who gave up waiting may have asked for the opposite.
    if (s.wish !== null) s.out.reply(s.wish.id, OVERTAKEN, 0);
    s.wish = { id, number: ++s.clients.made, command };
    this.ask(s);
  }

  /** To all that it knows of, who tell whoever leads: that may be somebody who came later. */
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

  /** As leader. What cannot be done yet is asked for again. */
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
    // Else it might wait for a majority of the new ones for ever, and could not take it back.
    if (!isMajority(members, (one) => isHeard(s, one))) return;
    const wishes = [...members.wishes.filter((one) => one.who !== who), { who, life, number }];
    this.#rules.change(s, { ...members, wishes, epoch: members.epoch + 1 });
  }
}

/** Wishes are numbered from 1. */
const UNASKED = 0;

/** Tells a node that it is no member any more, though it did not ask for that. */
export function tellRemoved(s: Changing, { id, inc: life }: NodeRef): void {
  s.out.send(id, { kind: 'GRANTED', life, number: UNASKED, index: s.changed }, 0);
}

/** The leader says that a wish has come true. */
export function granted(s: Changing, m: Omit<Granted, 'kind'>): void {
  const { wish: own, incarnation } = s;
  if (m.number === UNASKED && m.life === incarnation) s.outSince = Math.max(s.outSince, m.index);
  if (own === null || m.life !== incarnation || m.number !== own.number) return;
  if (own.command.f === 'leave') s.outSince = m.index;
  s.out.reply(own.id, DONE, 0);
  s.wish = null;
}

/** It is no member, and knows it. `members`: those that count at this node now. */
function isOut(s: Changing, members: Members): boolean {
  return s.outSince > s.changed || !isMember(members, s.config.self);
}

/** What a node is to its clients, and to whoever waits for it to come or go. */
export function standingOf(s: Changing, members: Members): MachineStatus['state'] {
  if (s.lost) return 'lost';
  if (isOut(s, members)) return s.changed === 0 && s.outSince === 0 ? 'not-member' : 'left';
  if (s.leader === null) return 'no-lease';
  const { self } = s.config;
  const isCurrent = s.current || s.leader === self;
  return isCurrent && isVoter(members, self) ? 'serving' : 'joining';
}

/** Why it serves nobody; undefined: it does. */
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

/** Whoever has said nothing for long makes room for a newcomer. */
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
