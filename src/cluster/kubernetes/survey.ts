/** Learns what planning needs to know about a deployment on Kubernetes. All runs of a command share one survey. */
import { setTimeout as sleep } from 'node:timers/promises';
import { UserError } from '../../base/user-error.ts';
import { parseAddressList } from '../target/address.ts';
import { logToStderr } from '../create-runtime.ts';
import { ALL_PACKET_FEATURES, type DryRun, UNPROBED_NOTICE } from '../dry-run.ts';
import { DEFAULT_AGENT_IMAGE } from '../docker/image/agent-script.ts';
import { GATEWAY } from './agent-specs.ts';
import { confirm, describeCustomResources, describeExposure, describeImpact } from './confirm.ts';
import { rejectForeignHosts } from './copy-guards.ts';
import { listCustomResources } from './custom-resources.ts';
import { rejectHostAccess, selectNamespace } from './guards.ts';
import {
  type Isolation,
  listOccupiedNamespaces,
  probeIsolation,
  removeEgressRules,
} from './isolation.ts';
import { Kubectl, toConnection } from './kubectl.ts';
import { type Inventory, planLayout } from './layout.ts';
import { findAbandoned, requireNewNamespace } from './leftovers.ts';
import { readManifests } from './manifests.ts';
import { observeMembers, predictMembers } from './members.ts';
import { Namespace, type NamespaceOptions } from './namespace.ts';
import type { ApiObject, Pod } from './objects.ts';
import { findCondition, findOwner, isLive, keepsRunning } from './objects.ts';
import { type Permissions, probePermissions } from './probe.ts';
import type { FaultScope } from '../roles/scope.ts';

/** The flags that select the pods, or configure their copy. */
export interface KubernetesSettings extends FaultScope, DryRun {
  readonly kubernetes?: readonly string[] | undefined;
  readonly context?: string | undefined;
  readonly namespace?: string | undefined;
  readonly selector?: string | undefined;
  readonly address?: string | undefined;
  readonly agentImage?: string | undefined;
  readonly allowOutbound?: boolean | undefined;
  readonly upgradeTo?: string | undefined;
  readonly nemesis?: readonly string[] | undefined;
  readonly yes?: boolean | undefined;
}

/** A survey is JSON-serializable and contains secrets. */
export interface Survey extends NamespaceOptions, Inventory, Permissions {
  /** Whether the user may patch the members' workloads. */
  readonly mayPatch: boolean;
  readonly allowOutbound?: boolean | undefined;
  readonly warnings: readonly string[];
}

type Findings = Permissions & Pick<Survey, 'policy' | 'warnings'>;

/** An operator is assumed to have created all pods once they have been ready for this long. */
const STABLE_MS = 15_000;
const NO_PODS = { subject: 'the operator', text: 'has created no pods.', graceMs: 60_000 };
const USAGE = 'Pass --address, and either --kubernetes FILE or both --namespace and --selector.';
const UNPROBED: Findings = {
  isPrivileged: true,
  packets: ALL_PACKET_FEATURES,
  signals: true,
  warnings: [],
};
const NO_API_SERVER =
  'the network plugin keeps the isolated copy from the API server; if its pods need that, pass --allow-outbound';

/** With `dryRun`, nothing is created in the cluster, and all faults are assumed to be allowed. */
export async function surveyDeployment(request: KubernetesSettings): Promise<Survey> {
  const options = await resolveOptions(request);
  const { objects, context, namespace: name } = options;
  const kubectl = new Kubectl(options, name);
  const ports = parseAddressList(request.address ?? '').hosts.map(({ port }) => port);
  const known = objects ? predict(objects, ports) : await inspect(kubectl, ports, request.selector);
  if (known === undefined && request.dryRun)
    throw new UserError(
      '--print-plan starts nothing, but the pods of these manifests are known only once they run.',
      'Remove --print-plan, or name a running instance with --namespace and --selector.',
    );
  // Planning the layout now reports a wrong address before anything is created.
  const layout = known && planLayout(known, request, request.address);
  if (objects === undefined && known && layout && !request.dryRun) {
    logToStderr(
      `hermes will test running pods in the namespace ${name} of the context ${context}.`,
    );
    logToStderr(describeImpact(known, layout));
    if (request.yes !== true) await confirm();
  }
  const custom = listCustomResources(objects ?? []);
  if (custom.length > 0 && !request.dryRun) {
    logToStderr(describeCustomResources(custom));
    if (request.yes !== true) await confirm();
  }
  if (request.dryRun) logToStderr(UNPROBED_NOTICE);
  const findings = request.dryRun ? UNPROBED : await probe(options, request);
  const inventory = known ?? (await observeOperator({ ...options, ...findings }, ports));
  const owners = new Set(inventory.members.flatMap((each) => (each.canRollOut ? each.owner : [])));
  const checks = await Promise.all([...owners].map((owner) => kubectl.can(`patch ${owner}`)));
  const { allowOutbound } = request;
  return { ...options, ...inventory, ...findings, mayPatch: checks.every(Boolean), allowOutbound };
}

