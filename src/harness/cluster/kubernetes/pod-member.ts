/** Follows one member through the restarts and replacements of its pod, and pauses, kills and deletes it. */
import { join } from 'node:path';
import { SIGNALS } from '../docker/container.ts';
import type { Emit, ProcessState, Signal } from '../driver.ts';
import { KeyedMutex } from '../keyed-mutex.ts';
import type { Agent } from './agent.ts';
import type { Member } from './members.ts';
import type { Namespace } from './namespace.ts';
import {
  type ApiEvent,
  type ContainerStatus,
  findCondition,
  findMainContainer,
  findStatus,
  hasEnded,
  type Pod,
  type Termination,
} from './objects.ts';
import { PodAgents } from './pod-agents.ts';
import { PodLogs } from './pod-logs.ts';
import { listReactions } from './reactions.ts';

export interface MemberContext {
  readonly namespace: Namespace;
  readonly emit: Emit;
  readonly logDir: string;
  readonly isPrivileged: boolean;
  readonly isExisting: boolean;
  /** Whether a crash of the member says something about the system under test. */
  readonly isTested: boolean;
}

/** The kubelet delays successive restarts by 0, 10, 20, 40 and up to 300 s, until a container has run for ten minutes. */
const MAX_KILLS = 3;
const BACK_OFF_RESET_MS = 600_000;
const KILLED = 137;
/** How long a new container may take to become ready. Another active fault may prevent that. */
const READY_MS = 15_000;

export class PodMember {
  readonly spec: Member;
  pod: Pod | undefined;
  /** The addresses of the member's pod, and of a predecessor that is still shutting down. */
  addresses: readonly string[] = [];
  readonly #context: MemberContext;
  readonly #logs: PodLogs;
  readonly #mutex = new KeyedMutex();
  readonly #causes = new Map<string | undefined, string>();
  readonly #uids = new Set<string | undefined>();
  #agents: PodAgents | undefined;
  #state: ProcessState = 'down';
  #hasStarted = false;
  /** A killed member counts as down until `start`, although the kubelet may restart it sooner. */
  #isKilled = false;
  #pausedBy: Agent | undefined;
  /** Whether each new container gets its agent at once, so that a fault need not wait for it. */
  #expectsSignals = false;
  /** The UID of the pod that a fault is replacing. */
  #outdated: string | undefined;

