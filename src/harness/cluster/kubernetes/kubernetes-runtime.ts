/** The runtime of `--kubernetes` and `--selector`. */
import { fromKeys } from '../../../base/from-keys.ts';
import { listSecrets } from '../../../base/secrets.ts';
import type { Runtime } from '../../target.ts';
import { parseAddressList } from '../../target/address.ts';
import type { Layout } from '../compose/layout.ts';
import { createRuntime } from '../create-runtime.ts';
import type { KubernetesConfig } from './kubernetes-driver.ts';
import { planLayout } from './layout.ts';
import { rememberObjectSecrets } from './secrets.ts';
import type { KubernetesSettings, Survey } from './survey.ts';

/** The driver's own timeouts are shorter, and name the cause. */
const TIMEOUTS_MS = { network: 1_200_000, start: 600_000, ready: 120_000 };

export function kubernetesRuntime(
  survey: Survey,
  settings: KubernetesSettings,
): { readonly runtime: Runtime; readonly layout: Layout } {
  const { objects, members, packets, context } = survey;
  objects?.forEach(rememberObjectSecrets);
  const roles = planLayout(survey, parseAddressList(settings.address ?? '').hosts, settings);
  const kubernetes = {
    existing: objects === undefined,
    volatile: members
      .filter(
        ({ name, isPersistent }) =>
          !isPersistent && roles.data?.includes(name) && roles.aimed.includes(name),
      )
      .map(({ name }) => name),
  };
  const layout = { ...roles, kubernetes };
  const runtime = createRuntime({ name: 'kubernetes', isRemote: async () => true }, async () => ({
    ...{
      driver: 'kubernetes/kubernetes-driver',
      layout,
      packets,
      timeoutsMs: TIMEOUTS_MS,
      hasControllers: true,
    },
    location: `in the Kubernetes context ${context}`,
    firstPhase: objects === undefined ? 'gateway pod' : 'namespace, images and pods',
    limits: listLimits(survey, layout),
    options: {
      ...survey,
      layout,
      secrets: listSecrets(),
      defersAgents: kubernetes.existing && settings.nemesis?.includes('none') === true,
    } satisfies KubernetesConfig,
  }));
  return { runtime, layout };
}

/** Returns the faults that do not work on this deployment, each with the reason. */
function listLimits(
  { members, excluded, packets, signals, unpatchable }: Survey,
  layout: Layout,
): Readonly<Record<string, string>> {
  const aimed = members.filter(({ name }) => layout.aimed.includes(name));
  const others = [...excluded, ...members.filter((member) => !aimed.includes(member))];
  const unowned = aimed.find(({ owner }) => owner === undefined);
  const fixed = aimed.find(({ canRollOut }) => !canRollOut);
  const sibling = others.find(({ owner }) => aimed.some((member) => member.owner === owner));
  return {
    ...fromKeys(
      ['member', 'clock', 'disk', 'power', 'corrupt', 'messages'],
      () => 'it is not available on Kubernetes',
    ),
    ...(typeof packets === 'string' &&
      fromKeys(['partition', 'disconnect', 'link'], () => packets)),
    ...(typeof packets === 'object' &&
      packets.disconnect !== true && { disconnect: packets.disconnect }),
    ...(signals !== true &&
      fromKeys(['pause', 'kill', 'throttle', 'partition:restart'], () => signals)),
    ...(unowned && { delete: `no controller would replace the pod ${unowned.name}` }),
    ...(unpatchable.length > 0 && {
      rollout: `you may not patch a ${unpatchable.join(' or ')}; see examples/kubernetes/rbac.yaml`,
    }),
    ...(sibling && { rollout: `it would also replace ${sibling.name}, which faults must spare` }),
    ...(fixed && { rollout: `kubectl rollout restart does not control the pod ${fixed.name}` }),
  };
}
