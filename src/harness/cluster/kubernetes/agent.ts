/** The connection to one agent (`agent-script.ts`), over `kubectl attach`. */
import { createInterface } from 'node:readline';
import type { Writable } from 'node:stream';
import { UserError } from '../../../base/user-error.ts';
import { type ObservedChild, observeChild } from '../observe-child.ts';
import { AGENT_PATH, LEASE_SECONDS } from './agent-script.ts';
import { type Kubectl, suggestFix, summarizeErrors } from './kubectl.ts';

/** `process` and `shared` agents pause and kill, the latter in a pod with one PID namespace. An `idle` one injects nothing. */
export interface AgentSpec {
  readonly role: 'network' | 'process' | 'shared' | 'idle';
  readonly securityContext: object;
  readonly targetContainerName?: string;
}

const HEARTBEAT_MS = 5_000;
const EXIT_TIMEOUT_MS = 10_000;

/** This agent satisfies the Pod Security level `restricted`. */
export const IDLE_AGENT: AgentSpec = {
  role: 'idle',
  securityContext: {
    ...{
      runAsNonRoot: true,
      runAsUser: 65_534,
      runAsGroup: 65_534,
      allowPrivilegeEscalation: false,
    },
    ...{ capabilities: { drop: ['ALL'] }, seccompProfile: { type: 'RuntimeDefault' } },
  },
};

export const NETWORK_AGENT: AgentSpec = {
  role: 'network',
  securityContext: asRootWith('NET_ADMIN'),
};

export function asRootWith(capability: string): object {
  const capabilities = { drop: ['ALL'], add: [capability] };
  return { runAsNonRoot: false, runAsUser: 0, allowPrivilegeEscalation: false, capabilities };
}

/** With `stdinOnce`, the agent's stdin closes as soon as hermes disconnects. */
export function toContainer(name: string, image: string, { role, ...fields }: AgentSpec): object {
  const command = ['perl', AGENT_PATH, role];
  return {
    name,
    image,
    command,
    imagePullPolicy: 'IfNotPresent',
    stdin: true,
    stdinOnce: true,
    ...fields,
  };
}

export class Agent {
  /** Resolves when the connection has ended. The agent's faults are then healed, or expire with its lease. */
  readonly closed: Promise<void>;
  readonly #process: ObservedChild;
  readonly #stdin: Writable;
  readonly #pending: PromiseWithResolvers<string>[] = [];
  #failure: UserError | undefined;

  constructor(kubectl: Kubectl, pod: string, container: string) {
    const child = kubectl.spawn(['attach', pod, `--container=${container}`, '--stdin', '--quiet']);
    this.#process = observeChild(child);
    this.#stdin = child.stdin;
    const heartbeat = setInterval(() => void this.call('version').catch(() => {}), HEARTBEAT_MS);
    const lease = setTimeout(() => child.kill('SIGKILL'), LEASE_SECONDS * 1000);
    createInterface({ input: child.stdout }).on('line', (line) => {
      lease.refresh();
      const [status, hex = ''] = line.split(' ');
      const text = Buffer.from(hex, 'hex').toString();
      if (status === 'ok') this.#pending.shift()?.resolve(text);
      else this.#pending.shift()?.reject(new Error(text.trim()));
    });
    this.closed = this.#process.ended.then(() => {
      clearInterval(heartbeat);
      clearTimeout(lease);
      const reason = summarizeErrors(this.#process.output()) || 'the connection ended';
      this.#failure = new UserError(
        `cannot reach the agent in ${pod}: ${reason}`,
        suggestFix(reason),
      );
      for (const { reject } of this.#pending.splice(0)) reject(this.#failure);
    });
  }

  get isClosed(): boolean {
    return this.#failure !== undefined;
  }

  call(
    name: 'version' | 'yama' | 'user' | 'self' | 'run' | 'pause' | 'resume' | 'kill',
    ...words: readonly string[]
  ): Promise<string> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    const response = Promise.withResolvers<string>();
    this.#pending.push(response);
    this.#stdin.write(
      `${[name, ...words].map((word) => Buffer.from(word).toString('hex')).join()}\n`,
    );
    return response.promise;
  }

  close(): Promise<void> {
    return this.#process.end(EXIT_TIMEOUT_MS);
  }
}
