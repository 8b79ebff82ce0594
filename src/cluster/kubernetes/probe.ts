/** Finds out which faults the cluster allows, by trying them in the gateway pod. */
import type { PacketFeatures } from '../docker/inside/measure.ts';
import { INSIDE, insideEntry } from '../docker/inside-paths.ts';
import type { Agent } from './agent.ts';
import { GATEWAY, IDLE_AGENT, NETWORK_AGENT } from './agent-specs.ts';
import { type Namespace, SECURITY_LABEL } from './namespace.ts';
import type { Pod } from './objects.ts';

/** A string is the reason why a mechanism is unavailable. */
export interface Permissions {
  /** Whether agents may run as root with added capabilities. */
  readonly isPrivileged: boolean;
  readonly packets: PacketFeatures | string;
  readonly signals: true | string;
}

export async function probePermissions(namespace: Namespace, gateway: Agent): Promise<Permissions> {
  const pod = namespace.pods.get(GATEWAY) as Pod;
  const yama = Number(await gateway.call('yama'));
  const agent = await namespace.addAgent(pod, NETWORK_AGENT).catch(explainRejection);
  if (typeof agent === 'string') {
    const ptrace = yama === 0 || `Yama restricts ptrace on the nodes, and ${agent}`;
    const signals = await namespace.addAgent(pod, IDLE_AGENT).then(() => ptrace, explainRejection);
    return { isPrivileged: false, packets: agent, signals };
  }
  const output = await agent.call('run', '', INSIDE.node, insideEntry('measure'));
  let packets: Permissions['packets'] = JSON.parse(output) as PacketFeatures;
  if (packets.drop !== true) packets = `iptables does not work in a pod: ${packets.drop}`;
  if (pod.status.podIPs?.some(({ ip }) => ip.includes(':'))) packets = 'IPv6 is not supported';
  return { isPrivileged: true, packets, signals: yama < 3 || 'Yama disables ptrace on the nodes' };
}

function explainRejection(error: Error): string {
  const [, level] = /violates PodSecurity "(\w+)/.exec(error.message) ?? [];
  const fix = `label the namespace ${SECURITY_LABEL}=privileged`;
  if (level !== undefined) return `the Pod Security level ${level} forbids the agent; ${fix}`;
  if (/forbidden: User/.test(error.message)) return 'your Role lacks pods/ephemeralcontainers';
  // A transient error must not silently remove faults from the test.
  if (/forbidden|denied/i.test(error.message)) return error.message;
  throw error;
}
