/** Defines faults and schedules as plain data. `engine.ts` injects a fault, and `timing.ts` says when. */
import type { NodeName } from '../base/operation.ts';
import type { FaultKind } from './kinds.ts';
import type { Link, FaultFields } from './selection.ts';
import { ON_SCHEDULE, type Timing } from './timing.ts';
import {
  findEpisode,
  findRecoveryNs,
  findWait,
  isCompanion,
  isHandover,
  isInEpisode,
} from './timing-access.ts';

export { FAULT_KINDS, type FaultKind } from './kinds.ts';
export type { Link } from './selection.ts';

/** What a fault does to the system. */
export interface Injection extends FaultFields {
  readonly kind: FaultKind;
  /** Restricts a message fault to these types of messages. Only the simulator supports this field. */
  readonly messageTypes?: readonly string[];
  /** If set, the crashed nodes restart with the default server settings, or with those that the run has drawn. */
  readonly restartsWith?: 'defaults' | 'drawn';
  readonly healing?: Healing | undefined;
}

/** What must have recovered before a fault counts as healed. */
export interface Healing {
  /** If false, healing a kill does not wait until the node responds, so that the next fault can interrupt its recovery. */
  readonly awaitsRestart?: boolean;
  /** If set, healing waits until every service that the fault restarted is ready, including those without clients. */
  readonly awaitsServices?: boolean;
  /** If set, the actions of a test must succeed again after this fault, before any other one starts. */
  readonly checksRecovery?: boolean;
}

/** A fault of a plan. Its `atNs` and `forNs` are the planned times, from which its timing may deviate. */
export interface Fault extends Injection, Timing {}

/** The sequence of the handovers. The episodes begin when it has ended. */
export const HANDOVER_SEQUENCE = 1;

/** A series of handovers that brings the nodes into a state which a single one cannot. */
export interface HandoverScript {
  readonly name: string;
  /** The reason why the run cannot follow this script, if there is one. */
  readonly obstacle?: string;
}

/** What a run must have done before its handovers end. */
export interface CoverageGoal {
  /** The number of handovers to attempt. These include the handover scripts. */
  readonly handovers: number;
  /** The number of updates that must be acknowledged during the faults. */
  readonly updates: number;
  /** The number of operations that should have begun, if the user has limited them. */
  readonly ops?: number;
  /** The least duration of the schedule, and the limit after which no handover starts. */
  readonly minNs: number;
  readonly limitNs: number;
  /** The expected duration of one handover. */
  readonly handoverNs: number;
}

/** Returns the kind of a fault or, for a custom one, its name. Each name must take effect in a run. */
export function nameKind({ kind, shape }: Pick<Fault, 'kind' | 'shape'>): string {
  return kind === 'custom' ? shape : kind;
}

export function hasDiskTriggers(faults: readonly Fault[]): boolean {
  return faults.some((fault) => findWait(fault, 'disk-operation'));
}

/** Returns whether the schedule is about disk operations, as opposed to having a few among its episodes. */
export function isDiskSchedule(faults: readonly Fault[]): boolean {
  return faults.some((fault) => findWait(fault, 'disk-operation') && !isInEpisode(fault));
}

export function hasHandovers(faults: readonly Fault[]): boolean {
  return faults.some(isHandover);
}

/** Returns whether some faults depend on each other, so that their recorded times do not suffice to repeat them. */
export function hasScripts(faults: readonly Fault[]): boolean {
  return hasHandovers(faults) || faults.some((fault) => findEpisode(fault)?.isScripted);
}

/** Returns whether the fault is meant to find the system in an election or a recovery that the previous one has caused. */
export function interruptsRecovery(fault: Fault): boolean {
  if (findWait(fault, 'disk-operation')?.at.inRecovery) return true;
  switch (fault.due.type) {
    case 'time':
    case 'after':
      return isInEpisode(fault) && findRecoveryNs(fault) === undefined;
    case 'preempting':
    case 'with':
      return true;
  }
}

/** Returns whether the fault crashes all nodes, and restarts them with the default server settings. */
export function restoresDefaults({ restartsWith }: Injection): boolean {
  return restartsWith === 'defaults';
}

/** Returns whether the fault is the long outage of an application's dependency. */
export function isLongOutage({ end }: Pick<Fault, 'end'>): boolean {
  return end.type === 'outage';
}

export function withHealing<F extends Injection>(fault: F, healing: Healing): F {
  return { ...fault, healing: { ...fault.healing, ...healing } };
}

