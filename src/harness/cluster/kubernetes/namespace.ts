/** The namespace of a test: creates or enters it, follows its pods, starts agents there, and cleans up. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { redact } from '../../../base/secrets.ts';
import { UserError } from '../../../base/user-error.ts';
import { Watchdog } from '../watchdog.ts';
import { Agent, type AgentSpec, IDLE_AGENT, toContainer } from './agent.ts';
import { AGENT_VERSION, LEASE_SECONDS } from './agent-script.ts';
import {
  BUILD_AGENT,
  diagnoseContainer,
  diagnoseControllers,
  diagnosePod,
  type Problem,
} from './diagnose.ts';
import { rejectHostAccess } from './guards.ts';
import { type Connection, Kubectl } from './kubectl.ts';
import { formatRemoval, GATEWAY, RUN_LABEL } from './leftovers.ts';
import { type ApiEvent, type ApiObject, findStatus, hasEnded, type Pod } from './objects.ts';
import { Watch } from './watch.ts';

export interface NamespaceOptions extends Connection {
  /** The default is a random name. */
  readonly namespace: string | undefined;
  /** The manifests, which may contain secrets. Without them, the namespace is the user's and is never deleted. */
  readonly objects: readonly ApiObject[] | undefined;
  readonly agentImage: string;
}

const POLL_MS = 50;
/** This exceeds the kubelet's longest back-off of five minutes. */
const WAIT_SECONDS = 360;
const SERVICE_ACCOUNT_TRIES = 30;
/** Runs its arguments if this process exits without having cleaned up. */
const CLEANUP_SCRIPT = '\nread -r _ || "$@"';

export class Namespace {
  readonly name: string;
  readonly kubectl: Kubectl;
  readonly pods = new Watch<Pod>();
  readonly events = new Watch<ApiEvent>();
  /** Called if the connection to the cluster ends before `close`. */
  onLost: (error: Error) => void = () => {};
  readonly #options: NamespaceOptions;
  readonly #id = randomBytes(4).toString('hex');
  readonly #ended = new AbortController();
  readonly #agents = new Set<Agent>();
  /** The command selects by label, so it cannot delete an object of the same name that hermes did not create. */
  readonly #removal: readonly string[];
  #watchdog: Watchdog | undefined;
  #creation: Promise<void> | undefined;

