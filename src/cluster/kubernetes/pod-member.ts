/** Follows one member through the restarts and replacements of its pod, and pauses and kills it. */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeExit, SIGNALS } from '../docker/container.ts';
import type { DriverConfig, Emit, ProcessState, Signal } from '../driver.ts';
import { assessExit } from '../exits/assess-exit.ts';
import type { Agent } from './agent.ts';
import type { KubernetesConfig } from './kubernetes-runtime.ts';
import type { Member } from './members.ts';
import type { Namespace } from './namespace.ts';
import { type ApiEvent, type ContainerStatus, hasEnded, isLive, type Pod } from './objects.ts';
import { findCondition, findExit, findStatus, listStatuses } from './objects.ts';
import { createAgents, type PodAgents } from './pod-agents.ts';
import { copyLog } from './pod-logs.ts';
import { type Causes, listReactions } from './reactions.ts';

export type DriverContext = DriverConfig<KubernetesConfig> & { namespace: Namespace; emit: Emit };

/** The kubelet delays successive restarts by 0, 10, 20, 40 and up to 300 s, until a container has run for ten minutes. */
const MAX_KILLS = 3;
const BACK_OFF_RESET_MS = 600_000;
/** How long a new container may take to become ready. Another active fault may prevent that. */
const READY_MS = 15_000;

export class PodMember {
  readonly spec: Member;
  pod: Pod | undefined;
  /** The UID of the last pod that a fault has replaced. */
  outdated: string | undefined;
  /** The addresses of the member's pod, and of a predecessor that is still shutting down. */
  addresses: readonly string[] = [];
  readonly #context: DriverContext;
  readonly #logFile: string;
  readonly #logs = new Set<string>();
  readonly #causes: Causes = new Map();
  readonly #uids = new Set<string | undefined>();
  #agents: PodAgents | undefined;
  #state: ProcessState = 'down';
  /** A killed member counts as down until `start`, although the kubelet may restart it sooner. */
  #phase: 'new' | 'started' | 'killed' = 'new';
  #pausedBy: Agent | undefined;

  constructor(spec: Member, context: DriverContext) {
    this.spec = spec;
    this.#context = context;
    this.#logFile = join(context.logDir, `${spec.name}.log`);
    appendFileSync(this.#logFile, '');
  }

  get isRunning(): boolean {
    return isLive(this.pod) && this.#status?.state.running !== undefined;
  }

  get #status(): ContainerStatus | undefined {
    return this.pod && findStatus(this.pod, this.spec.container);
  }

  /** After the deadline, a running pod counts as ready. */
  isReady(deadline: number): boolean {
    const isLate = performance.now() > deadline;
    return this.isRunning && (isLate || findCondition(this.pod as Pod, 'Ready') !== undefined);
  }

