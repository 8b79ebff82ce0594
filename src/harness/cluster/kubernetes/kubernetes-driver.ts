/** The driver of pods on Kubernetes. Clients reach them through a gateway pod, and faults come from agents inside them. */
import { once } from 'node:events';
import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import type { NodeName } from '../../../base/operation.ts';
import { rememberSecrets } from '../../../base/secrets.ts';
import { UserError } from '../../../base/user-error.ts';
import { createGateway } from '../compose/gateway.ts';
import type { Layout } from '../compose/layout.ts';
import { INSIDE, insideEntry } from '../docker/inside-paths.ts';
import { Tunnel } from '../docker/tunnel.ts';
import type { Driver, DriverConfig, Emit, MemberSpec, Placement, Signal } from '../driver.ts';
import { observeChild } from '../observe-child.ts';
import { PEER_PORT } from '../ports.ts';
import { FILES } from '../state/state-directory.ts';
import type { Problem } from './diagnose.ts';
import { suggestFix, summarizeErrors } from './kubectl.ts';
import { GATEWAY } from './leftovers.ts';
import { hasStableNames, isService } from './members.ts';
import { Namespace } from './namespace.ts';
import { findOwner, hasEnded, type Pod } from './objects.ts';
import { PodMember } from './pod-member.ts';
import type { Survey } from './survey.ts';

export interface KubernetesConfig extends Survey {
  readonly layout: Layout;
  /** The secrets to mask in the logs. */
  readonly secrets: readonly string[];
  /** Whether pods get agents only once a fault needs them. */
  readonly defersAgents: boolean;
}

/** Some systems never report their standbys as ready, so the wait for readiness is bounded. */
const READY_MS = 60_000;

export default function createDriver(config: DriverConfig<KubernetesConfig>, emit: Emit): Driver {
  for (const secret of config.options.secrets) rememberSecrets({ SECRET: secret });
  return new KubernetesDriver(config, emit);
}

class KubernetesDriver implements Driver {
  readonly #config: DriverConfig<KubernetesConfig>;
  readonly #emit: Emit;
  readonly #namespace: Namespace;
  /** A node without an entry is a Service. */
  readonly #members = new Map<NodeName, PodMember>();
  #tunnel: Tunnel | undefined;
  #gateway: Server | undefined;

  constructor(config: DriverConfig<KubernetesConfig>, emit: Emit) {
    this.#config = config;
    this.#emit = emit;
    this.#namespace = new Namespace(config.options);
  }

  async create(specs: readonly MemberSpec[]): Promise<readonly Placement[]> {
    const [namespace, { logDir, options }] = [this.#namespace, this.#config];
    const context = {
      namespace,
      logDir,
      emit: this.#emit,
      isPrivileged: options.isPrivileged,
      isExisting: options.objects === undefined,
    };
    for (const member of options.members)
      this.#members.set(
        member.name,
        new PodMember(member, {
          ...context,
          isTested: !options.layout.spared.includes(member.name),
        }),
      );
    namespace.pods.onChange = () => this.#assignPods();
    namespace.events.onChange = (event) =>
      event && this.#members.forEach((member) => member.handleEvent(event));
    await namespace.open(true);
    await Promise.all([this.#openTunnel(), this.#awaitPods()]);
    namespace.onLost = ({ message }) => this.#emit({ type: 'lost', reason: message });
    return specs.map(({ node }) => {
      const addresses = this.#members.get(node)?.addresses ?? [];
      return { node, host: addresses[0] ?? '', peerPort: PEER_PORT, addresses, dataDir: '' };
    });
  }

  async start(node: NodeName): Promise<void> {
    if (this.#members.has(node)) await this.#member(node).start();
    else this.#emit({ type: 'state', node, state: 'running' });
  }

  async signal(node: NodeName, signal: Signal): Promise<boolean> {
    return this.#member(node).signal(signal);
  }

  async exec(node: NodeName, argv: readonly string[], input?: string): Promise<string> {
    return this.#member(node).exec(argv, input);
  }

  forward(client: Socket, node: NodeName): void {
    const host = this.#resolve(node);
    const port = this.#config.options.layout.endpoints.find(({ name }) => name === node)?.port;
    if (host === undefined || port === undefined) client.destroy();
    else this.#tunnel?.forward(client, { host, port });
  }

  async replace(
    nodes: readonly NodeName[],
    how: 'delete' | 'rollout',
  ): Promise<readonly NodeName[]> {
    const members = nodes
      .map((node) => this.#member(node))
      .filter((member) => member.markOutdated());
    if (members.length === 0) return [];
    const { kubectl } = this.#namespace;
    if (how === 'delete')
      await kubectl.run('delete a pod', [
        'delete',
        'pods',
        ...members.map(({ pod }) => `${pod?.metadata.name}`),
        '--wait=false',
      ]);
    else
      await kubectl.run('restart a workload', [
        'rollout',
        'restart',
        ...new Set(members.map(({ spec }) => `${spec.owner}`)),
      ]);
    await this.#namespace.until('the deletion of a pod', () =>
      members.some(({ isDeleted }) => isDeleted),
    );
    return members.map(({ spec }) => spec.name);
  }

  async awaitReplacement(node: NodeName): Promise<void> {
    return this.#member(node).awaitReplacement();
  }

  destroy(): Promise<readonly string[]> {
    const leftovers = this.#namespace.close();
    this.#gateway?.close();
    this.#tunnel?.close();
    return leftovers;
  }

  #member(node: NodeName): PodMember {
    const member = this.#members.get(node);
    if (member === undefined) throw new Error(`${node} is not a pod`);
    return member;
  }

  /** Gives each member the pod of its name or, if its controller chooses new names, one that has no member yet. */
  #assignPods(): void {
    const pods = this.#namespace.pods.objects;
    const members = [...this.#members.values()];
    const isLive = (pod: Pod | undefined): boolean =>
      pod !== undefined && !pod.metadata.deletionTimestamp && !hasEnded(pod);
    const taken = new Set([
      ...this.#members.keys(),
      ...this.#config.options.excluded.map(({ name }) => name),
      ...members.map(({ pod }) => pod?.metadata.name),
    ]);
    const free = new Set(
      [...pods.values()].filter(
        (pod) => isLive(pod) && isService(pod) && !taken.has(pod.metadata.name),
      ),
    );
    for (const member of members) {
      const { name, owner } = member.spec;
      const own = pods.get(name) ?? pods.get(member.pod?.metadata.name ?? name);
      const successor =
        isLive(own) || hasStableNames(owner)
          ? undefined
          : [...free].find(({ metadata }) => findOwner(metadata) === owner);
      if (successor !== undefined) free.delete(successor);
      member.update(successor ?? own);
    }
    for (const { metadata, status } of free) {
      const owner = findOwner(metadata);
      if (status.podIP && owner && members.some(({ spec }) => spec.owner === owner))
        this.#emit({
          type: 'note',
          text: `${owner} ran an additional pod, which no fault affects until it replaces another`,
        });
    }
  }

