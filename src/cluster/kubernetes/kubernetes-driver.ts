/** The driver of pods on Kubernetes. Clients reach them through a gateway pod, and faults come from agents inside them. */
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import type { Socket } from 'node:net';
import type { NodeName } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { Replacement } from '../../nemesis/fault-site.ts';
import { createGateway } from '../compose/gateway.ts';
import { INSIDE, insideEntry } from '../docker/inside-paths.ts';
import { Tunnel } from '../docker/tunnel.ts';
import type { Driver, DriverConfig, Emit, MemberSpec, Placement, Signal } from '../driver.ts';
import { KeyedMutex } from '../keyed-mutex.ts';
import type { Surroundings } from '../netns/rules.ts';
import { PEER_PORT } from '../ports.ts';
import { FILES } from '../state/state-directory.ts';
import { GATEWAY } from './agent-specs.ts';
import { confineHost } from './isolation.ts';
import { DELETE } from './kubectl.ts';
import type { KubernetesConfig } from './kubernetes-runtime.ts';
import { hasStableNames } from './members.ts';
import { Namespace } from './namespace.ts';
import {
  findOwner,
  isLive,
  keepsRunning,
  listProbePorts,
  nameObject,
  type Pod,
} from './objects.ts';
import { type DriverContext, PodMember } from './pod-member.ts';

/** Some systems never report their standbys as ready, so the wait for readiness is bounded. */
const READY_MS = 60_000;

export default function createDriver(config: DriverConfig<KubernetesConfig>, emit: Emit): Driver {
  return new KubernetesDriver({ ...config, emit, namespace: new Namespace(config.options) });
}

class KubernetesDriver implements Driver {
  readonly #context: DriverContext;
  readonly #mutex = new KeyedMutex();
  #members: readonly PodMember[] = [];
  #tunnel: Tunnel | undefined;

  constructor(context: DriverContext) {
    this.#context = context;
  }