  constructor(spec: Member, context: MemberContext) {
    this.spec = spec;
    this.#context = context;
    this.#logs = new PodLogs(context.namespace, join(context.logDir, `${spec.name}.log`), (text) =>
      this.#note(text),
    );
  }

  get isRunning(): boolean {
    return this.#isLive && this.#status?.state.running !== undefined;
  }

  get isReady(): boolean {
    return this.isRunning && findCondition(this.pod as Pod, 'Ready', 'True') !== undefined;
  }

  /** Whether Kubernetes has begun to remove the pod that `markOutdated` saw. */
  get isDeleted(): boolean {
    return !this.#isLive || this.pod?.metadata.uid !== this.#outdated;
  }

  get #isLive(): boolean {
    return this.pod !== undefined && !this.pod.metadata.deletionTimestamp && !hasEnded(this.pod);
  }

  get #status(): ContainerStatus | undefined {
    return this.pod && findStatus(this.pod, findMainContainer(this.pod).name);
  }

  update(pod: Pod | undefined): void {
    const [before, previous] = [this.pod, this.#status];
    this.pod = pod;
    if (pod !== undefined && pod !== before) {
      this.#logs.follow(pod, this.#context.isExisting && !this.#hasStarted);
      if (!this.#uids.has(pod.metadata.uid)) this.#adopt(pod);
      else if (before !== undefined && this.#hasStarted && this.#isLive)
        this.#reportChanges(before, pod, previous);
    }
    this.#updateAddresses();
    if (previous?.containerID !== this.#status?.containerID) {
      this.#setState('down');
      if (this.#expectsSignals) this.prepareSignals().catch(() => {});
    }
    this.#updateState();
  }

  handleEvent({ involvedObject, reason, message = '' }: ApiEvent): void {
    const [, container = '', probe] = /^Container (\S+) failed (\w+) probe/.exec(message) ?? [];
    if (
      reason === 'Killing' &&
      probe !== undefined &&
      this.pod &&
      involvedObject.uid === this.pod.metadata.uid
    )
      this.#causes.set(findStatus(this.pod, container)?.containerID, `its ${probe} probe failed`);
  }

  async prepareSignals(): Promise<Agent | undefined> {
    this.#expectsSignals = true;
    return this.isRunning ? this.#agents?.process(this.#status?.containerID as string) : undefined;
  }

  /** Waits for the kubelet, which alone can start a container. */
  async start(): Promise<void> {
    this.#isKilled = false;
    if (this.#hasStarted) await this.#awaitRecovery(() => true);
    this.#hasStarted = true;
    this.#updateState();
  }

  signal(signal: Signal): Promise<boolean> {
    return this.#mutex.run('signal', async () => {
      if (signal === 'resume') return this.#resume();
      if (signal === 'pause') return this.#state === 'running' && this.#pause();
      if (signal === 'kill') return this.#state !== 'down' && this.#kill();
      throw new Error('Kubernetes does not let a member stay stopped');
    });
  }

  /** A pod without a network has no rules or sockets, so the output is then empty. */
  async exec(argv: readonly string[], input = ''): Promise<string> {
    const agents = this.#agents;
    const hasNetwork = (): boolean =>
      this.#isLive && this.#agents === agents && Boolean(this.pod?.status.podIP);
    if (agents === undefined || !hasNetwork()) return '';
    try {
      return await (await agents.network()).call('run', input, ...argv);
    } catch (error) {
      if (hasNetwork()) throw error;
      return '';
    }
  }

  /** Notes that a fault is about to replace the pod. Returns false if it is already being replaced. */
  markOutdated(): boolean {
    if (this.#isLive) this.#outdated = this.pod?.metadata.uid;
    return this.#isLive;
  }

  awaitReplacement(): Promise<void> {
    return this.#awaitRecovery(() => this.isDeleted);
  }

  async #awaitRecovery(isNew: () => boolean): Promise<void> {
    const { namespace } = this.#context;
    const what = `${this.spec.name} to run again`;
    await namespace.until(what, () => this.isRunning && isNew());
    this.#updateState();
    const deadline = performance.now() + READY_MS;
    await namespace.until(what, () => this.isReady || performance.now() > deadline);
  }

  async #pause(): Promise<boolean> {
    const agent = await this.prepareSignals();
    if (agent === undefined) return false;
    await agent.call('pause');
    this.#pausedBy = agent;
    this.#updateState();
    return true;
  }

  async #resume(): Promise<boolean> {
    const agent = this.#pausedBy;
    if (agent === undefined) return false;
    await agent
      .call('resume')
      .catch(() =>
        this.#note(
          `a pause of ${this.spec.name} ended early, because its container or its agent exited`,
        ),
      );
    this.#pausedBy = undefined;
    this.#updateState();
    return true;
  }

  async #kill(): Promise<boolean> {
    const { name } = this.spec;
    const { containerID: id, restartCount, state } = this.#status as ContainerStatus;
    if (
      restartCount >= MAX_KILLS &&
      Date.now() - Date.parse(state.running?.startedAt ?? '') < BACK_OFF_RESET_MS
    ) {
      this.#note(
        `${name} was not killed again, because the kubelet would delay its restart by 40 s or more`,
      );
      return false;
    }
    const agent = await this.prepareSignals();
    if (agent === undefined) return false;
    // Pausing first reveals any error, because the agent dies with its target before it can respond to the kill.
    await agent.call('pause');
    this.#causes.set(id, 'the injected kill');
    this.#isKilled = true;
    this.#pausedBy = undefined;
    agent.call('kill').catch(() => {});
    await this.#context.namespace.until(
      `${name} to exit`,
      () => !this.isRunning || this.#status?.containerID !== id,
    );
    return findExit(this.#status)?.exitCode === KILLED;
  }

  #adopt(pod: Pod): void {
    const { namespace, isPrivileged, emit } = this.#context;
    const { name: node, owner } = this.spec;
    this.#uids.add(pod.metadata.uid);
    const agents = (this.#agents = new PodAgents(namespace, pod, isPrivileged));
    agents.onNetworkLost = () => {
      if (namespace.isOpen && this.#agents === agents && this.#isLive)
        emit({ type: 'network', node, addresses: this.addresses, isReset: true });
    };
    const text = `${owner ?? 'Kubernetes'} replaced the pod of ${node}${pod.metadata.name === node ? '' : ` with ${pod.metadata.name}`}`;
    if (this.#hasStarted) emit({ type: 'reaction', node, kind: 'replacement', text });
  }

  #reportChanges(before: Pod, pod: Pod, previous: ContainerStatus | undefined): void {
    const { emit, isTested } = this.#context;
    const node = this.spec.name;
    for (const reaction of listReactions(before, pod, this.#causes))
      emit({ type: 'reaction', node, ...reaction });
    const exit = findExit(this.#status);
    if (!isTested || exit === undefined || exit.containerID === findExit(previous)?.containerID)
      return;
    // Servers may exit by design and rely on the kubelet, but never through these signals.
    const signal = SIGNALS[exit.exitCode];
    if (signal === 'SIGSEGV' || signal === 'SIGABRT')
      void this.#logs
        .tail(exit.containerID)
        .then((log) => emit({ type: 'exit', node, code: null, signal, log }));
  }

  #updateAddresses(): void {
    const { namespace, emit } = this.#context;
    const pods = [...namespace.pods.objects.values()].filter(
      (pod) => this.#uids.has(pod.metadata.uid) && !hasEnded(pod),
    );
    const addresses = pods.flatMap(({ status }) => status.podIP ?? []).toSorted();
    if (addresses.join() === this.addresses.join()) return;
    const isReset = addresses.some((address) => !this.addresses.includes(address));
    this.addresses = addresses;
    emit({ type: 'network', node: this.spec.name, addresses, isReset });
    if (isReset && this.#hasStarted && this.#expectsSignals)
      this.#agents?.network().catch(() => {});
  }

  #updateState(): void {
    if (!this.#hasStarted || this.#isKilled || !this.isRunning) this.#setState('down');
    else this.#setState(this.#pausedBy?.isClosed === false ? 'paused' : 'running');
  }

  #setState(state: ProcessState): void {
    if (state !== this.#state) this.#context.emit({ type: 'state', node: this.spec.name, state });
    this.#state = state;
  }

  #note(text: string): void {
    this.#context.emit({ type: 'note', text });
  }
}

function findExit(status: ContainerStatus | undefined): Termination | undefined {
  return status?.state.terminated ?? status?.lastState?.terminated;
}
