/** The namespace of a test: creates or enters it, follows its pods, starts agents there, and cleans up. */
import { randomBytes } from 'node:crypto';
import { isIPv4 } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { redact } from '../../base/secrets.ts';
import { UserError } from '../../base/user-error.ts';
import { Watchdog } from '../watchdog.ts';
import { Agent } from './agent.ts';
import { AGENT_VERSION } from '../docker/image/agent-script.ts';
import { type AgentSpec, GATEWAY, RUN_LABEL, toContainer, toIdlePod } from './agent-specs.ts';
import type { Problem } from './diagnose.ts';
import { BUILD_AGENT, diagnoseContainer, diagnoseControllers, diagnosePod } from './diagnose.ts';
import { rejectHostAccess } from './guards.ts';
import { type Connection, DELETE, Kubectl } from './kubectl.ts';
import { removeEndedGateway, requireNewNamespace } from './leftovers.ts';
import { type ApiEvent, type ApiObject, findStatus, hasEnded, type Pod } from './objects.ts';
import { Watch } from './watch.ts';

export interface NamespaceOptions extends Connection {
  /** The default is a random name. */
  readonly namespace: string | undefined;
  /** The manifests, which may contain secrets. Without them, the namespace is the user's and is never deleted. */
  readonly objects: readonly ApiObject[] | undefined;
  readonly agentImage: string;
  /** The NetworkPolicy that is created before any pod. */
  readonly policy?: object | undefined;
}

const POLL_MS = 50;
/** This exceeds the kubelet's longest back-off of five minutes. */
const WAIT_MS = 360_000;
const EXIT_MS = 10_000;
export const SECURITY_LABEL = 'pod-security.kubernetes.io/enforce';

export class Namespace {
  readonly name: string;
  readonly kubectl: Kubectl;
  readonly pods = new Watch<Pod>();
  readonly events = new Watch<ApiEvent>();
  readonly services = new Watch<ApiObject>();
  /** This is aborted by `close`, or with the error that ended the connection to the cluster. */
  readonly lifetime = new AbortController();
  readonly #options: NamespaceOptions;
  readonly #id = randomBytes(4).toString('hex');
  readonly #agents: Agent[] = [];
  /** Selecting by label ensures that hermes never deletes an object of the same name that it did not create. */
  readonly #created: string;
  readonly #watchdog: Watchdog;
  #creation: Promise<void> | undefined;

  constructor(options: NamespaceOptions) {
    this.#options = options;
    this.name = options.namespace ?? `hermes-${this.#id}`;
    const { argv, env } = (this.kubectl = new Kubectl(options, this.name));
    this.#created = `${options.objects ? 'namespaces' : 'pods'} -l ${RUN_LABEL}=${this.#id}`;
    const script = `\nread -r _ || "$@" ${DELETE} ${this.#created} --wait=false`;
    this.#watchdog = new Watchdog(script, argv, env);
  }

