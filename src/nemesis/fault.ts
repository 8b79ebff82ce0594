/** Defines faults as plain data. `engine.ts` injects them. */
import type { NodeName, OpName } from '../base/operation.ts';
import type { Random } from '../base/random.ts';
import type { StepTrigger } from './disk-steps.ts';
import type { FaultKind } from './kinds.ts';
import type { Link, FaultFields } from './selection.ts';

export { FAULT_KINDS, type FaultKind } from './kinds.ts';
export type { Link } from './selection.ts';

/** A fault that is injected at `atNs` and healed `forNs` later. */
export interface Fault extends FaultFields {
  readonly kind: FaultKind;
  /** If set, the fault is injected only after an operation with this name succeeds at or after `atNs`. */
  readonly after?: OpName;
  /** If set, that operation must succeed on one of the fault's nodes. */
  readonly afterOnNode?: boolean;
  /** If false, healing a kill does not wait until the node responds, so that the next fault can interrupt its recovery. */
  readonly awaitsRestart?: boolean;
  /** If set, healing waits until every service that the fault restarted is ready, including those without clients. */
  readonly awaitsServices?: boolean;
  /** If set, the fault is injected only when such a message is delivered at or after `atNs`. */
  readonly onMessage?: MessageTrigger;
  /** If set, a kill or a power loss is injected exactly before a disk step of its first node, at or after `atNs`. */
  readonly atStep?: StepTrigger;
  /** The target's maintenance operation that the fault's first node repeats until the fault is injected. */
  readonly maintenance?: string;
  /** How long the fault waits for its trigger before it is injected anyway. The default is `forNs`. */
  readonly waitNs?: number;
  /**
   * Faults with the same sequence number never overlap. If one is healed late, for example because its node restarts
   * slowly, the later ones are delayed too and keep their gaps.
   */
  readonly sequence?: number;
  /**
   * If set, the system may recover from the previous fault for up to this long. The planned gap between the two faults
   * starts when an operation succeeds again, or when this time has passed.
   */
  readonly recoveryNs?: number;
  /** If set, the actions of a test must succeed again after this fault, before any other one starts. */
  readonly checksRecovery?: boolean;
  /** If set, the fault is left out unless it has started by this time. */
  readonly deadlineNs?: number;
  /**
   * If set, the fault becomes due this long after the previous one in its sequence was injected, and heals that one when
   * it starts. The network then changes from one partition to the next without being whole in between.
   */
  readonly preemptsAfterNs?: number;
  /**
   * If set, `forNs` is only a limit. The fault is healed `offsetNs` after the system has reacted to it, or after
   * `unnoticedNs` if it causes no outage. A negative offset heals it before the reaction is expected.
   */
  readonly adaptive?: { readonly unnoticedNs: number; readonly offsetNs: number };
  /**
   * If set, this partition cuts off its nodes only until the others have taken over, and `forNs` is a limit. The next
   * fault of its sequence is then injected before this one is healed.
   */
  readonly handover?: Handover;
  /** If set, the fault lasts until a node that it spares has acknowledged an update, but at most this long. `forNs` is only an estimate. */
  readonly failoverLimitNs?: number;
  /** The episode to which the fault belongs. The episodes follow the handovers, and unless a fault has another trigger, it waits for a busy system. */
  readonly episode?: Episode;
  /** The repetition of a recipe to which the fault belongs, if the replicas are compared after each one as after an episode. */
  readonly repetition?: number;
  /** The time between the last handover and this fault, if it is the first of the episodes. The default is 0. */
  readonly afterHandoversNs?: number;
  /** If set, the fault keeps its planned distance from the start of the previous one in its sequence, and ends with it at the latest. */
  readonly accompanies?: true;
  /** If set, this companion crashes its node after some writes to its disk, and the crash ends the handover. */
  readonly afterWrites?: WriteTrigger;
  /** If set, this companion waits until the connected nodes have taken over, or its handover ends. */
  readonly afterTakeover?: true;
  /** If set, the fault first waits up to this long for the system to settle. */
  readonly settleNs?: number;
  /** If set, the fault lasts until all those without this field have ended, and `forNs` is only an estimate. */
  readonly untilLast?: true;
  /** If set, the faults of its sequence that are planned during this one occur while it is active, and it waits for them. */
  readonly encloses?: true;
  /** If set, the fault is left out once the node that the first fault of its episode has made lag serves again. */
  readonly whileLagging?: true;
  /** From when the fault is due until it is healed, up to `bytes` are written in values of at most `valueBytes`. */
  readonly bulk?: { readonly bytes: number; readonly valueBytes: number };
  /** Restricts a message fault to these types of messages. Only the simulator supports this field. */
  readonly messageTypes?: readonly string[];
}

