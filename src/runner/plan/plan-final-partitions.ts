/** Plans the final partitions, in which each minority is cut off in turn while the other nodes read every key again. */
import { isSimulated } from '../../base/deployment-facts.ts';
import type { NodeName } from '../../base/operation.ts';
import { cut, inOrder, linkSelection, minority } from '../../nemesis/draw.ts';
import { applyExclusions } from '../../nemesis/exclusions.ts';
import { type Fault, findLastId, nameKind } from '../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../nemesis/timing.ts';
import type { HandoverOptions } from '../../nemesis/schedules/handover-schedule.ts';
import { needsReplicationWait, selectChecks } from './history-header.ts';
import type { Plan } from './plan.ts';
import type { PlanContext } from './plan-context.ts';

/** A majority may take this many failovers to serve its next read. */
const LIMIT_FAILOVERS = 3;

/** Returns the plan with the final partitions, if its run can have them and needs them. */
export function addFinalPartitions(
  plan: Plan,
  handovers: HandoverOptions | undefined,
  context: PlanContext,
): Plan {
  if (
    handovers === undefined ||
    !hasScripts(plan, handovers) ||
    !needsFinalPartitions(plan, context)
  )
    return plan;
  // The retries of ineffective kinds take the ids after those of the schedule.
  const firstId = findLastId(plan.faults) + new Set(plan.faults.map(nameKind)).size + 1;
  const partitions = listPartitions(handovers, firstId).filter(({ nodes }) =>
    plan.nodes.some((node) => !nodes.includes(node)),
  );
  const tour = applyExclusions(partitions, plan.services?.exclusions);
  return { ...plan, final: { ...plan.final, tour } };
}

/** Only a system that gets scripted handovers can change its majority without first copying its data or restoring its quorum. */
function hasScripts({ faults }: Plan, { data, dynamicQuorum }: HandoverOptions): boolean {
  return (
    data !== 'memory' &&
    !dynamicQuorum &&
    faults.some(({ end }) => end.type === 'takeover' && end.maxNs)
  );
}

/** The simulator and `peek` compare the replicas directly. Reads that are marked as final promise a healed network. */
function needsFinalPartitions(plan: Plan, context: PlanContext): boolean {
  const { workload, subject } = context;
  if (isSimulated(context) || subject.target.peek !== undefined) return false;
  if (plan.final.skipsReads || plan.workload.isTest || workload.final !== undefined) return false;
  return !needsReplicationWait(selectChecks(plan, workload));
}

/** Consecutive majorities share as few nodes as possible, so that the leader changes as it does in the handovers. */
function listPartitions(
  { replicas, bystanders, failoverNs }: HandoverOptions,
  firstId: number,
): Fault[] {
  const size = minority(replicas.length);
  const ring: NodeName[] = [...replicas, ...replicas];
  return replicas.map((_, turn) => {
    const first = (turn * size) % replicas.length;
    const cutOff = inOrder(ring.slice(first, first + size), replicas);
    const others = [...replicas, ...bystanders].filter((node) => !cutOff.includes(node));
    return {
      ...ON_SCHEDULE,
      ...linkSelection(cut(cutOff, others), cutOff),
      id: firstId + turn,
      kind: 'partition',
      shape: 'majority',
      atNs: 0,
      forNs: LIMIT_FAILOVERS * failoverNs,
    };
  });
}