  constructor(options: NamespaceOptions) {
    this.#options = options;
    this.name = options.namespace ?? `hermes-${this.#id}`;
    this.kubectl = new Kubectl(options, this.name);
    this.#removal = [
      'delete',
      options.objects ? 'namespaces' : 'pods',
      `--selector=${RUN_LABEL}=${this.#id}`,
    ];
  }

  get isOpen(): boolean {
    return !this.#ended.signal.aborted;
  }

  /** Starts the gateway pod, and returns its agent. With `install`, the manifests are applied meanwhile. */
  async open(install: boolean): Promise<Agent> {
    const { kubectl } = this;
    this.#watchdog = new Watchdog(
      CLEANUP_SCRIPT,
      [...kubectl.argv, ...this.#removal, '--wait=false'],
      kubectl.env,
    );
    await (this.#creation = this.#create(install));
    for (const resource of ['pods', 'events'] as const)
      this[resource]
        .follow(kubectl, `/api/v1/namespaces/${this.name}/${resource}`, this.#ended.signal)
        .catch((error: Error) => this.fail(error));
    const agent = await this.#attach(
      await this.until('the gateway pod', () => this.pods.objects.get(GATEWAY)),
      GATEWAY,
    );
    void agent.closed.then(() =>
      this.fail(new UserError('the connection to the gateway pod was lost')),
    );
    return agent;
  }

  fail(error: Error): void {
    if (!this.isOpen) return;
    this.#ended.abort(error);
    this.onLost(error);
  }

  /** Waits until `check` returns a truthy value. Throws a `UserError` on a timeout or a persistent problem. */
  async until<T>(
    what: string,
    check: () => T | false | undefined,
    diagnose = (): Problem[] => [],
  ): Promise<T> {
    const start = performance.now();
    let since = new Map<string, number>();
    for (let now = start; now - start < WAIT_SECONDS * 1000; now = performance.now()) {
      this.#ended.signal.throwIfAborted();
      const result = check();
      if (result) return result;
      const problems = diagnose();
      since = new Map(problems.map(({ subject }) => [subject, since.get(subject) ?? now]));
      const final = problems.find(
        ({ subject, graceMs }) => now - (since.get(subject) ?? now) >= graceMs,
      );
      if (final !== undefined) throw new UserError(redact(final.message), final.fix);
      await sleep(POLL_MS);
    }
    throw new UserError(`timed out after ${WAIT_SECONDS} s of waiting for ${what}.`);
  }

  /** Lists the problems of the given pods, or else of everything in the namespace. */
  diagnose(pods?: readonly Pod[]): Problem[] {
    const events = [...this.events.objects.values()];
    const problems = (pods ?? [...this.pods.objects.values()]).flatMap((pod) =>
      diagnosePod(pod, events),
    );
    return pods === undefined ? [...problems, ...diagnoseControllers(events)] : problems;
  }

  /** Adds an ephemeral container to a pod. The UID keeps the request from reaching a replacement of the pod. */
  async addAgent(pod: Pod, spec: AgentSpec): Promise<Agent> {
    const { name, uid } = pod.metadata;
    this.#ended.signal.throwIfAborted();
    rejectHostAccess(name, pod.spec);
    const container = `hermes-${spec.role}-${randomBytes(3).toString('hex')}`;
    const patch = {
      metadata: { uid },
      spec: { ephemeralContainers: [toContainer(container, this.#options.agentImage, spec)] },
    };
    await this.kubectl.run('add an agent', [
      'patch',
      'pod',
      name,
      '--subresource=ephemeralcontainers',
      `--patch=${JSON.stringify(patch)}`,
    ]);
    return this.#attach(pod, container);
  }

  /** Heals all faults, deletes what hermes created, and returns whatever remains. */
  async close(wait = true): Promise<string[]> {
    this.#ended.abort(new Error('the cluster is stopping'));
    await Promise.allSettled([this.#creation, ...[...this.#agents].map((agent) => agent.close())]);
    const isOwn = this.#options.objects !== undefined;
    const { stdout, succeeded } = await this.kubectl.attempt([
      ...this.#removal,
      '--wait=false',
      '--output=name',
    ]);
    const deleted = stdout
      .trim()
      .split('\n')
      .find((line) => line.includes('/'));
    // The data is discarded, so the pods need no time to shut down.
    if (isOwn && deleted)
      await this.kubectl.attempt(['delete', 'pods', '--all', '--now', '--wait=false']);
    if (succeeded) this.#watchdog?.send('done');
    await this.#watchdog?.close();
    const isGone =
      wait && deleted
        ? (await this.kubectl.attempt(['wait', '--for=delete', deleted, '--timeout=45s'])).succeeded
        : succeeded;
    if (isGone) return [];
    return [
      isOwn
        ? `the namespace ${this.name} (${formatRemoval(this.#options, [this.name])})`
        : `the pod ${GATEWAY} in ${this.name}`,
    ];
  }

  async #create(install: boolean): Promise<void> {
    const { objects } = this.#options;
    await (objects === undefined ? this.#removeEndedGateway() : this.#createNamespace(objects));
    await this.#createGateway();
    // A pod is rejected if its service account does not exist yet.
    const others = objects
      ?.filter(({ kind }) => kind !== 'Namespace')
      .toSorted((a, b) => Number('spec' in a) - Number('spec' in b));
    if (install && others !== undefined && this.isOpen)
      await this.kubectl.create('the objects of the manifests', others);
  }

  async #createNamespace(objects: readonly ApiObject[]): Promise<void> {
    if (this.#options.namespace !== undefined) await requireNewNamespace(this.#options, this.name);
    const { labels: given, annotations } =
      objects.find(({ kind }) => kind === 'Namespace')?.metadata ?? {};
    const labels = {
      'pod-security.kubernetes.io/enforce': 'privileged',
      ...given,
      [RUN_LABEL]: this.#id,
    };
    await this.kubectl.create('a namespace', [
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: this.name, labels, annotations } },
    ]);
  }

  async #removeEndedGateway(): Promise<void> {
    const [previous] = await this.kubectl.get<Pod>('pods', GATEWAY);
    if (previous === undefined) return;
    if (
      previous.metadata.labels?.[RUN_LABEL] === undefined ||
      !(hasEnded(previous) || previous.metadata.deletionTimestamp)
    )
      throw new UserError(
        `another run is using the namespace ${this.name}: its pod ${GATEWAY} exists.`,
        `Wait for that run. If it was killed, the pod ends within ${LEASE_SECONDS} s.`,
      );
    await this.kubectl.run('delete the gateway of an earlier run', [
      'delete',
      'pod',
      GATEWAY,
      '--ignore-not-found',
    ]);
  }

  async #createGateway(): Promise<void> {
    // A namespace with a quota rejects pods that state no resources.
    const resources = {
      requests: { cpu: '50m', memory: '64Mi' },
      limits: { cpu: '1', memory: '256Mi' },
    };
    const containers = [
      { ...toContainer(GATEWAY, this.#options.agentImage, IDLE_AGENT), resources },
    ];
    const spec = {
      containers,
      restartPolicy: 'Never',
      automountServiceAccountToken: false,
      nodeSelector: { 'kubernetes.io/os': 'linux' },
    };
    const pod = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: GATEWAY, labels: { [RUN_LABEL]: this.#id } },
      spec,
    };
    for (let tries = 1; ; tries++) {
      try {
        return await this.kubectl.create('the gateway pod', [pod]);
      } catch (error) {
        // The service account of a new namespace appears after a moment.
        if (
          tries === SERVICE_ACCOUNT_TRIES ||
          !(error as Error).message.includes('looking up service account')
        )
          throw error;
        await sleep(500, undefined, { signal: this.#ended.signal });
      }
    }
  }

  async #attach({ metadata: { name, uid } }: Pod, container: string): Promise<Agent> {
    const current = (): Pod => {
      const pod = this.pods.objects.get(name);
      if (pod !== undefined && pod.metadata.uid === uid && !pod.metadata.deletionTimestamp)
        return pod;
      throw new UserError(`the pod ${name} was deleted while its agent started.`);
    };
    const wrongImage = new UserError(
      `the image ${this.#options.agentImage} does not run version ${AGENT_VERSION} of the agent in ${name}.`,
      BUILD_AGENT,
    );
    const diagnose = (): Problem[] => {
      const status = findStatus(current(), container);
      if (status?.state.terminated !== undefined) throw wrongImage;
      if (container === GATEWAY) return this.diagnose([current()]);
      return status === undefined ? [] : diagnoseContainer(name, status);
    };
    await this.until(
      `the agent in ${name}`,
      () => findStatus(current(), container)?.state.running,
      diagnose,
    );
    const agent = new Agent(this.kubectl, name, container);
    this.#agents.add(agent);
    void agent.closed.then(() => this.#agents.delete(agent));
    if ((await agent.call('version')) !== AGENT_VERSION) throw wrongImage;
    return agent;
  }
}

/** Throws a `UserError` if a namespace exists. It waits for one that the previous run is still deleting. */
export async function requireNewNamespace(connection: Connection, name: string): Promise<void> {
  const kubectl = new Kubectl(connection);
  const [existing] = await kubectl.get<ApiObject>('namespaces', name);
  if (existing === undefined) return;
  if (existing.metadata.labels?.[RUN_LABEL] === undefined)
    throw new UserError(
      `the namespace ${name} already exists, and hermes applies manifests only to a new one.`,
      'Name another (helm template --namespace trial), or test its pods with --namespace and --selector.',
    );
  if (existing.metadata.deletionTimestamp === undefined)
    throw new UserError(
      `the namespace ${name} belongs to another run of hermes, or was left behind by one.`,
      `If that run has ended: ${formatRemoval(connection, [name])}`,
    );
  await kubectl.attempt(['wait', '--for=delete', `namespace/${name}`, '--timeout=60s']);
}
