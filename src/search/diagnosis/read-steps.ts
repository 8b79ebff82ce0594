/** Reads the faults of a run from its history, because a run that shares its cluster gets the faults of another plan. */
import { given } from '../../base/given.ts';
import type { NemesisEvent } from '../../history/event.ts';
import type { Fault, FaultKind, FaultReport } from '../../nemesis/fault.ts';
import type { Waits } from '../../nemesis/timing.ts';
import {
  findProlongation,
  findWait,
  isHandover,
  isInEpisode,
  listPrincipals,
} from '../../nemesis/timing-access.ts';
import type { FaultSummary } from '../../nemesis/fault-summary.ts';
import { migrateFault } from '../../runner/run/results/migrate-fault.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { nameStem } from '../../cluster/roles/evidence.ts';
import { nameInPart, type Step } from './recipe.ts';

/** These shapes are the same as `one` if they affect a single node, as they do in a cluster of three. */
const SMALL_GROUPS: ReadonlySet<string> = new Set(['minority', 'halves', 'majority']);

/** Returns one step for the handovers, and a background step for each other shape of fault in them and in the episodes. */
export function summarizeHandovers(steps: readonly Step[]): Step[] {
  return steps
    .filter((step) => step === steps.find((other) => nameInPart(other) === nameInPart(step)))
    .map((step) => (isHandover(step) ? step : { ...step, isBackground: true }));
}

/** Returns the faults that started, except for those that demonstrably had no effect. */
export function readSteps(plan: Plan, events: readonly NemesisEvent[]): Step[] {
  const planned = listPlanned(plan);
  return [...Map.groupBy(events, ({ value }) => value.id).values()].flatMap(([start, stop]) =>
    start?.f.startsWith('start ') === true && mayHaveEffect(stop)
      ? toStep(plan, planned, start, stop)
      : [],
  );
}

/** A request to remove a member may change a node's state even if the removal never commits. */
function mayHaveEffect(stop: NemesisEvent | undefined): boolean {
  const { bitten, counters } = (stop?.value ?? {}) as Partial<FaultReport>;
  return bitten !== false || (counters?.['requested'] ?? 0) > 0 || counters?.['left'] === 0;
}

/** A step occurs on its own, so the companion in an episode waits as the fault that it accompanied did. */
function listPlanned({ faults }: Plan): Fault[] {
  return listPrincipals(faults).map(({ due, waits }, i) => {
    const fault = faults[i] as Fault;
    return isInEpisode(fault) ? { ...fault, due, waits } : fault;
  });
}

function toStep(
  plan: Plan,
  faults: readonly Fault[],
  start: NemesisEvent,
  stop: NemesisEvent | undefined,
): Step {
  const { id, nodes, links, shape } = start.value as NemesisEvent['value'] & FaultSummary;
  const kind = start.f.slice('start '.length) as FaultKind;
  const planned = faults.find((each) => each.id === id && each.kind === kind);
  const endNs = Number(stop?.value['endedNs'] ?? start.time);
  // The end of the run may have cut the fault short.
  const hasFixedLength = planned?.end.type !== 'reaction' && planned?.end.type !== 'failover';
  const plannedNs = hasFixedLength || !stop ? planned?.forNs : undefined;
  const prolongedNs = planned && findProlongation(planned) ? endNs - start.time : 0;
  const target = nodes[0] ?? links[0]?.[0];
  const hasRoles = (plan.services?.groups.length ?? 0) > 1;
  const recorded = migrateFault({
    ...(start.value as NemesisEvent['value'] & FaultSummary),
    kind,
    shape: nodes.length === 1 && SMALL_GROUPS.has(shape) ? 'one' : shape,
    nodes: target === undefined && kind !== 'custom' ? 'leader' : nodes,
    atNs: start.time,
    forNs: Math.max(1e6, plannedNs ?? endNs - start.time, prolongedNs),
  });
  return {
    ...recorded,
    ...(planned && { due: planned.due, waits: readWaits(recorded, planned) }),
    ...given({ part: planned?.part, healing: planned?.healing }),
    healNs: Math.max(0, (stop?.time ?? endNs) - endNs),
    ...(hasRoles && target !== undefined && { role: nameStem(target) }),
    ...(planned?.atNs === 0 && planned.due.type !== 'time' && { isBackground: true }),
  };
}

/** A step waits for the disk operation that its crash has interrupted. The next sync of a file stays the trigger even if it never came. */
function readWaits(recorded: Fault, planned: Fault): Waits {
  const { at, timeoutNs } = findWait(planned, 'disk-operation') ?? {};
  if (at === undefined) return recorded.waits.length > 0 ? recorded.waits : planned.waits;
  const actual = at.sameFile ? at : findWait(recorded, 'disk-operation')?.at;
  return actual === undefined
    ? []
    : [{ type: 'disk-operation', at: actual, ...given({ timeoutNs }) }];
}
