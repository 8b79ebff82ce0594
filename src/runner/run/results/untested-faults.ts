/** Lists the faults that a run left out, so that a pass does not suggest more than it tested. */
import { joinList } from '../../../base/format.ts';
import { hasHandovers } from '../../../nemesis/fault.ts';
import { findWait } from '../../../nemesis/timing-access.ts';
import { FAULT_KINDS, type FaultKind, KINDS, listKindsNeeding } from '../../../nemesis/kinds.ts';
import { EXCLUDED } from '../../../nemesis/support.ts';
import type { PlanContext } from '../../plan/plan-context.ts';
import type { Plan } from '../../plan/plan.ts';
import { listUntried } from '../faults/coverage.ts';
import { listUntestedPhases } from '../episodes/episodes.ts';
import type { FaultRecord } from '../faults/fault-record.ts';
import { listUndeclared, listUnused } from './untested-declarations.ts';

/** Returns the supported or required kinds that never took effect, after the services that never restarted although others did. */
export function listUntestedFaults(
  plan: Plan,
  faults: readonly FaultRecord[],
  context: PlanContext,
): string[] {
  const { services, owedFaults = [], omittedActions = {} } = plan;
  const { capabilities } = context;
  const effective = faults.filter(({ bitten }) => bitten);
  // A default run would have these kinds if the machine supported them, such as a power loss without FUSE.
  const unsupported = listKindsNeeding('mountedDisks', 'faultPoints').filter(
    (kind) => kind in omittedActions && capabilities[kind] !== true,
  );
  const isExpected = (kind: FaultKind): boolean =>
    [true, EXCLUDED].includes(capabilities[kind]) ||
    owedFaults.some((required) => required.kind === kind);
  const kinds = FAULT_KINDS.filter(
    (kind) =>
      KINDS[kind].common &&
      isExpected(kind) &&
      !unsupported.includes(kind) &&
      !effective.some(({ fault }) => fault.kind === kind),
  );
  const restarted = effective.flatMap(({ fault, nodes, counters }) =>
    KINDS[fault.kind].restarts || 'killed' in counters ? nodes : [],
  );
  const neverRestarted = (services?.groups ?? [])
    .filter((group) => restarted.length > 0 && !group.some((node) => restarted.includes(node)))
    .flat();
  const hasLinks = capabilities.partition === true && (services?.aimed ?? plan.nodes).length > 1;
  const hasDelay =
    plan.regions !== undefined || effective.some(({ fault }) => fault.shape === 'delay');
  return [
    ...neverRestarted.map((node) => `restart of ${node}`),
    ...kinds,
    ...Array.from(
      Map.groupBy(unsupported, (kind) => omittedActions[kind]),
      ([reason, same]) => `${joinList(same)} (${reason})`,
    ),
    ...(hasLinks && !hasDelay && !plan.workload.isTest ? ['link:delay'] : []),
    ...(hasHandovers(plan.faults) ? listUntestedScripts(plan, faults) : []),
    ...listUntestedPhases(plan, faults, context),
    ...listUnused(plan, faults, context),
    ...listUndeclared(plan, context),
  ];
}

/** Returns the handover scripts that were impossible or did not fit, and their crash if it never took effect. */
function listUntestedScripts(
  { sequences = [], faults: planned }: Plan,
  faults: readonly FaultRecord[],
): string[] {
  const untried = sequences.filter(({ name }) => listUntried([name], faults).length > 0);
  const groups = Map.groupBy(untried, ({ obstacle }) => obstacle ?? 'the run was too short');
  const lacksCrash =
    !untried.some(({ obstacle }) => obstacle === undefined) &&
    planned.some((fault) => findWait(fault, 'disk-writes')) &&
    !faults.some(({ fault, bitten }) => findWait(fault, 'disk-writes') && bitten);
  return [
    ...Array.from(groups, ([reason, group]) => {
      const names = joinList(group.map(({ name }) => `"${name}"`));
      return `the partition sequences ${names} (${reason})`;
    }),
    ...(lacksCrash ? ['a crash after a disk write (none was observed in the data directory)'] : []),
  ];
}
