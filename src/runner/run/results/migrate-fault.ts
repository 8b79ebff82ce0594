/**
 * Converts a fault with flat timing members to today's type. Earlier releases stored that form in plans and recipes, and
 * custom schedules and the events of a history use a subset of it.
 */
import { given } from '../../../base/given.ts';
import type { NodeName } from '../../../base/operation.ts';
import type { FaultSpec } from '../../../nemesis/custom-schedule.ts';
import type { Fault, Healing } from '../../../nemesis/fault.ts';
import type {
  Activity,
  DiskWritesWait,
  Due,
  End,
  Episode,
  Handover,
  MessageTrigger,
  Part,
  Precondition,
  Reaction,
  Takeover,
  Trigger,
  Waits,
} from '../../../nemesis/timing.ts';

type Untagged<T> = Omit<T, 'type'>;

export interface FlatFault extends FaultSpec, Healing {
  readonly afterOnNode?: boolean;
  readonly onMessage?: MessageTrigger;
  readonly recoveryNs?: number;
  readonly adaptive?: Untagged<Reaction>;
  readonly handover?: Untagged<Takeover> & Untagged<Handover> & { readonly settleNs?: number };
  readonly failoverLimitNs?: number;
  readonly episode?: Untagged<Episode> & { readonly leaders?: readonly NodeName[] };
  readonly repetition?: number;
  readonly afterHandoversNs?: number;
  readonly accompanies?: true;
  readonly afterWrites?: Untagged<DiskWritesWait>;
  readonly afterTakeover?: true;
  readonly settleNs?: number;
  readonly untilLast?: true;
  readonly encloses?: true;
  readonly whileLagging?: true;
  readonly bulk?: { readonly bytes: number; readonly valueBytes: number };
  readonly deadlineNs?: number;
  readonly messageTypes?: readonly string[];
}

export type StoredFault = Fault | FlatFault;

export function migrateFault(stored: StoredFault): Fault {
  if ('due' in stored) return stored;
  const { id, kind, shape, nodes, links, atNs, forNs, deadlineNs, messageTypes } = stored;
  const { defaults, outage: _, leaderLast: __, ...params } = stored.params ?? {};
  const { awaitsRestart, awaitsServices, checksRecovery } = stored;
  const healing = given({ awaitsRestart, awaitsServices, checksRecovery });
  return {
    id,
    kind,
    shape,
    nodes,
    links,
    params,
    atNs,
    forNs,
    due: readDue(stored),
    waits: readWaits(stored),
    end: readEnd(stored),
    ...given({ during: readActivities(stored), part: readPart(stored), deadlineNs, messageTypes }),
    ...(Object.keys(healing).length > 0 && { healing }),
    ...(defaults === 1 && { restartsWith: 'defaults' }),
  };
}

function readDue(fault: FlatFault): Due {
  const { sequence, accompanies, preemptsAfterNs, recoveryNs, afterHandoversNs } = fault;
  if (sequence === undefined) return { type: 'time' };
  if (accompanies) return { type: 'with', sequence };
  if (preemptsAfterNs !== undefined)
    return { type: 'preempting', sequence, afterNs: preemptsAfterNs };
  return { type: 'after', sequence, ...given({ recoveryNs, afterHandoversNs }) };
}

function readWaits(fault: FlatFault): Waits {
  // The companion in an episode has a copy of the other fault's members, which never applied to it.
  if (fault.accompanies && fault.episode) return [];
  const preconditions = readPreconditions(fault);
  const trigger = readTrigger(fault);
  return trigger === undefined ? preconditions : [...preconditions, trigger];
}

function readPreconditions(fault: FlatFault): Precondition[] {
  const { whileLagging, atStep, episode, handover, settleNs, recoveryNs = 0, params } = fault;
  const waits: Precondition[] = [];
  if (whileLagging && atStep === undefined) waits.push({ type: 'lagging' });
  if (handover?.settleNs !== undefined)
    waits.push({ type: 'settled', timeoutNs: handover.settleNs, fallbackNs: handover.holdNs });
  if (settleNs !== undefined && episode) waits.push({ type: 'recovered', timeoutNs: settleNs });
  else if (settleNs !== undefined && atStep === undefined)
    waits.push({ type: 'settled', timeoutNs: settleNs, fallbackNs: 0 });
  if (episode?.leaders)
    waits.push({ type: 'leader', candidates: episode.leaders, timeoutNs: recoveryNs });
  if (params?.['leaderLast'] === 1) waits.push({ type: 'follower' });
  return waits;
}

function readTrigger(fault: FlatFault): Trigger | undefined {
  const { atStep, afterWrites, onMessage, after, waitNs, whileLagging } = fault;
  const timeoutNs = waitNs ?? fault.forNs;
  if (atStep)
    return {
      type: 'disk-operation',
      at: atStep,
      ...given({ timeoutNs: waitNs, orSkip: whileLagging }),
    };
  if (afterWrites) return { type: 'disk-writes', ...afterWrites };
  if (fault.afterTakeover) return { type: 'takeover' };
  if (onMessage)
    return { type: 'message', message: onMessage, timeoutNs, ...given({ orOperation: after }) };
  if (after !== undefined)
    return {
      type: 'operation',
      name: after,
      timeoutNs,
      ...(fault.afterOnNode && { onNode: true }),
    };
  return fault.episode && { type: 'busy', timeoutNs: waitNs ?? 0 };
}

function readEnd(fault: FlatFault): End {
  const { failoverLimitNs, handover, adaptive } = fault;
  if (failoverLimitNs !== undefined) return { type: 'failover', limitNs: failoverLimitNs };
  if (handover) {
    const { settleNs: _, floods: __, completes: ___, ...takeover } = handover;
    return { type: 'takeover', ...takeover };
  }
  if (fault.afterWrites) return { type: 'crash' };
  if (fault.params?.['outage'] === 1) return { type: 'outage' };
  if (fault.encloses) return { type: 'enclosed' };
  if (fault.untilLast) return { type: 'last' };
  return adaptive ? { type: 'reaction', ...adaptive } : { type: 'duration' };
}

function readActivities({ bulk, maintenance }: FlatFault): Activity[] | undefined {
  const activities: Activity[] = [];
  if (bulk) activities.push({ type: 'large-values', ...bulk });
  if (maintenance !== undefined) activities.push({ type: 'maintenance', name: maintenance });
  return activities.length === 0 ? undefined : activities;
}

function readPart({ handover, episode, repetition }: FlatFault): Part | undefined {
  if (handover)
    return {
      type: 'handover',
      ...given({ floods: handover.floods, completes: handover.completes }),
    };
  if (episode) {
    const { leaders: _, ...rest } = episode;
    return { type: 'episode', ...rest };
  }
  return repetition === undefined ? undefined : { type: 'repetition', number: repetition };
}
