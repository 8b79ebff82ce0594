/**
 * The interface between a protocol's data path and the service that decides its views.
 *
 * The membership service is a small state machine that runs beside the data path in each replica. It reports new views
 * and the expiry of the lease. The data path never queries it and only gives it hints.
 */
import type { Reader, Writer } from '../../base/bytes.ts';
import { nodeName } from '../../base/node-name.ts';
import type { NodeId, NodeRef } from '../../base/operation.ts';
import type { DataLog } from './data-log.ts';
import type { Config, Effects, Input } from './machine.ts';

/** The membership configuration of one epoch. */
export interface View {
  readonly epoch: number;
  /**
   * The full members, ordered by id. They serve requests and coordinate and replay updates. An id occurs at most once
   * in the whole view.
   */
  readonly full: readonly NodeRef[];
  /** The shadow replicas, ordered by id. They acknowledge updates while they copy the data, but serve no requests. */
  readonly shadow: readonly NodeRef[];
  /** The epoch in which each member joined, or that of a later sweep, which is the generation in its timestamps (R-1.2). */
  readonly gen: Readonly<Record<NodeId, number>>;
  /** The highest incarnation of each id that has ever been in a view. */
  readonly maxInc: Readonly<Record<NodeId, number>>;
  /** The ids outside the view that were running and had not left, and so still count as replicas (V-3). It is never empty. */
  readonly evicted?: readonly NodeId[];
  /** For each id, the last epoch that included its most recently removed incarnation, if that is known (P-14). */
  readonly lastEpoch?: Readonly<Record<NodeId, number>>;
}

/** The notifications that the membership service sends to the data path. */
export interface ViewPort {
  /** Reports a decided view. It is ignored unless it is newer than the installed one (R-5.1). */
  view(view: View): void;
  /** Allows this node to serve until `untilUs` by its own clock, which may be `Infinity`. */
  lease(untilUs: number): void;
  /** Reports whether, as far as this node can tell, every copy of the data has been lost. */
  lost(lost: boolean): void;
  /** Present if the data path frees its deleted keys by sweeps. */
  readonly sweeps?: SweepPort;
  /** Present if the data path is durable. It then shares the log, which the membership service must not compact. */
  readonly log?: DataLog;
}

export interface SweepPort {
  /** Reports whether the deleted keys justify a sweep, given the age of the current view. */
  isDue(ageUs: number): boolean;
  /** Holds back new updates until the next view. It is repeated until the data path reports that it has drained. */
  hold(): void;
}

/** The hints that the data path gives to the membership service, which may ignore them. */
export interface MembershipHints {
  behind(epoch: number, from: NodeRef): void;
  /** Reports that this node, a shadow replica, has finished copying the data. */
  caughtUp(): void;
}

/**
 * A membership service, which decides the views and leases of a data path.
 *
 * @typeParam S The state.
 * @typeParam M A message, whose `kind` must differ from those of the data path.
 * @typeParam R A log record.
 * @typeParam A An admin command.
 */
export interface Membership<S, M, R, A> {
  init(config: Config, boot: Boot<R>, nowUs: number, out: Effects<M, R>, port: ViewPort): S;
  /**
   * Applies a membership input: one of its messages, a timer prefixed with `MEMBERSHIP_TIMER`, `durable` or `admin`.
   */
  step(s: S, input: Input<M, A>, nowUs: number, out: Effects<M, R>, port: ViewPort): void;
  /** Handles the hint that `from` is in a higher epoch, so that a newer view can be requested (R-5.6). */
  behind(s: S, epoch: number, from: NodeRef, nowUs: number, out: Effects<M, R>): void;
  /** Handles the data path's report that this node, a shadow replica, has finished copying the data. */
  caughtUp(s: S, nowUs: number, out: Effects<M, R>): void;
  /** Handles the data path's report that it holds back new updates and has completed the others. */
  drained?(s: S, nowUs: number, out: Effects<M, R>, port: ViewPort): void;
  /** Returns the records that a checkpoint must keep. */
  listRecords(s: S): R[];
  standing(s: S, nowUs: number): MembershipStatus;
  save(s: S, w: Writer): void;
  load(r: Reader, config: Config): S;
  readonly invariants?: MembershipInvariants<S>;
}

