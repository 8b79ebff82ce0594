/** Learns what planning needs to know about a deployment on Kubernetes. All runs of a command share one survey. */
import { setTimeout as sleep } from 'node:timers/promises';
import { getOrCreate } from '../../../base/get-or-create.ts';
import { UserError } from '../../../base/user-error.ts';
import type { FaultScope } from '../../roles/scope.ts';
import { parseAddressList } from '../../target/address.ts';
import { logToStderr } from '../create-runtime.ts';
import { DEFAULT_AGENT_IMAGE } from './agent-script.ts';
import { confirmFaults } from './confirm.ts';
import type { Problem } from './diagnose.ts';
import { rejectHostAccess, rejectNamespace } from './guards.ts';
import { Kubectl, toConnection } from './kubectl.ts';
import { type Inventory, planLayout } from './layout.ts';
import { findAbandonedNamespaces, formatRemoval, GATEWAY } from './leftovers.ts';
import { readManifests } from './manifests.ts';
import { isService, observeMembers, predictMembers, WORKLOAD_KINDS } from './members.ts';
import { Namespace, type NamespaceOptions, requireNewNamespace } from './namespace.ts';
import { type ApiObject, findCondition, findOwner, hasEnded, type Pod } from './objects.ts';
import { type Permissions, probePermissions } from './probe.ts';

export interface KubernetesSettings extends FaultScope {
  readonly kubernetes?: readonly string[] | undefined;
  readonly context?: string | undefined;
  readonly namespace?: string | undefined;
  readonly selector?: string | undefined;
  readonly agentImage?: string | undefined;
  readonly address?: string | undefined;
  readonly nemesis?: readonly string[] | undefined;
  readonly upgradeTo?: string | undefined;
  readonly yes?: boolean | undefined;
}

interface Pods extends Inventory {
  /** The pods of the namespace that the selector leaves out. No fault may reach them. */
  readonly excluded: readonly { readonly name: string; readonly owner: string | undefined }[];
}

/** A survey is JSON-serializable and contains secrets. */
export interface Survey extends NamespaceOptions, Pods, Permissions {
  /** The kinds of workloads that the user may not patch. */
  readonly unpatchable: readonly string[];
}

/** An operator is assumed to have created all pods once they have been ready for this long. */
const STABLE_MS = 15_000;
const NO_PODS: Problem = {
  subject: 'operator',
  graceMs: 60_000,
  message: 'the manifests have created no pods within a minute.',
  fix: 'Check that their operator is running and watches new namespaces.',
};

const surveys = new Map<string, Promise<Survey>>();

/** Stdin is read, and the user is asked, only once for the same settings. */
export function surveyDeployment(settings: KubernetesSettings): Promise<Survey> {
  const { kubernetes, context, namespace, selector, agentImage, aim, spare, groups } = settings;
  const key = JSON.stringify([
    kubernetes,
    context,
    namespace,
    selector,
    agentImage,
    selector && [aim, spare, groups],
  ]);
  return getOrCreate(surveys, key, () =>
    survey(settings).catch((error: unknown) => {
      surveys.delete(key);
      throw error;
    }),
  );
}

async function survey(settings: KubernetesSettings): Promise<Survey> {
  const options = await resolveOptions(settings);
  const { objects } = options;
  const known =
    objects === undefined
      ? await inspect(new Kubectl(options, options.namespace), settings.selector)
      : predict(objects);
  // Planning the layout now reports a wrong address before anything is created.
  const layout =
    known && planLayout(known, parseAddressList(settings.address ?? '').hosts, settings);
  if (objects === undefined && known && layout)
    await confirmFaults(settings, known.members, layout);
  logToStderr(`kubernetes: probing which faults the context ${options.context} allows`);
  // Deleting a namespace takes a while, so the probe avoids the name that the first run needs.
  const isScratch = objects !== undefined && known !== undefined;
  const namespace = new Namespace(isScratch ? { ...options, namespace: undefined } : options);
  try {
    const permissions = await probePermissions(
      namespace,
      await namespace.open(known === undefined),
    );
    const pods = known ?? (await awaitOperator(namespace));
    const kinds = WORKLOAD_KINDS.filter((kind) =>
      pods.members.some(({ owner }) => owner?.startsWith(`${kind}/`)),
    );
    const allowed = await Promise.all(
      kinds.map((kind) => namespace.kubectl.can('patch', `${kind.toLowerCase()}s.apps`)),
    );
    return {
      ...options,
      ...pods,
      ...permissions,
      unpatchable: kinds.filter((_, i) => !allowed[i]),
    };
  } finally {
    await namespace.close(false);
  }
}

