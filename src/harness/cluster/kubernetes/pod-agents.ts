/** The agents in one pod. Each is started when it is first needed, and again after it has exited. */
import { getOrCreate } from '../../../base/get-or-create.ts';
import { type Agent, asRootWith, IDLE_AGENT, NETWORK_AGENT } from './agent.ts';
import type { Namespace } from './namespace.ts';
import { findMainContainer, type Pod } from './objects.ts';

export class PodAgents {
  /** Called when the network agent has exited, and so has removed the pod's packet faults. */
  onNetworkLost: () => void = () => {};
  readonly #namespace: Namespace;
  readonly #pod: Pod;
  readonly #isPrivileged: boolean;
  readonly #agents = new Map<string, Promise<Agent>>();
  /** The user and group of the main container's processes, once they are known. */
  #user: object | undefined;

  constructor(namespace: Namespace, pod: Pod, isPrivileged: boolean) {
    this.#namespace = namespace;
    this.#pod = pod;
    this.#isPrivileged = isPrivileged;
  }

  /** This agent survives restarts of the pod's containers. Without privileges, it can still list sockets. */
  network(): Promise<Agent> {
    return this.#share('network', async () => {
      const agent = await this.#namespace.addAgent(
        this.#pod,
        this.#isPrivileged ? NETWORK_AGENT : IDLE_AGENT,
      );
      void agent.closed.then(() => setImmediate(() => this.onNetworkLost()));
      return agent;
    });
  }

  /** This agent joins the PID namespace of the main container, and therefore exits with it. */
  process(containerId: string): Promise<Agent> {
    return this.#share(this.#pod.spec.shareProcessNamespace ? 'shared' : containerId, () =>
      this.#startTracer(),
    );
  }

  /** Without SYS_PTRACE, a tracer needs the user of its target, which only the image may know. */
  async #startTracer(): Promise<Agent> {
    const { name, securityContext } = findMainContainer(this.#pod);
    const agent = await this.#namespace.addAgent(this.#pod, {
      ...(this.#pod.spec.shareProcessNamespace
        ? { role: 'shared' }
        : { role: 'process', targetContainerName: name }),
      securityContext: this.#isPrivileged
        ? asRootWith('SYS_PTRACE')
        : { runAsUser: 65_534, ...securityContext, ...this.#user },
    });
    if (this.#isPrivileged || this.#user !== undefined) return agent;
    const [own, user] = await Promise.all([agent.call('self'), agent.call('user')]);
    if (own === user || user === '') return agent;
    const [runAsUser, runAsGroup] = user.split(' ').map(Number);
    this.#user = { runAsUser, runAsGroup };
    await agent.close();
    return this.#startTracer();
  }

  #share(key: string, start: () => Promise<Agent>): Promise<Agent> {
    return getOrCreate(this.#agents, key, () => {
      const agent = start();
      const forget = (): boolean => this.#agents.delete(key);
      agent.then(({ closed }) => closed).then(forget, forget);
      return agent;
    });
  }
}