/** Gives a fault fixed times. An outage still begins while the application is idle, and an upgrade still spares the leader. */
export function withFixedTimes(fault: Fault, atNs: number, forNs: number): Fault {
  const follower = findWait(fault, 'follower');
  const waits = follower === undefined ? [] : [follower];
  const end = isLongOutage(fault) ? fault.end : ON_SCHEDULE.end;
  return { ...fault, ...ON_SCHEDULE, healing: undefined, waits, end, atNs, forNs };
}

/** Returns whether the relay of a test file injects the fault. Its nodes may then be addresses, such as `localhost:5432`. */
export function isRelayOutage({ kind, shape }: Pick<Fault, 'kind' | 'shape'>): boolean {
  return kind === 'disconnect' && shape === 'relay';
}

/** Returns the planned start of the episodes, if there are any. */
export function findEpisodesNs(faults: readonly Fault[]): number | undefined {
  return faults.find(isInEpisode)?.atNs;
}

/** Numbers the faults in their given order. Until then, a generated fault has the id 0. */
export function numberFaults(faults: readonly Fault[]): Fault[] {
  return faults.map((fault, i) => ({ ...fault, id: i + 1 }));
}

/** Returns the highest id, or 0 if there are no faults. */
export function findLastId(faults: readonly Pick<Fault, 'id'>[]): number {
  return faults.reduce((last, { id }) => Math.max(last, id), 0);
}

export function sortByStart(faults: readonly Fault[]): Fault[] {
  return faults.toSorted((a, b) => a.atNs - b.atNs);
}

/** Multiplies the start and the duration of each fault by `factor`. */
export function stretchFaults(faults: readonly Fault[], factor: number): readonly Fault[] {
  if (factor === 1) return faults;
  const stretch = (ns: number): number => Math.round(ns * factor);
  return faults.map((fault) => ({
    ...fault,
    atNs: stretch(fault.atNs),
    forNs: stretch(fault.forNs),
  }));
}

/** Returns the end of the last fault, relative to the first operation. Handovers usually end long before their own limits, but follow each other until their deadline, as episodes do. */
export function scheduleEndNs(faults: readonly Fault[]): number {
  const findEnd = (fault: Fault): number => {
    const { atNs, forNs, end, deadlineNs = 0 } = fault;
    if (end.type === 'takeover') return Math.max(atNs + end.holdNs, deadlineNs);
    if (isInEpisode(fault) && deadlineNs > 0) return deadlineNs;
    return atNs + (isCompanion(fault) ? 0 : forNs);
  };
  return faults.reduce((endNs, fault) => Math.max(endNs, findEnd(fault)), 0);
}

/** Returns the expected end of handovers that end by coverage. */
export function expectEndNs(faults: readonly Fault[], goal: CoverageGoal): number {
  const fromNs = faults.find(isHandover)?.atNs ?? 0;
  return Math.max(goal.minNs, fromNs + goal.handovers * goal.handoverNs);
}

export interface Schedule {
  readonly faults: readonly Fault[];
  /** The kinds that were selected but not scheduled, each with the reason. */
  readonly skipped: readonly { readonly kind: FaultKind; readonly reason: string }[];
  /** The handover scripts that apply to the system, if the schedule has handovers. */
  readonly sequences?: readonly HandoverScript[];
  /** If set, the handovers end once the run has this coverage, instead of at a fixed time. */
  readonly coverage?: CoverageGoal;
  /** The reason for each action that the episodes must not draw. */
  readonly omittedActions?: Readonly<Record<string, string>>;
  /** The obstacle of each phase that the run does not have. */
  readonly omittedPhases?: Readonly<Record<string, string>>;
}

/** The measured effect of a fault, reported when it is injected and again when it is healed. */
export interface FaultReport {
  readonly id: number;
  readonly links: readonly Link[];
  readonly nodes: readonly NodeName[];
  /** The fault's counters, such as packets dropped, messages lost or milliseconds paused. */
  readonly counters: Readonly<Record<string, number>>;
  /** The affected files and offsets, such as `n2: flipped bit 3 at offset 697037 of msgs/1.blk`. */
  readonly details?: readonly string[];
  /** Whether the measurements prove that the fault took effect. */
  readonly bitten: boolean;
  readonly error?: string;
  /** This field is set if healing failed. The fault is then still active, and healing can be retried. */
  readonly left?: true;
  /** This field is set if nodes that outlive the run have not recovered from the fault, so that no other may follow. */
  readonly unrecovered?: true;
}

/** The types of a protocol's messages, except for heartbeats and the others that an idle cluster exchanges. */
export interface MessageTypes {
  /** The types that replicate or serve client requests. */
  readonly requests: readonly string[];
  /** The types that occur only after a crash or a restart, such as votes and state transfers. */
  readonly recovery: readonly string[];
}
