/** Plans the faults of a run, from an extension or the flags, and whether the load waits for them. */
import { EXCLUDED, isExcluded } from '../../nemesis/support.ts';
import {
  type Fault,
  type FaultKind,
  isDiskSchedule,
  numberFaults,
  type Schedule,
} from '../../nemesis/fault.ts';
import { findTrigger } from '../../nemesis/timing-access.ts';
import { ASSUMED_FAILOVER_MS } from '../../nemesis/schedules/assumed-failover.ts';
import { separateFaults } from '../../nemesis/schedules/upgrade-schedule.ts';
import { applyExclusions } from '../../nemesis/exclusions.ts';
import { classifyWords } from './nemesis-words.ts';
import type { Plan } from './plan.ts';
import type { DrawnFaults, FaultPlanning, PlanContext } from './plan-context.ts';
import { planFailover } from './plan-failover.ts';
import { planNemesis } from './plan-nemesis.ts';
import { planFailoverFaults } from './plan-outages.ts';
import type { PlanRequest } from './plan-request.ts';
import { isSimulated, isThirdParty, isUnmanaged } from '../../base/deployment-facts.ts';
import type { RequiredFault } from '../requirements/required-faults.ts';

/** How long a fault waits for the members of a dynamic quorum to rejoin. */
const SETTLE_NS = 60e9;

export interface PlannedFaults extends Schedule, Pick<DrawnFaults, 'required' | 'handovers'> {
  /** The requested faults, in the syntax of `--nemesis`. */
  readonly words: readonly string[];
  /** Whether the load ends with the last fault, instead of after a number of operations or seconds. */
  readonly untilHealed: boolean;
}

export function planFaults(request: PlanRequest, planning: FaultPlanning): PlannedFaults {
  const { context } = planning;
  const { extensions } = context;
  const { words, schedule, required, handovers } =
    extensions.find((each) => each.planFaults)?.planFaults?.(request, planning) ??
    planNemesis(request, planning);
  const exclusions = context.services?.exclusions;
  // Handovers, scripts and the user's nemeses choose their own shapes.
  const allowed = schedule.faults.filter((fault) => !isExcluded(context.capabilities, fault));
  const drawn = applyExclusions(allowed, exclusions);
  const hasPods = context.services?.kubernetes !== undefined;
  const hasLimit = request.timeLimitS !== undefined || request.ops !== undefined;
  const isTimed = context.nemeses.size > 0 || drawn.some(({ due }) => due.type !== 'time');
  // A fault that precedes the readmission of a member may take the majority away for good.
  const awaitsMembers = context.dynamicQuorum === true && !isTimed;
  const hasUnknownLength =
    awaitsMembers ||
    hasPods ||
    isDiskSchedule(drawn) ||
    extensions.some((each) => each.endsWithFaults);
  const untilHealed = hasUnknownLength && drawn.length > 0 && !hasLimit;
  // Kubernetes decides when a pod returns, so without a limit each fault waits for the previous one.
  const isSeparate = awaitsMembers || (untilHealed && hasPods && !isTimed);
  const spaced = isSeparate ? numberFaults(separateFaults(drawn)) : drawn;
  const usual = awaitsMembers ? spaced.map(withSettling) : spaced;
  const tests = applyExclusions(planFailoverFaults(request, planning, usual), exclusions);
  const faults = tests.length === 0 ? usual : numberFaults([...tests, ...usual]);
  const isWaived = ({ kind, origin }: RequiredFault): boolean =>
    schedule.skipped.some((each) => each.kind === kind && each.reason === EXCLUDED) ||
    context.capabilities[kind as FaultKind] === EXCLUDED ||
    (origin !== 'named' && hasKind(schedule.faults, kind) && !hasKind(drawn, kind));
  const remaining = required.filter((each) => !isWaived(each));
  const isDefault = classifyWords(request.nemesis, context).kinds === undefined;
  if (isDefault && schedule.skipped.some(({ kind }) => kind === 'partition'))
    remaining.push(...requireUnsupportedPartition(context));
  return { ...schedule, words, faults, required: remaining, handovers, untilHealed };
}

/**
 * Many bugs of replication need a partition, so a pass is weak if the runtime cannot inject one. That does not apply if
 * the user's own definition of the system rules partitions out on every machine.
 */
export function requireUnsupportedPartition(context: PlanContext): RequiredFault[] {
  const { capabilities, services, subject } = context;
  const isRuledOut =
    isUnmanaged(context) || services?.processes || subject.target.unable?.partition;
  if (capabilities.partition === true || capabilities.partition === EXCLUDED || isRuledOut)
    return [];
  return [{ kind: 'partition', origin: 'default', unsupported: capabilities.partition }];
}

/** A fault that has a trigger may be meant to interrupt the recovery. */
function withSettling(fault: Fault): Fault {
  if (findTrigger(fault) !== undefined) return fault;
  return {
    ...fault,
    waits: [{ type: 'settled', timeoutNs: SETTLE_NS, fallbackNs: 0 }, ...fault.waits],
  };
}

function hasKind(faults: readonly Fault[], kind: string): boolean {
  return faults.some((fault) => fault.kind === kind);
}

/** Plans how long a fault should last on a real third-party system. */
export function planOutlast(request: PlanRequest, context: PlanContext): Pick<Plan, 'outlastMs'> {
  if (!isThirdParty(context.subject.target) || isSimulated(context)) return {};
  return { outlastMs: planFailover(request, context) ?? ASSUMED_FAILOVER_MS.thirdParty };
}
