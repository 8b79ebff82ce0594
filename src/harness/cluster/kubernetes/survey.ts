/** Learns what planning needs to know about a deployment on Kubernetes. All runs of a command share one survey. */
import { setTimeout as sleep } from 'node:timers/promises';
import { UserError } from '../../../base/user-error.ts';
import type { PlanRequest } from '../../plan/plan-request.ts';
import { logToStderr } from '../create-runtime.ts';
import { DEFAULT_AGENT_IMAGE } from './agent-script.ts';
import { GATEWAY } from './agent-specs.ts';
import { confirm, describeImpact } from './confirm.ts';
import { rejectHostAccess, selectNamespace } from './guards.ts';
import { Kubectl, toConnection } from './kubectl.ts';
import { type Inventory, planLayout } from './layout.ts';
import { findAbandoned, requireNewNamespace } from './leftovers.ts';
import { readManifests } from './manifests.ts';
import { observeMembers, predictMembers } from './members.ts';
import { Namespace, type NamespaceOptions } from './namespace.ts';
import type { ApiObject, Pod } from './objects.ts';
import { findCondition, findOwner, isLive, keepsRunning } from './objects.ts';
import { type Permissions, probePermissions } from './probe.ts';

/** A survey is JSON-serializable and contains secrets. `mayPatch` refers to the members' workloads. */
export type Survey = NamespaceOptions & Inventory & Permissions & { readonly mayPatch: boolean };

/** An operator is assumed to have created all pods once they have been ready for this long. */
const STABLE_MS = 15_000;
const NO_PODS = { subject: 'the operator', text: 'has created no pods.', graceMs: 60_000 };
const USAGE = 'Pass --address, and either --kubernetes FILE or both --namespace and --selector.';

export async function surveyDeployment(request: PlanRequest): Promise<Survey> {
  const options = await resolveOptions(request);
  const { objects, context, namespace: name } = options;
  const kubectl = new Kubectl(options, name);
  const known = objects ? predict(objects) : await inspect(kubectl, request.selector);
  // Planning the layout now reports a wrong address before anything is created.
  const layout = known && planLayout(known, request, request.address);
  if (objects === undefined && known && layout) {
    logToStderr(
      `hermes will test running pods in the namespace ${name} of the context ${context}.`,
    );
    logToStderr(describeImpact(known, layout));
    if (request.yes !== true) await confirm();
  }
  logToStderr(`kubernetes: probing which faults the context ${context} allows`);
  // Deleting a namespace takes a while, so the probe avoids the name that the first run needs.
  const namespace = new Namespace({ ...options, namespace: objects && known ? undefined : name });
  try {
    const permissions = await probePermissions(namespace, await namespace.open(!known));
    const inventory = known ?? (await awaitOperator(namespace));
    const owners = new Set(
      inventory.members.flatMap((each) => (each.canRollOut ? each.owner : [])),
    );
    const checks = [...owners].map((owner) => namespace.kubectl.can(`patch ${owner}`));
    const mayPatch = (await Promise.all(checks)).every(Boolean);
    return { ...options, ...inventory, ...permissions, mayPatch };
  } finally {
    await namespace.close(false);
  }
}

async function resolveOptions(request: PlanRequest): Promise<NamespaceOptions> {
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
  return { ...connection, namespace, objects, agentImage };
}

/** An ExternalName would lead the clients to servers that are not under test. */
function selectServices(objects: readonly ApiObject[]): ApiObject[] {
  return objects.filter(({ kind, spec }) => kind === 'Service' && spec?.type !== 'ExternalName');
}

function predict(objects: readonly ApiObject[]): Inventory | undefined {
  const members = predictMembers(objects);
  return members && { members, services: selectServices(objects), excluded: [] };
}

async function inspect(kubectl: Kubectl, selector = ''): Promise<Inventory> {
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
  return { members: observeMembers(pods, objects), services: selectServices(objects), excluded };
}

async function awaitOperator(namespace: Namespace): Promise<Inventory> {
  logToStderr('kubernetes: applying the manifests once, to see which pods they create');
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
  return inspect(namespace.kubectl);
}