/** The sequence of the handovers. The episodes begin when it has ended. */
export const HANDOVER_SEQUENCE = 1;

/** The sequence that tests the failover for `--max-outage`. All other faults wait until it has ended. */
export const FAILOVER_SEQUENCE = -1;

/** What the connected nodes must do after a handover, before it ends. */
export interface Handover {
  /** The number of updates that they must acknowledge. If it is 0, their clients only read. */
  readonly updates: number;
  readonly awaitsRead?: true;
  /** If set, each of them must serve an operation, which shows that it has copied the data. */
  readonly awaitsCopies?: true;
  readonly minNs: number;
  /** The least duration if the responses do not show which side has served them. */
  readonly holdNs: number;
  /** If set, the previous handover is healed first, and this one waits up to this long for the system to settle. */
  readonly settleNs?: number;
  /** If set, the next handover starts this long after all nodes have restarted, even without a takeover. */
  readonly maxNs?: number;
  /** If set, the nodes have only this long after their takeover to acknowledge the remaining updates. */
  readonly updatesNs?: number;
  /** If set, the nodes that are cut off get as many updates as possible, and the others as few operations. */
  readonly floods?: true;
  /** The name of the sequence of moves that ends with this handover. */
  readonly completes?: string;
}

export interface Episode {
  /** The episodes of a run are numbered from 1. */
  readonly number: number;
  /** What the fault does together with its companions, such as `isolation with a pause`. */
  readonly action: string;
  /** If set, the faults of the episode depend on each other, and `action` names all of them together. */
  readonly isScripted?: true;
  /** If one of these nodes is the leader when the fault is due, it replaces the planned node. */
  readonly leaders?: readonly NodeName[];
}

export interface WriteTrigger {
  readonly count: number;
  /** The time between the last write and the crash. The default is 0. */
  readonly delayNs?: number;
  /** If set, the file system stalls the next sync, and the crash occurs after this long. */
  readonly stallMs?: number;
}

/** A series of handovers that brings the nodes into a state which a single one cannot. */
export interface MoveSequence {
  readonly name: string;
  /** The reason why the run cannot make these moves, if there is one. */
  readonly obstacle?: string;
}