async function resolveOptions(settings: KubernetesSettings): Promise<NamespaceOptions> {
  const { kubernetes, context = '', selector, agentImage = DEFAULT_AGENT_IMAGE } = settings;
  const connection = toConnection(context);
  const kubectl = new Kubectl(connection);
  if (kubernetes === undefined ? !settings.namespace || !selector?.trim() : selector !== undefined)
    throw new UserError(
      'expected either manifests or running pods to test.',
      'Pass --kubernetes FILE, or both --namespace and --selector.',
    );
  if (settings.upgradeTo !== undefined)
    throw new UserError(
      '--upgrade-to does not work on Kubernetes.',
      'For a rolling restart, use --nemesis rollout.',
    );
  if (settings.address === undefined)
    throw new UserError(
      'a test on Kubernetes needs --address, which names the pods or the Service that clients connect to.',
      "For example: --address 'etcd://db-*'",
    );
  await kubectl.fetchVersion();
  const [{ namespace, objects }, abandoned] = await Promise.all([
    kubernetes === undefined
      ? { namespace: settings.namespace, objects: undefined }
      : readManifests(kubectl, kubernetes, settings.namespace),
    findAbandonedNamespaces(connection),
  ]);
  if (abandoned.length > 0)
    logToStderr(
      `kubernetes: an earlier run left a namespace behind; remove it with: ${formatRemoval(connection, abandoned)}`,
    );
  if (namespace !== undefined) rejectNamespace(namespace);
  if (namespace !== undefined && objects !== undefined)
    await requireNewNamespace(connection, namespace);
  return { ...connection, namespace, objects, agentImage };
}

function predict(objects: readonly ApiObject[]): Pods | undefined {
  const members = predictMembers(objects);
  return (
    members && { members, services: objects.filter(({ kind }) => kind === 'Service'), excluded: [] }
  );
}

async function inspect(kubectl: Kubectl, selector = ''): Promise<Pods> {
  const [all, matching, objects] = await Promise.all([
    kubectl.get<Pod>('pods'),
    kubectl.get<Pod>('pods', `--selector=${selector}`),
    kubectl.get<ApiObject>('services,statefulsets,deployments,daemonsets'),
  ]);
  const pods = matching.filter(
    (pod) => isService(pod) && !hasEnded(pod) && !pod.metadata.deletionTimestamp,
  );
  if (pods.length === 0)
    throw new UserError(
      `no running pod matches --selector ${selector}.`,
      `List the labels with: ${kubectl.argv.join(' ')} get pods --show-labels`,
    );
  for (const { metadata, spec } of pods) rejectHostAccess(metadata.name, spec);
  const others = all.filter(
    ({ metadata }) => !matching.some((pod) => pod.metadata.name === metadata.name),
  );
  return {
    members: observeMembers(pods, objects),
    services: objects.filter(({ kind }) => kind === 'Service'),
    excluded: others.map(({ metadata }) => ({ name: metadata.name, owner: findOwner(metadata) })),
  };
}

async function awaitOperator(namespace: Namespace): Promise<Pods> {
  logToStderr('kubernetes: applying the manifests once, to see which pods they create');
  const listReady = (): string | false => {
    const pods = [...namespace.pods.objects.values()].filter(
      (pod) => !hasEnded(pod) && pod.metadata.name !== GATEWAY,
    );
    return (
      pods.every((pod) => isService(pod) && findCondition(pod, 'Ready', 'True')) &&
      pods
        .map(({ metadata }) => metadata.name)
        .toSorted()
        .join()
    );
  };
  const diagnose = (): Problem[] => [
    ...namespace.diagnose(),
    ...(namespace.pods.objects.size > 1 ? [] : [NO_PODS]),
  ];
  for (;;) {
    const names = await namespace.until(
      'the pods of the manifests to be ready',
      listReady,
      diagnose,
    );
    await sleep(STABLE_MS);
    if (listReady() === names) return inspect(namespace.kubectl);
  }
}
