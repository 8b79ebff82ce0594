/** The agents in one pod. Each is started when it is first needed, and again after it has exited. */
import type { Agent } from './agent.ts';
import { confine, IDLE_AGENT, NETWORK_AGENT } from './agent-specs.ts';
import type { Namespace } from './namespace.ts';
import { findContainer, type Pod } from './objects.ts';

export interface PodAgents {
  /** This agent survives restarts of the pod's containers. Without privileges, it can still list sockets. */
  network(): Promise<Agent>;
  /** This agent joins the PID namespace of the main container, and therefore exits with it. */
  process(containerId: string): Promise<Agent>;
  /** Called when the network agent has exited, and so has removed the pod's packet faults. */
  onReset?: () => void;
}

export function createAgents(
  namespace: Namespace,
  pod: Pod,
  container: string,
  isPrivileged: boolean,
): PodAgents {
  const running = new Map<string, Promise<Agent>>();
  const share = (key: string, start: () => Promise<Agent>, onExit?: () => void): Promise<Agent> =>
    running.getOrInsertComputed(key, () => {
      const agent = start();
      const ended = agent.then(({ stream }) => stream.ended).finally(() => running.delete(key));
      ended.then(onExit, () => {});
      return agent;
    });
  const isShared = pod.spec.shareProcessNamespace === true;
  const main = findContainer(pod, container);
  // Without SYS_PTRACE, a tracer needs the user of its target, which only the image may know.
  const startTracer = async (user?: object): Promise<Agent> => {
    const unprivileged = { runAsUser: 65_534, ...main.securityContext, ...user };
    const agent = await namespace.addAgent(pod, {
      ...(isShared ? { role: 'shared' } : { role: 'process', targetContainerName: main.name }),
      securityContext: isPrivileged ? confine('SYS_PTRACE') : unprivileged,
    });
    if (isPrivileged || user !== undefined) return agent;
    const [own, needed] = await Promise.all([agent.call('self'), agent.call('user')]);
    if (needed === own || needed === '') return agent;
    const [runAsUser, runAsGroup] = needed.split(' ').map(Number);
    agent.stream.child.stdin.end();
    return startTracer({ runAsUser, runAsGroup });
  };
  const spec = isPrivileged ? NETWORK_AGENT : IDLE_AGENT;
  const agents: PodAgents = {
    network: () => share('network', () => namespace.addAgent(pod, spec), agents.onReset),
    process: (containerId) => share(isShared ? 'shared' : containerId, startTracer),
  };
  return agents;
}