export interface MembershipInvariants<S> {
  /** Each check receives the states of all running nodes, and describes the violation, if any. */
  readonly checks: Readonly<Record<string, (nodes: readonly S[]) => string | undefined>>;
  /** The kinds of message that are sent by the steps which can violate them. */
  readonly messages: readonly string[];
}

/** The status of the membership service, for display. */
export interface MembershipStatus {
  /** Whether the node has left the view on an admin command and will not rejoin automatically. */
  readonly left: boolean;
  /** The node believed to propose views. It is null if unknown, and absent if there is no such role. */
  readonly leader?: NodeId | null;
  /** The nodes that vote on view changes, if the membership service uses consensus. */
  readonly acceptors?: readonly NodeId[];
  /** The node's voting status. `lost` means that it was an acceptor but lost its disk, so it must not vote. */
  readonly vote?: 'yes' | 'none' | 'lost';
  readonly counters?: Readonly<Record<string, number>>;
}

export interface Boot<R> {
  readonly incarnation: number;
  readonly records: readonly R[];
}

/** The steps of a forced recovery (P-16). */
export const FORCED_RECOVERY =
  'start its replica with --force-new-cluster and a new --cluster name, and the others with that name, --bootstrap and new directories';

/** The error message of every node once no full member has the data. */
export const DATA_LOST_MESSAGE =
  'every full member has lost its data, but other directories may still hold it: the log of each replica says how to recover with --force-new-cluster. hermes cluster reset starts with an empty store instead';

/** The prefix of all membership timer names. */
export const MEMBERSHIP_TIMER = 'membership ';

/** Returns the view in which the first incarnation of every configured node is a full member. */
export function firstView(members: readonly NodeId[]): View {
  return {
    epoch: 1,
    full: members.map((id) => ({ id, inc: 1 })),
    shadow: [],
    gen: Object.fromEntries(members.map((id) => [id, 1])),
    maxInc: Object.fromEntries(members.map((id) => [id, 1])),
  };
}

/** Reports whether a view is that of a sweep. Any other view but the first keeps the generation of some full member. */
export function isSweep({ epoch, full, gen }: View): boolean {
  return epoch > 1 && full.every(({ id }) => gen[id] === epoch);
}

/** P-6: reports whether a full member of a later view is an *heir*, which replaces an earlier incarnation of itself in `before`. */
export function isHeir(before: View, ref: NodeRef): boolean {
  return before.full.some(({ id, inc }) => id === ref.id && inc < ref.inc);
}

/** Reports whether the incarnation is in the view, as either a full member or a shadow. */
export function isMember({ full, shadow }: View, ref: NodeRef): boolean {
  return includesRef(full, ref) || includesRef(shadow, ref);
}

/** Lists the ids of the full members and the shadows. */
export function listMemberIds({ full, shadow }: Pick<View, 'full' | 'shadow'>): NodeId[] {
  return [...full, ...shadow].map(({ id }) => id);
}

export function includesRef(refs: readonly NodeRef[], { id, inc }: NodeRef): boolean {
  return refs.some((other) => other.id === id && other.inc === inc);
}

/**
 * Formats a view as `view 3 {n1 n3.2 | shadow n2.7}`, omitting incarnations of 1. `gens` adds generations, as in
 * `n2.7/3`.
 */
export function printView(view: View, gens = false): string {
  const ref = ({ id, inc }: NodeRef): string => {
    const gen = gens && view.gen[id] !== 1 ? `/${view.gen[id]}` : '';
    return `${nodeName(id)}${inc === 1 ? '' : `.${inc}`}${gen}`;
  };
  const shadows = view.shadow.length === 0 ? '' : ` | shadow ${view.shadow.map(ref).join(' ')}`;
  return `view ${view.epoch} {${view.full.map(ref).join(' ')}${shadows}}`;
}
