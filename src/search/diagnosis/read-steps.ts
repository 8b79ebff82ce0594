/** Reads the faults of a run from its history, because a run that shares its cluster gets the faults of another plan. */
import { given } from '../../base/given.ts';
import type { NemesisEvent } from '../../history/event.ts';
import type { Fault, FaultKind, FaultReport } from '../../nemesis/fault.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { nameStem } from '../../cluster/roles/evidence.ts';
import { nameInPart, type Step } from './recipe.ts';

/** These shapes are the same as `one` if they affect a single node, as they do in a cluster of three. */
const SMALL_GROUPS: ReadonlySet<string> = new Set(['minority', 'halves', 'majority']);

/** Returns one step for the handovers, and a background step for each other shape of fault in them and in the episodes. */
export function summarizeHandovers(steps: readonly Step[]): Step[] {
  return steps
    .filter((step) => step === steps.find((other) => nameInPart(other) === nameInPart(step)))
    .map((step) => (step.handover === undefined ? { ...step, isBackground: true } : step));
}

/** Returns the faults that started, except for those that demonstrably had no effect. */
export function readSteps(plan: Plan, events: readonly NemesisEvent[]): Step[] {
  return [...Map.groupBy(events, ({ value }) => value.id).values()].flatMap(([start, stop]) =>
    start?.f.startsWith('start ') === true && mayHaveEffect(stop) ? toStep(plan, start, stop) : [],
  );
}

/** A request to remove a member may change a node's state even if the removal never commits. */
function mayHaveEffect(stop: NemesisEvent | undefined): boolean {
  const { bitten, counters } = (stop?.value ?? {}) as Partial<FaultReport>;
  return bitten !== false || (counters?.['requested'] ?? 0) > 0 || counters?.['left'] === 0;
}

function toStep(plan: Plan, start: NemesisEvent, stop: NemesisEvent | undefined): Step {
  const { id, nodes, links, shape, params, maintenance } = start.value as NemesisEvent['value'] &
    Fault;
  const kind = start.f.slice('start '.length) as FaultKind;
  const planned = plan.faults.find((each) => each.id === id && each.kind === kind);
  const endNs = Number(stop?.value['endedNs'] ?? start.time);
  // The end of the run may have cut the fault short.
  const hasFixedLength = planned?.adaptive === undefined && planned?.failoverLimitNs === undefined;
  const plannedNs = hasFixedLength || !stop ? planned?.forNs : undefined;
  const { awaitsRestart, awaitsServices, checksRecovery, afterWrites } = planned ?? {};
  const { after, afterOnNode, waitNs, recoveryNs, preemptsAfterNs, handover } = planned ?? {};
  const target = nodes[0] ?? links[0]?.[0];
  const hasRoles = (plan.services?.groups.length ?? 0) > 1;
  return {
    id,
    kind,
    shape: nodes.length === 1 && SMALL_GROUPS.has(shape) ? 'one' : shape,
    nodes: target === undefined && kind !== 'custom' ? 'leader' : nodes,
    links,
    params,
    atNs: start.time,
    forNs: Math.max(1e6, plannedNs ?? endNs - start.time),
    healNs: Math.max(0, (stop?.time ?? endNs) - endNs),
    ...given({ awaitsRestart, awaitsServices, checksRecovery, afterWrites }),
    ...given({ after, afterOnNode, waitNs, recoveryNs, preemptsAfterNs, handover }),
    ...given({ atStep: readTrigger(start, planned), maintenance, episode: planned?.episode }),
    ...(hasRoles && target !== undefined && { role: nameStem(target) }),
    ...(planned?.atNs === 0 && planned.sequence !== undefined && { isBackground: true }),
  };
}

/** Returns the step that a crash has interrupted. The next sync of a file stays the trigger even if it never came. */
function readTrigger({ value }: NemesisEvent, planned: Fault | undefined): Fault['atStep'] {
  return planned?.atStep?.sameFile ? planned.atStep : (value['atStep'] as Fault['atStep']);
}
