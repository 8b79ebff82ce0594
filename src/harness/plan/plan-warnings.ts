/** What a run of the plan cannot show; told before it begins and again beside its verdict. Pure. */
import { keepsPromises } from '../nemesis/promises.ts';
import { loadProtocol } from '../../kv/protocols/protocols.ts';
import type { Plan } from './plan.ts';

/** A sentence for each; none where nothing is wrong with the plan. */
export function warningsOf(plan: Plan): string[] {
  // These promises are about memory and leases. Other systems have disks and promises of their own.
  const broken = plan.protocol === '' ? undefined : keepsPromises(plan.faults, plan.nodes);
  return [
    ...(broken === undefined ? [] : [`the schedule breaks what the protocol relies on: ${broken}`]),
    ...hiddenBugs(plan),
    ...(plan.client !== undefined && plan.runtime.startsWith('address ')
      ? ['hermes cannot remove the keys that the --client program writes']
      : []),
    ...(plan.withheld ?? []).map(
      (f) => `${f} is left out because it affects the whole store; --allow-store-wide permits it`,
    ),
  ];
}

/** Planted bugs that no run of real replicas shows, with the way to see them where there is one. */
function hiddenBugs({ protocol, bugs, runtime }: Plan): string[] {
  if (runtime === 'sim') return [];
  const planted = loadProtocol(protocol)?.bugs.filter(({ name }) => bugs.includes(name)) ?? [];
  return planted.flatMap(({ name, zoo, run, explore }) => {
    if (run?.cannot === undefined) return [];
    const way =
      typeof explore === 'string'
        ? `. To see it: hermes explore --config ${explore} --bug ${zoo}`
        : '';
    return [`${name} cannot show on real replicas: ${run.cannot}${way}`];
  });
}