  /** Starts the gateway pod, and returns its agent. With `install`, the manifests are applied meanwhile. */
  async open(install: boolean): Promise<Agent> {
    const fail = (error: unknown): void => this.lifetime.abort(error);
    await (this.#creation = this.#create(install));
    const path = `/api/v1/namespaces/${this.name}`;
    for (const kind of ['pods', 'events', 'services'] as const)
      this[kind].follow(this.kubectl, `${path}/${kind}`, this.lifetime.signal).catch(fail);
    await this.until('the gateway pod', () => this.pods.get(GATEWAY));
    const agent = await this.#attach(this.pods.get(GATEWAY) as Pod, GATEWAY);
    void agent.stream.ended.then(fail);
    return agent;
  }

  /** Waits until `check` returns a truthy value. Throws a `UserError` on a timeout or a persistent problem. */
  async until(what: string, check: () => unknown, diagnose?: () => Problem[]): Promise<void> {
    let since = new Map<string, number>();
    for (const end = performance.now() + WAIT_MS; !check(); await sleep(POLL_MS)) {
      this.lifetime.signal.throwIfAborted();
      const now = performance.now();
      const problems = diagnose?.() ?? [];
      if (now > end) throw new UserError(`timed out after ${WAIT_MS / 1000} s: expected ${what}.`);
      since = new Map(problems.map(({ subject }) => [subject, since.get(subject) ?? now]));
      const final = problems.find((each) => now - (since.get(each.subject) ?? now) >= each.graceMs);
      if (final) throw new UserError(redact(`${final.subject} ${final.text}`), final.fix);
    }
  }

  /** Lists the problems of the given pods, or else of everything in the namespace. */
  diagnose(pods?: readonly Pod[]): Problem[] {
    const found = (pods ?? this.pods.items).flatMap((pod) => diagnosePod(pod, this.events.items));
    return pods === undefined ? [...found, ...diagnoseControllers(this.events.items)] : found;
  }

  /** Returns the addresses of the pods and Services. */
  listAddresses(): string[] {
    return [
      ...this.pods.items.flatMap((pod) => (hasEnded(pod) ? [] : (pod.status.podIP ?? []))),
      ...this.services.items.flatMap(({ spec }) => spec?.clusterIP ?? []),
    ].filter((address) => isIPv4(address));
  }

  /** Adds an ephemeral container to a pod. The UID keeps the request from reaching a replacement of the pod. */
  async addAgent(pod: Pod, agent: AgentSpec): Promise<Agent> {
    const { name, uid } = pod.metadata;
    this.lifetime.signal.throwIfAborted();
    rejectHostAccess(name, pod.spec);
    const container = `hermes-${agent.role}-${randomBytes(3).toString('hex')}`;
    const spec = { ephemeralContainers: [toContainer(container, this.#options.agentImage, agent)] };
    const patch = JSON.stringify({ metadata: { uid }, spec });
    const command = ['patch', 'pod', name, '--subresource=ephemeralcontainers', '--patch', patch];
    await this.kubectl.run('add an agent', command);
    return this.#attach(pod, container);
  }

  /** Heals all faults, deletes what hermes created, and returns whatever remains. */
  async close(wait: boolean): Promise<string[]> {
    const { kubectl } = this;
    this.lifetime.abort(new Error('the cluster is stopping'));
    const exits = this.#agents.map(({ stream }) => stream.end(EXIT_MS));
    await Promise.allSettled([this.#creation, ...exits]);
    let result = await kubectl.attempt(`${DELETE} ${this.#created} --wait=false --output=name`);
    const deleted = /\S+\/\S+/.exec(result.stdout)?.[0];
    // The data is discarded, so the pods need no time to shut down.
    if (deleted?.startsWith('namespace/'))
      await kubectl.attempt(`${DELETE} pods --all --now --wait=0`);
    if (result.succeeded) this.#watchdog.send('done');
    await this.#watchdog.close();
    if (wait && deleted)
      result = await kubectl.attempt(`wait --for=delete ${deleted} --timeout=45s`);
    const what = this.#options.objects ? 'the namespace' : `the pod ${GATEWAY} in`;
    return result.succeeded ? [] : [`${what} ${this.name}`];
  }

  async #create(install: boolean): Promise<void> {
    const { kubectl, name } = this;
    const { objects, namespace, policy } = this.#options;
    if (objects === undefined) return removeEndedGateway(kubectl).then(() => this.#addGateway());
    if (namespace !== undefined) await requireNewNamespace(kubectl, name);
    const own = objects.find(({ kind }) => kind === 'Namespace')?.metadata;
    const labels = { [SECURITY_LABEL]: 'privileged', ...own?.labels, [RUN_LABEL]: this.#id };
    await kubectl.create('a namespace', { kind: 'Namespace', metadata: { ...own, name, labels } });
    if (policy !== undefined) await kubectl.create('a NetworkPolicy', policy);
    await this.#addGateway();
    const others = objects.filter(({ kind }) => kind !== 'Namespace');
    if (install) await kubectl.create('the objects of the manifests', ...others);
  }

  /** The service account of a new namespace appears only after a moment. */
  async #addGateway(retries = 30): Promise<void> {
    const pod = toIdlePod(GATEWAY, { [RUN_LABEL]: this.#id }, this.#options.agentImage);
    return this.kubectl.create('the gateway pod', pod).catch(async (error: Error) => {
      if (retries === 0 || !error.message.includes('looking up service account')) throw error;
      return sleep(500).then(() => this.#addGateway(retries - 1));
    });
  }

  async #attach({ metadata: { name, uid } }: Pod, container: string): Promise<Agent> {
    const current = (): Pod => {
      const pod = this.pods.get(name);
      if (pod && pod.metadata.uid === uid && !pod.metadata.deletionTimestamp) return pod;
      throw new UserError(`the pod ${name} was deleted while its agent started.`);
    };
    const failure = `${this.#options.agentImage} did not run the current agent in ${name}.`;
    const isRunning = (): unknown => findStatus(current(), container)?.state.running;
    await this.until(`an agent in ${name}`, isRunning, () => {
      const status = findStatus(current(), container);
      if (status?.state.terminated) throw new UserError(failure, BUILD_AGENT);
      if (container === GATEWAY) return this.diagnose([current()]);
      return status === undefined ? [] : diagnoseContainer(name, status);
    });
    const agent = new Agent(this.kubectl, name, container);
    this.#agents.push(agent);
    if ((await agent.call('version')) !== AGENT_VERSION) throw new UserError(failure, BUILD_AGENT);
    return agent;
  }
}
