/** Finds out which faults the cluster allows, by trying them in the gateway pod. */
import type { PacketFeatures } from '../docker/inside/measure.ts';
import { INSIDE, insideEntry } from '../docker/inside-paths.ts';
import { attempt } from '../netns/shaping-probes.ts';
import { type Agent, IDLE_AGENT, NETWORK_AGENT } from './agent.ts';
import { GATEWAY } from './leftovers.ts';
import type { Namespace } from './namespace.ts';
import type { Pod } from './objects.ts';

/** A string is the reason why a mechanism is unavailable. */
export interface Permissions {
  /** Whether agents may run as root with added capabilities. */
  readonly isPrivileged: boolean;
  readonly packets: PacketFeatures | string;
  readonly signals: true | string;
}

export async function probePermissions(namespace: Namespace, gateway: Agent): Promise<Permissions> {
  const pod = namespace.pods.objects.get(GATEWAY) as Pod;
  const yama = Number(await gateway.call('yama'));
  const agent = await namespace
    .addAgent(pod, NETWORK_AGENT)
    .catch(({ message }: Error) => explainRejection(message, namespace.name));
  if (typeof agent === 'string') {
    const allowed = await attempt(() => namespace.addAgent(pod, IDLE_AGENT));
    const signals =
      allowed === true
        ? yama === 0 || `Yama restricts ptrace on the nodes, and ${agent}`
        : explainRejection(allowed, namespace.name);
    return { isPrivileged: false, packets: agent, signals };
  }
  const signals = yama < 3 || 'Yama disables ptrace on the nodes';
  if (pod.status.podIPs?.some(({ ip }) => ip.includes(':')))
    return {
      isPrivileged: true,
      signals,
      packets: 'the pods have IPv6 addresses, and hermes filters only IPv4',
    };
  const features = JSON.parse(
    await agent.call('run', '', INSIDE.node, insideEntry('measure')),
  ) as PacketFeatures;
  return {
    isPrivileged: true,
    signals,
    packets:
      features.drop === true ? features : `iptables does not work in a pod: ${features.drop}`,
  };
}

function explainRejection(message: string, namespace: string): string {
  const [, level] = /violates PodSecurity "(\w+)/.exec(message) ?? [];
  if (level !== undefined)
    return `the Pod Security level ${level} forbids the agent; label the namespace${namespace.startsWith('hermes-') ? '' : ` ${namespace}`} pod-security.kubernetes.io/enforce=privileged`;
  return message.includes('forbidden: User')
    ? 'you may not patch pods/ephemeralcontainers; see examples/kubernetes/rbac.yaml'
    : message;
}
