import { joinList } from '../../base/format.ts';
import { listUnfaulted, type NodeGroups } from '../../nemesis/groups.ts';
import { KINDS } from '../../nemesis/kinds.ts';
import { listUnplanned } from '../requirements/required-faults.ts';
import type { Subject } from './subject.ts';
import { findDataLocation } from './plan-context.ts';
import { UNLIMITED_OPS } from './plan-limits.ts';
import { warnOfReducedSize } from './plan-payloads.ts';
import type { Plan } from './plan.ts';
import { holdsUserData, isThirdParty } from '../../base/deployment-facts.ts';
import { findWait } from '../../nemesis/timing-access.ts';

/** Returns the limitations of a run. They are printed before it starts and again with its verdict. */
export function listWarnings(plan: Plan, subject: Subject): string[] {
  const { faults, services } = plan;
  const unfaulted =
    services === undefined || faults.length === 0 ? [] : listUnfaulted(faults, services);
  return [
    ...(services?.warnings ?? []),
    ...warnOfUnplanned(plan),
    ...warnOfRestarts(plan, subject),
    ...warnOfDataLoss(plan, subject),
    ...warnOfReducedSize(plan),
    ...(unfaulted.length > 0
      ? [
          `no fault of this run is aimed at ${unfaulted.join(', ')}; use --aim, --spare or a longer --time-limit`,
        ]
      : []),
    ...(services === undefined || faults.length === 0 ? [] : warnOfRoles(plan.nemesis, services)),
    ...new Set(faults.flatMap(({ kind }) => KINDS[kind].warning?.(subject.target) ?? [])),
    ...(plan.upgrade !== undefined && plan.ops < UNLIMITED_OPS
      ? ['with --ops, the load may end before the upgrade does']
      : []),
    ...(faults.filter((fault) => fault.kind === 'upgrade' && !findWait(fault, 'follower')).length >
    1
      ? [
          'the nodes are upgraded in a random order, although systems such as Redis and MySQL require the primary to be last',
        ]
      : []),
    ...(subject.warnings?.(plan) ?? []),
    ...(plan.client !== undefined && holdsUserData(plan)
      ? ['hermes cannot remove the keys that the --client program writes']
      : []),
    ...(plan.withheld ?? []).map(
      (f) => `${f} is left out because it affects the whole store; --allow-store-wide permits it`,
    ),
  ];
}

function warnOfUnplanned({ owedFaults = [], faults }: Plan): string[] {
  const names = listUnplanned(owedFaults, faults);
  if (names.length === 0) return [];
  return [
    `the schedule lacks the requested ${joinList(names)}, so this run alone cannot pass without --allow-missing-faults; try a longer --time-limit or another seed`,
  ];
}

function warnOfRestarts({ faults, services }: Plan, { target }: Subject): string[] {
  const { existing, volatile = [], withoutVolume = [] } = services?.kubernetes ?? {};
  const replaces = faults.some(({ kind }) => KINDS[kind].needs === 'controllers');
  const kills = faults.some(({ kind, shape }) => KINDS[kind].needsVolume || shape === 'restart');
  return [
    ...(replaces && volatile.length > 0
      ? [`without a persistent volume, a new pod of ${volatile.join(', ')} starts with no data`]
      : []),
    ...(kills && withoutVolume.length > 0
      ? [
          `without a writable volume, ${withoutVolume.join(', ')} restarts with no data after a kill`,
        ]
      : []),
    ...(existing && (replaces || kills) && target.restartHazard ? [target.restartHazard] : []),
  ];
}

/** Only a fault that the user has named can crash all nodes of such a target. The built-in store has its own warning. */
function warnOfDataLoss({ faults, mode }: Plan, subject: Subject): string[] {
  const crash = faults.find(({ kind, shape }) => KINDS[kind].restarts && shape === 'all');
  if (crash === undefined || !isThirdParty(subject.target)) return [];
  const { name } = subject.target;
  return findDataLocation(mode?.name, { subject, modes: subject.modes }) === 'memory'
    ? [`${name} declares that its data is in memory, so ${crash.kind}:all is expected to lose it`]
    : [];
}

function warnOfRoles(nemesis: Plan['nemesis'], { groups, aimed, data = [] }: NodeGroups): string[] {
  const areAllAlone =
    groups.length > 1 &&
    groups.every((group) => group.filter((node) => aimed.includes(node)).length <= 1);
  const quorumFaults = nemesis.filter((word) => /:.*\b(?:all|majority|halves)\b/.test(word));
  return [
    ...(data.length > 0 && !data.some((node) => aimed.includes(node))
      ? [
          `--aim or --spare keeps all faults away from ${data.join(', ')}, where the data seems to be`,
        ]
      : []),
    ...(areAllAlone && quorumFaults.length > 0
      ? [
          `every group has one service, so ${quorumFaults.join(', ')} affects one service at a time; join replicas with --group NAME=PATTERN`,
        ]
      : []),
  ];
}
