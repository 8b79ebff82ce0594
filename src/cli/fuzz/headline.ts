import { count, duration, plural } from '../../base/format.ts';
import { formatEstimate } from '../../base/time-left.ts';
import { formatGroups, listNodes } from '../../nemesis/groups.ts';
import { nameSystem } from '../../runner/plan/system-name.ts';
import type { Line } from '../../report/text.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { expectDurationMs, hasOpsTarget } from './run-length.ts';
import { describePlacement } from '../../cluster/regions/regions.ts';
import { isLibrary, isUnmanaged } from '../../base/deployment-facts.ts';

/**
 * Formats the first line of a run, such as `hermes fuzz · seed 7 · hermes protocol, 5 nodes, netns · rmw on 10 keys at a time ·
 * 5 clients, 2,000 operations`.
 */
export function headline(plan: Plan, seeds = `seed ${plan.seed}`): string {
  const { workload, clients } = plan;
  return [
    'hermes fuzz',
    seeds,
    describeSystem(plan),
    ...(plan.suite?.mode === 'commands'
      ? [`up to ${plural(clients.count, 'command')} at a time for ${duration(plan.timeLimitMs)}`]
      : (plan.comparison ?? plan.steps)?.isAlone
        ? [`the steps of ${workload.name}`]
        : [
            `${workload.name} on ${plural(workload.keys, 'key')} at a time`,
            `${plural(clients.count, 'client')}, ${describeLoad(plan)}`,
          ]),
  ].join(' · ');
}

const LONG_RUN_MS = 300_000;

function describeLoad(plan: Plan): string {
  const { upgrade, untilHealed, ops } = plan;
  if (upgrade !== undefined) return `until the upgrade to ${upgrade.version ?? upgrade.path} ends`;
  if (untilHealed !== undefined) return 'until the faults end';
  const expectedMs = expectDurationMs(plan) ?? 0;
  const length = formatEstimate(expectedMs);
  if (!hasOpsTarget(plan)) return length ?? 'until the faults end';
  const advice = expectedMs > LONG_RUN_MS ? ' (a higher --rate shortens it)' : '';
  return `${count(ops)} operations${length === undefined ? '' : `, ${length}`}${advice}`;
}

function describeSystem(plan: Plan): string {
  if (isLibrary(plan)) return 'a library';
  const name = nameSystem(plan);
  const system = plan.bugs.length > 0 ? `${name} with ${plan.bugs.join(', ')}` : name;
  if (plan.services?.processes && !plan.exact)
    return `${system}, ${plural(plan.services.processes.ports.length, 'process', 'processes')}`;
  const size =
    plan.services === undefined
      ? plan.workload.isTest && isUnmanaged(plan)
        ? plural(plan.nodes.length, 'service')
        : describePlacement(plan.nodes.length, plan.regions)
      : plural(listNodes(plan.services).length, 'service');
  const hosts = plan.hosts === undefined ? '' : ` on ${plan.hosts.join(', ')}`;
  return `${system}, ${size}, ${plan.exact ? 'exact' : plan.runtime}${hosts}`;
}

/** Describes how hermes understood a cluster that the user brought: its groups of services, and what is checked. */
export function describeUserCluster({
  flags,
  services,
  mode,
  expect,
  checks,
  workload,
  suite,
}: Plan): string[] {
  if (flags === undefined && services === undefined) return [];
  const {
    groups = [],
    aimed = [],
    spared = [],
    jobs = [],
    copied = [],
    reasons = {},
    application = [],
  } = services ?? {};
  const isAimed = aimed.length < groups.flat().length;
  const promises = (checks ?? mode?.promises ?? ['linearizable']).join(', ');
  const rows: Line[] = [
    ['groups', formatGroups(groups)],
    ['app', application.filter((node) => !spared.includes(node)).join(' ')],
    ['aim', isAimed ? aimed.join(' ') : ''],
    ['spared', describeSpared(spared, reasons)],
    ['jobs', jobs.join(' ')],
    ['copied', copied.length === 0 ? '' : `${copied.join(' ')} (the originals stay unchanged)`],
    [
      'expects',
      workload.isTest || suite?.mode === 'commands'
        ? ''
        : (expect?.join(', ') ?? `${promises} (change with --expect)`),
    ],
  ];
  return rows
    .filter(([, text]) => text !== '')
    .map(([label, text]) => `  ${label.padEnd(8)}${text}`);
}

function describeSpared(
  spared: readonly string[],
  reasons: Readonly<Record<string, string>>,
): string {
  const parts = [...Map.groupBy(spared, (node) => reasons[node])].map(
    ([reason, nodes]) => `${nodes.join(' ')}${reason === undefined ? '' : ` (${reason})`}`,
  );
  return `${parts.join(', ')}${Object.keys(reasons).length > 0 ? '; --aim includes them' : ''}`;
}
