/** Decides which actions the declarations of a target permit in the episodes of a plain run, and how many operations they get. */
import { isSimulated, ownsNodes } from '../../base/deployment-facts.ts';
import { fromKeys } from '../../base/from-keys.ts';
import { given } from '../../base/given.ts';
import { findEpisodesNs, scheduleEndNs } from '../../nemesis/fault.ts';
import {
  ACTION_NAMES,
  type EpisodeOptions,
  RESTART,
} from '../../nemesis/schedules/episode-schedule.ts';
import type { HandoverOptions } from '../../nemesis/schedules/handover-schedule.ts';
import {
  type FaultPlanning,
  findDataLocation,
  hasDynamicQuorum,
  type PlanContext,
} from './plan-context.ts';
import { planInitialCheck } from './plan-phases.ts';
import type { PlanRequest } from './plan-request.ts';
import { planMix } from './plan-workload.ts';
import type { Plan } from './plan.ts';

/** The handovers need all the operations of a smaller load. */
const MIN_OPS = 2000;
/** Without a time limit, the episodes get a third of the operations, up to this number. */
const MAX_EPISODE_OPS = 6000;
/** The updates whose effect a read can confirm. */
const READABLE_UPDATES: readonly string[] = ['write', 'cas', 'getset', 'add', 'append'];

export function planEpisodes(
  request: PlanRequest,
  planning: FaultPlanning,
  { data, membership, crashAll }: HandoverOptions,
  isFragile: boolean,
): EpisodeOptions {
  const { context } = planning;
  const lack = (kind: 'kill' | 'pause'): string | undefined =>
    context.capabilities[kind] === true ? undefined : `${kind} is not supported here`;
  const obstacles = {
    kill: lack('kill') ?? (data === undefined ? explainNoKills(request, context) : undefined),
    pause: lack('pause'),
    'isolation with a pause': lack('pause'),
    removal: membership === undefined ? explainNoRemovals(request, context) : undefined,
    [RESTART]:
      crashAll === undefined
        ? 'not all nodes may crash at once'
        : explainKeptKnobs(request, planning),
    ...((request.ops ?? MIN_OPS) < MIN_OPS &&
      fromKeys(ACTION_NAMES, () => `they need --ops ${MIN_OPS}`)),
  };
  const knowsLeader = context.subject.target.leader !== undefined;
  return { obstacles: given(obstacles) as Record<string, string>, knowsLeader, isFragile };
}

/** Returns the operations that the handovers leave to the episodes. */
export function countEpisodeOps({ ops, faults }: Pick<Plan, 'ops' | 'faults'>): number {
  const fromNs = findEpisodesNs(faults);
  if (fromNs === undefined) return 0;
  const fillsTime = faults.some(({ episode, deadlineNs }) => episode && deadlineNs !== undefined);
  return fillsTime ? Math.floor(ops * (1 - fromNs / scheduleEndNs(faults))) : reserveOps(ops);
}

export function reserveOps(ops: number): number {
  return ops < MIN_OPS ? 0 : Math.min(Math.floor(ops / 3), MAX_EPISODE_OPS);
}

/** Returns the total of which `reserveOps` leaves the handovers their operations. */
export function addEpisodeOps(handoverOps: number): number {
  return handoverOps + Math.min(Math.floor(handoverOps / 2), MAX_EPISODE_OPS);
}

function explainNoKills({ mode }: PlanRequest, context: PlanContext): string {
  if (hasDynamicQuorum(mode, context)) return 'the quorum follows the membership';
  return findDataLocation(mode, context) === 'memory'
    ? 'a follower cannot show that it has copied the data'
    : 'the target does not declare where it keeps its data';
}

function explainNoRemovals({ membership, valueBytes }: PlanRequest, context: PlanContext): string {
  if (membership === false) return 'it is turned off by --no-membership';
  if (valueBytes) return 'it is turned off by --value-size';
  return ownsNodes(context) ? 'this mode does not tolerate it' : 'needs nodes that the run starts';
}

function explainKeptKnobs(
  request: PlanRequest,
  { context, temporaryKnobs = [] }: FaultPlanning,
): string | undefined {
  if (temporaryKnobs.length === 0) return 'no knob can change during a run';
  if (isSimulated(context)) return 'simulated nodes keep their settings';
  if (context.subject.trustedClient) return undefined;
  const mix = planMix(request.mix, context.workload, context);
  const { operations = [] } = planInitialCheck(request, context, mix, 1).initialCheck ?? {};
  const canRead =
    operations.includes('read') && operations.some((f) => READABLE_UPDATES.includes(f));
  if (canRead || operations.includes('txn')) return context.defaultsProblem;
  return 'the workload cannot show that the data survives a change of the settings';
}