  async create(specs: readonly MemberSpec[]): Promise<readonly Placement[]> {
    const { namespace, logDir, options, emit } = this.#context;
    mkdirSync(logDir, { recursive: true });
    const members = options.members.map((member) => new PodMember(member, this.#context));
    this.#members = members;
    namespace.pods.onChange = () => this.#assignPods();
    namespace.events.onChange = (event) => event && members.map((each) => each.handleEvent(event));
    await namespace.open(true);
    await Promise.all([this.#openTunnel(), this.#awaitPods()]);
    const { signal } = namespace.lifetime;
    signal.throwIfAborted();
    signal.addEventListener('abort', () => emit({ type: 'lost', reason: signal.reason.message }));
    return specs.map(({ node }) => {
      const addresses = this.#find(node)?.addresses ?? [];
      return { node, host: addresses[0] ?? '', peerPort: PEER_PORT, addresses, dataDir: '' };
    });
  }

  async start(node: NodeName): Promise<void> {
    if (!this.#find(node)) this.#context.emit({ type: 'state', node, state: 'running' });
    await this.#find(node)?.start();
  }

  signal(node: NodeName, signal: Signal): Promise<boolean> {
    return this.#mutex.run(node, async () => this.#find(node)?.signal(signal) ?? false);
  }

  async exec(node: NodeName, argv: readonly string[], input?: string): Promise<string> {
    return this.#find(node)?.exec(argv, input) ?? '';
  }

  execInside(node: NodeName, argv: readonly string[]): Promise<string> {
    const { pod, spec } = this.#find(node) ?? {};
    const command = [
      'exec',
      pod?.metadata.name ?? node,
      `--container=${spec?.container}`,
      '--',
      ...argv,
    ];
    return this.#context.namespace.kubectl.run(`run a command in ${node}`, command);
  }

  forward(client: Socket, node: NodeName): void {
    const host = this.#resolve(node);
    const port = this.#context.options.layout.endpoints.find(({ name }) => name === node)?.port;
    if (host === undefined || port === undefined) client.destroy();
    else this.#tunnel?.forward(client, { host, port });
  }

  async replace(nodes: readonly NodeName[], how: Replacement): Promise<NodeName[]> {
    const { namespace } = this.#context;
    const live = this.#members.filter(({ spec, pod }) => nodes.includes(spec.name) && isLive(pod));
    if (live.length === 0) return [];
    for (const member of live) member.outdated = member.pod?.metadata.uid;
    const deletion = [DELETE, 'pods', '--wait=0', ...live.map(({ pod }) => pod?.metadata.name)];
    const rollout = ['rollout', 'restart', ...new Set(live.map(({ spec }) => spec.owner))];
    await namespace.kubectl.run('replace pods', (how === 'delete' ? deletion : rollout).join(' '));
    await namespace.until('a pod to shut down', () =>
      live.some(({ pod, outdated }) => !isLive(pod) || pod?.metadata.uid !== outdated),
    );
    return live.map(({ spec }) => spec.name);
  }

  async awaitReplacement(node: NodeName): Promise<void> {
    await this.#find(node)?.awaitRecovery(this.#find(node)?.outdated);
  }

  async awaitReadiness(ms: number): Promise<void> {
    const listUnready = (): string[] =>
      this.#members.flatMap((each) =>
        each.spec.wasReady && !each.isReady(Infinity) ? each.spec.name : [],
      );
    const end = performance.now() + ms;
    const isDecided = (): boolean => listUnready().length === 0 || performance.now() > end;
    await this.#context.namespace.until('all pods to be ready', isDecided);
    if (listUnready().length > 0)
      throw new UserError(
        `Kubernetes no longer reports ${listUnready().join(', ')} as ready`,
        'hermes injects no faults into running pods until they have recovered.',
      );
  }

  describeSurroundings(node: NodeName): Surroundings | undefined {
    const { pod } = this.#find(node) ?? {};
    return (
      pod && { addresses: this.#context.namespace.listAddresses(), ports: listProbePorts(pod) }
    );
  }

  destroy(): Promise<readonly string[]> {
    return this.#context.namespace.close(true);
  }

  /** Returns undefined for a Service. */
  #find(node: NodeName): PodMember | undefined {
    return this.#members.find(({ spec }) => spec.name === node);
  }

  /** Gives each member the pod of its name or, if its controller chooses new names, one that has no member yet. */
  #assignPods(): void {
    const { namespace, options, emit } = this.#context;
    const pods = namespace.pods.items
      .filter(({ metadata }) => !options.excluded.some(({ name }) => name === metadata.name))
      .filter(keepsRunning);
    const byOwner = Map.groupBy(pods, ({ metadata }) => findOwner(metadata));
    const belongs = ({ metadata: { name } }: Pod, { spec, pod }: PodMember): boolean =>
      name === spec.name || name === pod?.metadata.name;
    const isFree = (pod: Pod): boolean =>
      isLive(pod) && !this.#members.some((each) => belongs(pod, each));
    for (const member of this.#members) {
      const siblings = byOwner.get(member.spec.owner) ?? [];
      const own = siblings.find((pod) => belongs(pod, member));
      const isVacant = !isLive(own) && !hasStableNames(member.spec.owner);
      member.update((isVacant && siblings.find(isFree)) || own);
    }
    for (const { owner } of options.members)
      if (owner && byOwner.get(owner)?.some((pod) => pod.status.podIP && isFree(pod)))
        emit({
          type: 'note',
          text: `faults missed a pod of ${owner} while it was an extra replica`,
        });
  }

  async #awaitPods(): Promise<void> {
    const { namespace, options } = this.#context;
    const members = this.#members;
    const until = (what: string, check: () => boolean): Promise<void> =>
      namespace.until(what, check, () =>
        namespace.diagnose(options.objects ? undefined : members.flatMap(({ pod }) => pod ?? [])),
      );
    await until('all pods to run', () => members.every(({ isRunning }) => isRunning));
    const deadline = performance.now() + READY_MS;
    await until('all pods to be ready', () => members.every((each) => each.isReady(deadline)));
    // An earlier run of this command may have left a pod that does not recover.
    if (options.objects === undefined) await this.awaitReadiness(0);
    const jobs = options.objects?.filter(({ kind }) => kind === 'Job').map(nameObject) ?? [];
    await until(`${jobs.join(', ')} to complete`, () => {
      const events = namespace.events.items.filter(({ reason }) => reason === 'Completed');
      return events.length >= jobs.length;
    });
  }

  /** The tunnel uses `exec`, because the output of an attached process would also go to the pod's log. */
  async #openTunnel(): Promise<void> {
    const { namespace, dir } = this.#context;
    const command = `exec -i ${GATEWAY} -c ${GATEWAY} -- ${INSIDE.node} ${insideEntry('tunnel')}`;
    const { child, ended } = namespace.kubectl.stream('reach the gateway pod', command);
    void ended.then((error) => namespace.lifetime.abort(error));
    this.#tunnel = new Tunnel(child.stdout, child.stdin);
    await this.#tunnel.opened().catch(async () => Promise.reject(await ended));
    const gateway = createGateway(this.#tunnel, (host) => this.#resolve(host));
    await once(gateway.listen(FILES.gateway(dir)), 'listening');
  }

  /**
   * The hosts of `--address` always lead into this namespace. Any other host comes from a server's redirect, which must
   * not lead the clients of a copy to the original.
   */
  #resolve(host: string): string | undefined {
    const { namespace, options, emit } = this.#context;
    const node = options.layout.endpoints.find((each) => each.host === host)?.name;
    const member = this.#find(node ?? host);
    if (member) return member.addresses.find((each) => each === member.pod?.status.podIP);
    if (node !== undefined) return `${node}.${namespace.name}.svc`;
    const address = options.objects && !options.allowOutbound ? confineHost(host, namespace) : host;
    if (address === undefined)
      emit({
        type: 'note',
        text: `clients did not follow a redirect to ${host}, which was outside the namespace`,
      });
    return address;
  }
}
