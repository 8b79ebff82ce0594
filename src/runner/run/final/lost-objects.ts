/**
 * Checks that the objects that set-up has created, such as tables and streams, still exist at the end of a run. Without
 * them, operations fail instead of returning wrong values, so no checker of the history would see the loss.
 */
import { formatSeconds, joinList } from '../../../base/format.ts';
import type { NodeName } from '../../../base/operation.ts';
import { maskNumbers } from '../../../checkers/signature.ts';
import type { Anomaly } from '../../../checkers/verdict.ts';
import type { System } from '../../../cluster/system.ts';
import type { Fault } from '../../../nemesis/fault.ts';
import { killsNodes } from '../../../nemesis/constraints.ts';
import { findFaultCaveat, KINDS } from '../../../nemesis/kinds.ts';
import { sleep } from '../../clients/send.ts';
import { declaresDurability, findMode, type PlanContext } from '../../plan/plan-context.ts';
import type { Plan } from '../../plan/plan.ts';
import type { RunControls, RunExtension } from '../run-extension.ts';

export type InspectedRun = Pick<RunControls, 'nowNs' | 'isEndingEarly'> & {
  readonly system: Pick<System, 'nodes' | 'nowNs' | 'at' | 'session' | 'listObjects'>;
};

const RETRY_NS = 200e6;

export function createObjectCheck(plan: Plan, context: PlanContext): RunExtension | undefined {
  // The user's own code may remove an object on purpose.
  if (plan.workload.isTest || plan.suite !== undefined) return undefined;
  let created: readonly string[] = [];
  let run: RunControls;
  let anomaly: Anomaly | undefined;
  return {
    // Only an object that a node has shown counts, because a set-up may create less than the target can list.
    async prepare(system) {
      created = await listCreatedObjects(system);
    },
    start: (controls) => void (run = controls),
    conclude(done) {
      // Only the run's own plan has the final faults, which may be those of another run on the same cluster.
      if (created.length === 0 || mayLoseObjects(run.plan, context)) return done();
      void findLostObjects(run, created, plan.final.timeoutMs * 1e6).then((found) => {
        anomaly = found;
        done();
      });
    },
    listAnomalies: () => (anomaly === undefined ? [] : [anomaly]),
  };
}

/** Every node is asked, because the first to respond may be a replica that has not received the set-up yet. */
export async function listCreatedObjects(
  system: Pick<System, 'nodes' | 'listObjects'>,
): Promise<string[]> {
  const listings = system.nodes.flatMap((node) => system.listObjects?.(node).catch(() => []) ?? []);
  return [...new Set((await Promise.all(listings)).flat())];
}

/** Returns whether a fault has a caveat, or discards data that the system does not promise to keep. */
export function mayLoseObjects(plan: Plan, context: PlanContext): boolean {
  const mode = findMode(plan.mode?.name, context);
  if (mode !== undefined && plan.faults.some((fault) => findFaultCaveat(mode, fault))) return true;
  const needsDurability = (fault: Fault): boolean =>
    killsNodes(fault) || KINDS[fault.kind].needsDurability?.(fault.shape, true) === true;
  return plan.faults.some(needsDurability) && !declaresDurability(plan.mode?.name, context);
}

/** An object is lost if no node shows it until the timeout, and every node then responds without it. */
export async function findLostObjects(
  run: InspectedRun,
  created: readonly string[],
  timeoutNs: number,
): Promise<Anomaly | undefined> {
  const { system } = run;
  const sinceNs = run.nowNs();
  let lost = created;
  while (!run.isEndingEarly()) {
    const isLast = run.nowNs() >= sinceNs + timeoutNs;
    const responders: NodeName[] = [];
    for (const node of system.nodes) {
      const objects = await system.listObjects?.(node).catch(() => undefined);
      if (objects === undefined) continue;
      responders.push(node);
      lost = lost.filter((name) => !objects.includes(name));
      if (lost.length === 0) return undefined;
    }
    if (isLast && responders.length === system.nodes.length)
      return describeLoss(lost, responders, sinceNs, run.nowNs());
    // The other final phases report a system that does not respond.
    if (isLast || responders.length === 0) break;
    await sleep(system, RETRY_NS);
  }
  return undefined;
}

function describeLoss(
  objects: readonly string[],
  nodes: readonly NodeName[],
  sinceNs: number,
  untilNs: number,
): Anomaly {
  const pronoun = objects.length === 1 ? 'it' : 'them';
  return {
    type: 'lost-object',
    // The name of an object depends on whether runs share the cluster, so only the kind that precedes it is kept.
    form: maskNumbers((objects[0] as string).replace(/ .*/s, '')),
    why: `After the set-up, the system had ${joinList(objects)}. All faults were healed, but no node showed ${pronoun} from ${formatSeconds(sinceNs, 1)} to ${formatSeconds(untilNs, 1)} into the run. In the end, every node (${nodes.join(', ')}) reported ${pronoun} as not found.`,
    operations: [],
    detail: { objects, nodes, sinceNs, untilNs },
  };
}
