/** The runtime of `--kubernetes` and `--selector`. */
import { fromKeys } from '../../base/from-keys.ts';
import { listKindsNeeding } from '../../nemesis/kinds.ts';
import type { Runtime } from '../runtime.ts';
import type { Layout } from '../roles/layout.ts';
import { createRuntime } from '../create-runtime.ts';
import { planLayout } from './layout.ts';
import { rememberObjectSecrets } from './secrets.ts';
import type { KubernetesSettings, Survey } from './survey.ts';

/** With `defersAgents`, a pod gets an agent only once a fault needs it. */
export type KubernetesConfig = Survey & {
  layout: Layout;
  defersAgents: boolean;
};

/** The driver's own timeouts are shorter, and name the cause. */
const TIMEOUTS_MS = { network: 1_200_000, start: 600_000, ready: 120_000 };
const UNSUPPORTED = listKindsNeeding(
  'members',
  'faultPoints',
  'mountedDisks',
  'dataFiles',
  'messages',
);

export function kubernetesRuntime(survey: Survey, request: KubernetesSettings): [Runtime, Layout] {
  const { objects, members, packets, context } = survey;
  objects?.forEach(rememberObjectSecrets);
  const roles = planLayout(survey, request, request.address);
  const data = members.filter(
    ({ name }) => roles.data?.includes(name) && roles.aimed.includes(name),
  );
  const volatile = data.filter(({ isPersistent }) => !isPersistent).map(({ name }) => name);
  const withoutVolume = data.filter(({ hasVolume }) => !hasVolume).map(({ name }) => name);
  const hasFixedNamespace = survey.namespace !== undefined;
  const layout = {
    ...roles,
    warnings: [...survey.warnings, ...roles.warnings],
    kubernetes: { existing: !objects, hasFixedNamespace, volatile, withoutVolume },
  };
  const defersAgents = !objects && request.nemesis?.includes('none') === true;
  const runtime = createRuntime({ name: 'kubernetes', isRemote: async () => true }, async () => ({
    driver: 'kubernetes/kubernetes-driver',
    layout,
    packets,
    timeoutsMs: TIMEOUTS_MS,
    hasControllers: true,
    limits: listLimits(survey, layout),
    location: `in the Kubernetes context ${context}`,
    firstPhase: objects === undefined ? 'gateway and agents' : 'namespace, images and pods',
    options: { ...survey, layout, defersAgents } satisfies KubernetesConfig,
  }));
  return [runtime, layout];
}

/** Returns the faults that do not work on this deployment, each with the reason. */
function listLimits(survey: Survey, layout: Layout): Readonly<Record<string, string>> {
  const { members, excluded, packets, signals, mayPatch } = survey;
  const aimed = members.filter(({ name }) => layout.aimed.includes(name));
  const others = [...excluded, ...members.filter((member) => !aimed.includes(member))];
  const unowned = aimed.find(({ owner }) => owner === undefined);
  const fixed = aimed.find(({ canRollOut }) => !canRollOut);
  const sibling = others.find(({ owner }) => aimed.some((member) => member.owner === owner));
  const limit = (reason: unknown, ...kinds: string[]): object =>
    typeof reason === 'string' ? fromKeys(kinds, () => reason) : {};
  return {
    ...limit('it is not available on Kubernetes', ...UNSUPPORTED),
    ...limit(packets, ...listKindsNeeding('cut', 'link')),
    ...limit(
      typeof packets === 'string' ? packets : packets.disconnect,
      ...listKindsNeeding('reset'),
    ),
    ...limit(signals, ...listKindsNeeding('program'), 'partition:restart'),
    ...(unowned && { delete: `no controller would replace the pod ${unowned.name}` }),
    ...(!mayPatch && { rollout: 'your Role does not allow patching the workloads' }),
    ...(sibling && { rollout: `it would also replace ${sibling.name}, which faults must spare` }),
    ...(fixed && { rollout: `kubectl rollout restart does not control the pod ${fixed.name}` }),
  };
}