  update(pod: Pod | undefined): void {
    const before = this.pod;
    const previous = this.#status;
    this.pod = pod;
    if (pod) this.#followLogs(pod);
    if (pod && !this.#uids.has(pod.metadata.uid)) this.#adopt(pod);
    else if (before && this.#phase !== 'new' && isLive(pod)) this.#reportExits(before, previous);
    this.#updateAddresses();
    if (previous?.containerID !== this.#status?.containerID && this.#phase !== 'new') {
      this.#updateState(false);
      this.#startAgents().catch(() => {});
    }
    this.#updateState();
  }

  handleEvent({ involvedObject, message = '' }: ApiEvent): void {
    const [, container, probe] = /^Container (\S+) failed (\w+) probe/.exec(message) ?? [];
    if (container && this.pod && involvedObject.uid === this.pod.metadata.uid)
      this.#causes.set(findStatus(this.pod, container)?.containerID, `its ${probe} probe failed`);
  }

  async start(): Promise<void> {
    const isFirst = this.#phase === 'new';
    this.#phase = 'started';
    this.#updateState();
    await (isFirst ? this.#startAgents() : this.awaitRecovery());
  }

  /** Waits for the kubelet, which alone can start a container. */
  async awaitRecovery(outdated?: string): Promise<void> {
    const { namespace } = this.#context;
    const what = `${this.spec.name} to run again`;
    await namespace.until(what, () => this.isRunning && this.pod?.metadata.uid !== outdated);
    const deadline = performance.now() + READY_MS;
    await namespace.until(what, () => this.isReady(deadline));
  }

  /** Calls must not overlap. */
  async signal(signal: Signal): Promise<boolean> {
    if (signal === 'kill') return this.#state !== 'down' && this.#kill();
    if (signal === 'pause') return this.#state === 'running' && this.#pause().then(() => true);
    if (signal !== 'resume') throw new Error('Kubernetes does not let a member stay stopped');
    const agent = this.#pausedBy;
    await agent?.call('resume').catch(() => this.#note('a pause ended early, as its agent exited'));
    this.#pausedBy = undefined;
    this.#updateState();
    return agent !== undefined;
  }

  /** A pod without a network has no rules or sockets, so the output is then empty. */
  async exec(argv: readonly string[], input = ''): Promise<string> {
    const agents = this.#agents;
    const isGone = (): boolean => !isLive(this.pod) || this.#agents !== agents;
    if (agents === undefined || isGone() || !this.pod?.status.podIP) return '';
    const output = agents.network().then((agent) => agent.call('run', input, ...argv));
    return output.catch((error: Error) => (isGone() ? '' : Promise.reject(error)));
  }

  /** An agent takes a second or two to start, which would otherwise shorten the next fault. */
  async #startAgents(): Promise<void> {
    const { layout, signals, isPrivileged, defersAgents } = this.#context.options;
    if (defersAgents || !this.isRunning || layout.spared.includes(this.spec.name)) return;
    const isTraced = signals === true && layout.aimed.includes(this.spec.name);
    const tracer = isTraced && this.#agents?.process(this.#status?.containerID as string);
    await Promise.all([tracer, isPrivileged && this.#agents?.network()]);
  }

  async #pause(): Promise<void> {
    const agent = await this.#agents?.process(this.#status?.containerID as string);
    await agent?.call('pause');
    this.#pausedBy = agent;
    this.#updateState();
  }

  async #kill(): Promise<boolean> {
    const { containerID: id, restartCount, state } = this.#status as ContainerStatus;
    const uptimeMs = Date.now() - Date.parse(state.running?.startedAt ?? '');
    if (restartCount >= MAX_KILLS && uptimeMs < BACK_OFF_RESET_MS) {
      this.#note('a kill was skipped, because the restart would be delayed by 40 s or more');
      return false;
    }
    // Pausing first reveals any error, because the agent dies with its target before it can respond to the kill.
    await this.#pause();
    this.#causes.set(id, 'the injected kill');
    this.#phase = 'killed';
    this.#pausedBy?.call('kill').catch(() => {});
    this.#pausedBy = undefined;
    const hasExited = (): boolean => !this.isRunning || this.#status?.containerID !== id;
    await this.#context.namespace.until(`${this.spec.name} to exit`, hasExited);
    return SIGNALS[findExit(this.#status)?.exitCode ?? 0] === 'SIGKILL';
  }

  #followLogs(pod: Pod): void {
    const tail = this.#phase === 'new' && this.#context.options.objects === undefined ? 0 : -1;
    for (const { name: container, containerID } of listStatuses(pod)) {
      if (containerID === undefined || this.#logs.has(containerID)) continue;
      this.#logs.add(containerID);
      const source = { pod, container, isMain: container === this.spec.container, tail };
      const copied = copyLog(this.#context.namespace, source, this.#logFile);
      copied.catch(({ message }: Error) => this.#note(`the log is omitted: ${message}`));
    }
  }

  #adopt(pod: Pod): void {
    const { namespace, options, emit } = this.#context;
    const { name: node, owner = 'Kubernetes' } = this.spec;
    this.#uids.add(pod.metadata.uid);
    const agents = (this.#agents = createAgents(
      namespace,
      pod,
      this.spec.container,
      options.isPrivileged,
    ));
    agents.onReset = () => this.#updateAddresses(this.#agents === agents && isLive(this.pod));
    const text = `${owner} replaced the pod of ${node}`;
    if (this.#phase !== 'new') emit({ type: 'reaction', node, kind: 'replacement', text });
  }

  #reportExits(before: Pod, previous: ContainerStatus | undefined): void {
    const { emit, options } = this.#context;
    const node = this.spec.name;
    for (const reaction of listReactions(this.spec, before, this.pod as Pod, this.#causes))
      emit({ type: 'reaction', ...reaction });
    const { containerID, exitCode } = findExit(this.#status) ?? {};
    if (exitCode === undefined || containerID === findExit(previous)?.containerID) return;
    const isPid1 = before.spec.shareProcessNamespace !== true;
    const event = assessExit(
      { ...describeExit(node, exitCode, this.#logFile), isPid1 },
      {
        restart: 'and was restarted by the kubelet',
        spared: options.layout.spared.includes(node) && 'although it is spared',
      },
    );
    // The reactions already report an exit that a kill or a probe has caused.
    if (event.type === 'exit' || !this.#causes.has(containerID)) emit(event);
  }

  #updateAddresses(hasLostRules = false): void {
    const { namespace, emit } = this.#context;
    const pods = namespace.pods.items.filter(({ metadata }) => this.#uids.has(metadata.uid));
    const addresses = pods.filter((pod) => !hasEnded(pod)).flatMap((pod) => pod.status.podIP ?? []);
    const isReset = hasLostRules || addresses.some((each) => !this.addresses.includes(each));
    if (!isReset && addresses.length === this.addresses.length) return;
    this.addresses = addresses;
    emit({ type: 'network', node: this.spec.name, addresses, isReset });
  }

  #updateState(isUp = this.#phase === 'started' && this.isRunning): void {
    const state = !isUp ? 'down' : this.#pausedBy && !this.#pausedBy.failure ? 'paused' : 'running';
    if (state !== this.#state) this.#context.emit({ type: 'state', node: this.spec.name, state });
    this.#state = state;
  }

  #note(text: string): void {
    this.#context.emit({ type: 'note', text: `${this.spec.name}: ${text}` });
  }
}