/** What a run must have done before its handovers end. */
export interface CoverageGoal {
  /** The number of handovers to attempt. These include the sequences of moves. */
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

export function hasStepTriggers(faults: readonly Pick<Fault, 'atStep'>[]): boolean {
  return faults.some(({ atStep }) => atStep !== undefined);
}

/** Returns whether the schedule is about disk steps, as opposed to having a few among its episodes. */
export function isStepSchedule(faults: readonly Pick<Fault, 'atStep' | 'episode'>[]): boolean {
  return faults.some(({ atStep, episode }) => atStep !== undefined && episode === undefined);
}

export function hasHandovers(faults: readonly Pick<Fault, 'handover'>[]): boolean {
  return faults.some(({ handover }) => handover !== undefined);
}

/** Returns whether some faults depend on each other, so that their recorded times do not suffice to repeat them. */
export function hasScripts(faults: readonly Pick<Fault, 'handover' | 'episode'>[]): boolean {
  return hasHandovers(faults) || faults.some(({ episode }) => episode?.isScripted);
}

/** Returns whether the fault is meant to find the system in an election or a recovery that the previous one has caused. */
export function interruptsRecovery(fault: Fault): boolean {
  const { accompanies, atStep, preemptsAfterNs, episode, recoveryNs } = fault;
  const isImmediate = episode !== undefined && recoveryNs === undefined;
  return accompanies || atStep?.inRecovery || isImmediate || preemptsAfterNs !== undefined;
}

/** Returns whether the fault crashes all nodes, and restarts them without the knobs of the run. */
export function restoresDefaults({ params }: Pick<Fault, 'params'>): boolean {
  return params['defaults'] === 1;
}

/** Returns whether the fault is the long outage of an application's dependency, which begins while the application is idle. */
export function isLongOutage({ params }: Pick<Fault, 'params'>): boolean {
  return params['outage'] === 1;
}

/** Returns whether the relay of a test file injects the fault. Its nodes may then be addresses, such as `localhost:5432`. */
export function isRelayOutage({ kind, shape }: Pick<Fault, 'kind' | 'shape'>): boolean {
  return kind === 'disconnect' && shape === 'relay';
}

/** Returns the planned start of the episodes, if there are any. */
export function findEpisodesNs(faults: readonly Fault[]): number | undefined {
  return faults.find(({ episode }) => episode !== undefined)?.atNs;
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
  const findEnd = ({
    atNs,
    forNs,
    handover,
    episode,
    accompanies,
    deadlineNs = 0,
  }: Fault): number => {
    if (handover !== undefined) return Math.max(atNs + handover.holdNs, deadlineNs);
    return episode !== undefined && deadlineNs > 0 ? deadlineNs : atNs + (accompanies ? 0 : forNs);
  };
  return faults.reduce((endNs, fault) => Math.max(endNs, findEnd(fault)), 0);
}

/** Returns the expected end of handovers that end by coverage. */
export function expectEndNs(faults: readonly Fault[], goal: CoverageGoal): number {
  const fromNs = faults.find(({ handover }) => handover)?.atNs ?? 0;
  return Math.max(goal.minNs, fromNs + goal.handovers * goal.handoverNs);
}

/** The delivery of a protocol message that a fault waits for. Only the simulator supports such triggers. */
export interface MessageTrigger {
  /** The type of the message, such as `VOTE`. */
  readonly type: string;
  /** Whether the message's sender or its receiver becomes the fault's first node, in place of the planned one. */
  readonly target: 'sender' | 'receiver';
  /** The time from the delivery until the fault is injected. The default is 0. */
  readonly delayNs?: number;
}

export interface Schedule {
  readonly faults: readonly Fault[];
  /** The kinds that were selected but not scheduled, each with the reason. */
  readonly skipped: readonly { readonly kind: FaultKind; readonly reason: string }[];
  /** The sequences of moves that apply to the system, if the schedule has handovers. */
  readonly sequences?: readonly MoveSequence[];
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

export interface NemesisOptions {
  /** The time by which all faults should end, relative to the first operation. */
  readonly durationNs: number;
  /** The mean gap between faults, or undefined for the default of 0.3 to 1 s. */
  readonly intervalNs: number | undefined;
}

/**
 * A generator of fault schedules. `schedule` must be pure and take all randomness from `random`, so that a seed
 * reproduces the run.
 */
export interface Nemesis {
  readonly name: string;
  schedule(random: Random, nodes: readonly NodeName[], options: NemesisOptions): readonly Fault[];
}

/** The types of a protocol's messages, except for heartbeats and the others that an idle cluster exchanges. */
export interface MessageTypes {
  /** The types that replicate or serve client requests. */
  readonly requests: readonly string[];
  /** The types that occur only after a crash or a restart, such as votes and state transfers. */
  readonly recovery: readonly string[];
}