async function probe(options: NamespaceOptions, request: KubernetesSettings): Promise<Findings> {
  const { objects, context, agentImage } = options;
  logToStderr(`kubernetes: probing which faults the context ${context} allows`);
  // Deleting a namespace takes a while, so the probe avoids the name that the first run needs.
  const namespace = new Namespace(objects ? { ...options, namespace: undefined } : options);
  try {
    const gateway = await namespace.open(false);
    const isolate = async (): Promise<Isolation> => {
      if (objects === undefined) return {};
      if (request.allowOutbound) return { failure: '--allow-outbound is set' };
      return probeIsolation(namespace, gateway, agentImage);
    };
    const permissions = await probePermissions(namespace, gateway);
    const { policy, failure, blocksApiServer } = await isolate();
    if (failure !== undefined && !request.allowOutbound)
      await confirmExposure(namespace.kubectl, failure, request);
    const warnings = [
      ...(failure
        ? [`the copy can reach other namespaces and the Internet, because ${failure}`]
        : []),
      ...(blocksApiServer ? [NO_API_SERVER] : []),
    ];
    return { ...permissions, policy, warnings };
  } finally {
    await namespace.close(false);
  }
}

/** A copy that is not isolated needs the user's consent, unless the cluster runs nothing that it could join. */
async function confirmExposure(
  kubectl: Kubectl,
  failure: string,
  { yes }: KubernetesSettings,
): Promise<void> {
  const occupied = await listOccupiedNamespaces(kubectl).catch(() => ['any other namespace']);
  if (occupied.length === 0) return;
  logToStderr(describeExposure(failure, occupied));
  if (yes !== true) await confirm();
}

async function resolveOptions(request: KubernetesSettings): Promise<NamespaceOptions> {
  const { kubernetes, context = '', selector, agentImage = DEFAULT_AGENT_IMAGE } = request;
  const connection = toConnection(context);
  const hasOneSource = kubernetes ? selector === undefined : request.namespace && selector?.trim();
  if (!hasOneSource || !request.address) throw new UserError('it is unclear what to test.', USAGE);
  if (request.upgradeTo) throw new UserError('--upgrade-to does not work on Kubernetes.');
  const kubectl = new Kubectl(connection);
  await kubectl.fetchVersion();
  // A user with only a Role may not list namespaces.
  const removal = await findAbandoned(kubectl).catch(() => undefined);
  if (removal) logToStderr(`kubernetes: an earlier run left a namespace behind. Run: ${removal}`);
  const objects = kubernetes && (await readManifests(kubectl, ...kubernetes));
  const namespace = selectNamespace(objects ?? [], request.namespace);
  if (namespace && objects) await requireNewNamespace(kubectl, namespace);
  const options = { ...connection, namespace, objects, agentImage };
  if (objects === undefined || request.allowOutbound) return options;
  const existing = await kubectl.get<ApiObject>('namespaces').catch(() => []);
  rejectForeignHosts(
    objects,
    namespace,
    existing.map(({ metadata }) => metadata.name),
  );
  return { ...options, objects: objects.map(removeEgressRules) };
}

/** An ExternalName would lead the clients to servers that are not under test. */
function selectServices(objects: readonly ApiObject[]): ApiObject[] {
  return objects.filter(({ kind, spec }) => kind === 'Service' && spec?.type !== 'ExternalName');
}

function predict(objects: readonly ApiObject[], ports: readonly number[]): Inventory | undefined {
  const members = predictMembers(objects, ports);
  return members && { members, services: selectServices(objects), excluded: [] };
}

async function inspect(
  kubectl: Kubectl,
  ports: readonly number[],
  selector = '',
): Promise<Inventory> {
  const matching = await kubectl.get<Pod>('pods', `--selector=${selector}`);
  const pods = matching.filter((pod) => keepsRunning(pod) && isLive(pod));
  const fix = `List the labels with: ${kubectl.argv.join(' ')} get pods --show-labels`;
  if (pods.length === 0) throw new UserError(`no running pod matches --selector ${selector}.`, fix);
  for (const { metadata, spec } of pods) rejectHostAccess(metadata.name, spec);
  const objects = await kubectl.get<ApiObject>('pods,services,statefulsets,deployments,daemonsets');
  const uids = new Set(matching.map(({ metadata }) => metadata.uid));
  const excluded = objects
    .filter(({ kind, metadata }) => kind === 'Pod' && !uids.has(metadata.uid))
    .map(({ metadata }) => ({ name: metadata.name, owner: findOwner(metadata) }));
  return {
    members: observeMembers(pods, objects, ports),
    services: selectServices(objects),
    excluded,
  };
}

async function observeOperator(
  options: NamespaceOptions,
  ports: readonly number[],
): Promise<Inventory> {
  logToStderr('kubernetes: applying the manifests once, to see which pods they create');
  const namespace = new Namespace(options);
  try {
    await namespace.open(true);
    await awaitOperator(namespace);
    return await inspect(namespace.kubectl, ports);
  } finally {
    await namespace.close(false);
  }
}

async function awaitOperator(namespace: Namespace): Promise<void> {
  const countReady = (): number => {
    const pods = namespace.pods.items.filter((pod) => isLive(pod) && pod.metadata.name !== GATEWAY);
    return pods.every((pod) => keepsRunning(pod) && findCondition(pod, 'Ready')) ? pods.length : 0;
  };
  const noPods = { ...NO_PODS, fix: 'Check that it is running and watches new namespaces.' };
  for (let count = -1; count !== countReady(); await sleep(STABLE_MS)) {
    await namespace.until('all pods to be ready', countReady, () =>
      namespace.diagnose().concat(namespace.pods.items.length > 1 ? [] : noPods),
    );
    count = countReady();
  }
}
