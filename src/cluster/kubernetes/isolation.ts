/**
 * Confines the network of a copy to its namespace. The API server accepts a NetworkPolicy even if no plugin enforces it,
 * so the copy counts as isolated only if the policy has blocked a connection.
 */
import { waitUntil } from '../../base/timers.ts';
import { INSIDE } from '../docker/inside-paths.ts';
import type { Agent } from './agent.ts';
import { RUN_LABEL, toIdlePod } from './agent-specs.ts';
import type { Kubectl } from './kubectl.ts';
import type { Namespace } from './namespace.ts';
import { type ApiObject, isLive, type Pod } from './objects.ts';

export interface Isolation {
  /** The NetworkPolicy of each copy, if hermes may create one. */
  readonly policy?: object;
  /** The reason why the copy is not isolated. */
  readonly failure?: string;
  readonly blocksApiServer?: boolean;
}

interface EndpointSlice {
  readonly endpoints: readonly { readonly addresses: readonly string[] }[];
  readonly ports: readonly { readonly port: number }[];
}

/** The policy treats the pod with this name and label like one of another namespace. */
const OUTSIDER = 'hermes-outsider';
const PORT = 8080;
const LISTEN = `net.createServer((socket) => socket.destroy()).listen(${PORT})`;
/** Without arguments, the script connects to the API server. */
const CONNECT = `const [, host = process.env.KUBERNETES_SERVICE_HOST, port = 443] = process.argv;
net.connect(port, host, () => process.exit(0)).setTimeout(1500, () => process.exit(1))`;
/** How long a listener may take to start, and a network plugin to apply a policy. */
const SETTLE_MS = 5_000;
const POLL_MS = 250;
/** OpenShift's DNS servers listen on 5353. */
const DNS_PORTS = [53, 5353].flatMap((port) =>
  ['UDP', 'TCP'].map((protocol) => ({ port, protocol })),
);

/** Tests the policy on the gateway pod of an otherwise empty namespace. */
export async function probeIsolation(
  namespace: Namespace,
  gateway: Agent,
  image: string,
): Promise<Isolation> {
  const connects = (...address: string[]): Promise<boolean> =>
    gateway.call('run', '', INSIDE.node, '-e', CONNECT, ...address).then(
      () => true,
      () => (gateway.failure ? Promise.reject(gateway.failure) : false),
    );
  const outsider = await startOutsider(namespace, image);
  const reachesOutsider = (): Promise<boolean> => connects(outsider, String(PORT));
  const wasReachable = await eventually(reachesOutsider);
  let policy: object;
  try {
    policy = await buildPolicy(namespace.kubectl);
    await namespace.kubectl.create('a NetworkPolicy', policy);
  } catch (error) {
    if (!/forbidden|denied/i.test((error as Error).message)) throw error;
    return {
      failure: 'you may not create a NetworkPolicy or read the EndpointSlice default/kubernetes',
    };
  }
  // A single timeout may be due to a busy node.
  const isBlocked = await eventually(
    async () => !(await reachesOutsider()) && !(await reachesOutsider()),
  );
  if (!isBlocked) return { policy, failure: 'the cluster does not enforce NetworkPolicy' };
  if (!wasReachable || !isLive(namespace.pods.get(OUTSIDER)))
    return { policy, failure: 'hermes could not test whether the cluster enforces NetworkPolicy' };
  return { policy, blocksApiServer: !(await eventually(connects)) };
}

/** Policies add up, so an egress rule in the manifests, which many charts have, would undo the isolation. */
export function removeEgressRules(object: ApiObject): ApiObject {
  if (!object.kind.endsWith('NetworkPolicy')) return object;
  const { egress: _, ...spec } = object.spec ?? {};
  return { ...object, spec };
}

/** Returns the namespaces whose pods a copy could join. Throws if the user may not list them. */
export async function listOccupiedNamespaces(kubectl: Kubectl): Promise<string[]> {
  const command =
    'get pods --all-namespaces --field-selector=status.phase=Running --output=jsonpath={.items[*].metadata.namespace}';
  const names = (await kubectl.run('list the pods of the cluster', command)).split(' ');
  const others = await kubectl.get<ApiObject>('namespaces', '-l', `!${RUN_LABEL}`);
  return others
    .map(({ metadata }) => metadata.name)
    .filter((name) => names.includes(name) && !name.startsWith('kube-'));
}

/** Returns a name or an address of the host that certainly leads into the namespace, if there is one. */
export function confineHost(
  host: string,
  namespace: Pick<Namespace, 'name' | 'services' | 'listAddresses'>,
): string | undefined {
  if (namespace.listAddresses().includes(host)) return host;
  const suffix = new RegExp(`\\.${namespace.name}(?:\\.(svc|pod)(?:\\..*)?)?$`);
  const [relative = '', kind = 'svc'] = host.split(suffix);
  const service = namespace.services.get(relative.split('.').at(-1));
  const isInside =
    kind === 'pod' || (service !== undefined && service.spec?.type !== 'ExternalName');
  return isInside ? `${relative}.${namespace.name}.${kind}` : undefined;
}

/** Returns the address of a pod that accepts connections. */
async function startOutsider(namespace: Namespace, image: string): Promise<string> {
  const pod = toIdlePod(OUTSIDER, { [OUTSIDER]: '' }, image, [INSIDE.node, '-e', LISTEN]);
  await namespace.kubectl.create(`the pod ${OUTSIDER}`, pod);
  const find = (): Pod | undefined => namespace.pods.get(OUTSIDER);
  await namespace.until(
    `the pod ${OUTSIDER} to run`,
    () => find()?.status.phase === 'Running',
    () => namespace.diagnose(),
  );
  return find()?.status.podIP ?? '';
}

async function buildPolicy(kubectl: Kubectl): Promise<object> {
  const path = '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/kubernetes';
  const api = JSON.parse(
    await kubectl.run('find the API server', `get --raw ${path}`),
  ) as EndpointSlice;
  const servers = api.endpoints
    .flatMap(({ addresses }) => addresses)
    .map((address) => ({ ipBlock: { cidr: `${address}/${address.includes(':') ? 128 : 32}` } }));
  const egress = [
    { to: [{ podSelector: { matchExpressions: [{ key: OUTSIDER, operator: 'DoesNotExist' }] } }] },
    { ports: DNS_PORTS },
    { to: servers, ports: api.ports.map(({ port }) => ({ port })) },
  ];
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: 'hermes-isolation' },
    spec: { podSelector: {}, policyTypes: ['Egress'], egress },
  };
}

function eventually(check: () => Promise<boolean>): Promise<boolean> {
  return waitUntil(check, { intervalMs: POLL_MS, timeoutMs: SETTLE_MS });
}
