/** The containers and the pod in which agents run. */
import { AGENT_PATH } from '../docker/image/agent-script.ts';

/** The label of the namespaces and pods that hermes creates. Its value is unique to one start. */
export const RUN_LABEL = 'hermes.id';
/** The name is fixed, so that two runs cannot inject faults into one namespace. */
export const GATEWAY = 'hermes-gateway';

/** `process` and `shared` agents pause and kill, the latter in a pod with one PID namespace. An `idle` one injects nothing. */
export interface AgentSpec {
  readonly role: 'network' | 'process' | 'shared' | 'idle';
  readonly securityContext: object;
  readonly targetContainerName?: string | undefined;
}

/** Without a capability, the container satisfies the Pod Security level `restricted`. */
export function confine(...add: readonly string[]): object {
  const common = { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'], add } };
  const user = { runAsNonRoot: add.length === 0, runAsUser: add.length === 0 ? 65_534 : 0 };
  return { ...common, ...user, seccompProfile: { type: 'RuntimeDefault' } };
}

export const IDLE_AGENT: AgentSpec = { role: 'idle', securityContext: confine() };
/** To reset a connection, the agent binds to the port of its peer, which may be a privileged one. */
export const NETWORK_AGENT: AgentSpec = {
  role: 'network',
  securityContext: confine('NET_ADMIN', 'NET_BIND_SERVICE'),
};

/** With `stdinOnce`, the agent's stdin closes as soon as hermes disconnects. */
export function toContainer(name: string, image: string, { role, ...fields }: AgentSpec): object {
  const process = { command: ['perl', AGENT_PATH, role], stdin: true, stdinOnce: true };
  return { name, image, imagePullPolicy: 'IfNotPresent', ...process, ...fields };
}

/** Returns a pod that runs an idle agent, or else `command`. It states its resources, which a quota may require. */
export function toIdlePod(name: string, labels: object, image: string, command?: string[]): object {
  const resources = { requests: { cpu: '50m' }, limits: { cpu: '1', memory: '256Mi' } };
  const containers = [
    { ...toContainer(name, image, IDLE_AGENT), ...(command && { command }), resources },
  ];
  const spec = { containers, restartPolicy: 'Never', automountServiceAccountToken: false };
  return { kind: 'Pod', metadata: { name, labels }, spec };
}