  async #awaitPods(): Promise<void> {
    const namespace = this.#namespace;
    const members = [...this.#members.values()];
    const isOwn = this.#config.options.objects !== undefined;
    const diagnose = (): Problem[] =>
      namespace.diagnose(isOwn ? undefined : members.flatMap(({ pod }) => pod ?? []));
    await namespace.until(
      'the pods to run',
      () => members.every(({ isRunning }) => isRunning),
      diagnose,
    );
    const deadline = performance.now() + READY_MS;
    await namespace.until(
      'the pods to be ready',
      () =>
        members.every((member) =>
          performance.now() < deadline ? member.isReady : member.isRunning,
        ),
      diagnose,
    );
    const jobs =
      this.#config.options.objects?.filter(
        ({ kind, metadata }) => kind === 'Job' && metadata.name,
      ) ?? [];
    const hasCompleted = (job: string): boolean =>
      [...namespace.events.objects.values()].some(
        ({ involvedObject, reason }) => involvedObject.name === job && reason === 'Completed',
      );
    await namespace.until(
      'the Jobs to complete',
      () => jobs.every(({ metadata }) => hasCompleted(metadata.name)),
      diagnose,
    );
    await Promise.all(members.map((member) => this.#startAgents(member)));
  }

  /** An agent takes a second or two to start, which would otherwise shorten the first fault. */
  async #startAgents(member: PodMember): Promise<void> {
    const { layout, signals, isPrivileged, defersAgents } = this.#config.options;
    if (defersAgents || layout.spared.includes(member.spec.name)) return;
    await Promise.all([
      isPrivileged && member.exec(['ss', '-V']),
      signals === true && layout.aimed.includes(member.spec.name) && member.prepareSignals(),
    ]);
  }

  /** The tunnel uses `exec`, because the output of an attached process would also go to the pod's log. */
  async #openTunnel(): Promise<void> {
    const child = this.#namespace.kubectl.spawn([
      'exec',
      '--stdin',
      GATEWAY,
      `--container=${GATEWAY}`,
      '--',
      INSIDE.node,
      insideEntry('tunnel'),
    ]);
    const { ended, output } = observeChild(child);
    const failure = ended.then(() => {
      const reason = summarizeErrors(output()) || 'the connection ended';
      return new UserError(`cannot reach the gateway pod: ${reason}`, suggestFix(reason));
    });
    void failure.then((error) => this.#namespace.fail(error));
    this.#tunnel = new Tunnel(child.stdout, child.stdin);
    await this.#tunnel.opened().catch(async () => Promise.reject(await failure));
    this.#gateway = createGateway(this.#tunnel, (host) => this.#resolve(host));
    await once(this.#gateway.listen(FILES.gateway(this.#config.dir)), 'listening');
  }

  /** The hosts of `--address` always lead into this namespace. Any other host comes from a server's redirect. */
  #resolve(host: string): string | undefined {
    const endpoint = this.#config.options.layout.endpoints.find(
      (each) => each.host === host || each.name === host,
    );
    const member = this.#members.get(endpoint?.name ?? host);
    if (member !== undefined)
      return member.addresses.find((address) => address === member.pod?.status.podIP);
    return endpoint === undefined ? host : `${endpoint.name}.${this.#namespace.name}.svc`;
  }
}
