/** Shared helpers for the tests of Docker clusters. */
import { randomUUID } from 'node:crypto';
import type { NodeName, Outcome } from '../../base/operation.ts';
import type { Injection, FaultReport } from '../../nemesis/fault.ts';
import type { System } from '../system.ts';
import { replicaTarget } from '../../kv/target/replica.ts';
import { dockerRuntime } from './docker-runtime.ts';
import type { DockerSettings } from './docker-settings.ts';

export const NODES = ['n1', 'n2', 'n3'] as const;

/** Returns a unique cluster name. */
export function freshName(): string {
  return `t-${randomUUID().slice(0, 8)}`;
}

/** Starts three replicas in containers. */
export function openContainers(
  name: string,
  settings: DockerSettings = {},
  basePort?: number,
): Promise<System> {
  return dockerRuntime(settings).open(
    replicaTarget({ protocol: 'hermes' }),
    {
      name,
      nodes: [...NODES],
      basePort,
      links: 'proxy',
      clientTimeoutMs: 1_500,
    },
    () => {},
    new AbortController().signal,
  );
}

/** Runs one operation on a node in a new session. */
export function once(
  system: System,
  node: NodeName,
  f: string,
  value: number | null,
): Promise<Outcome> {
  return new Promise((resolve) => {
    const session = system.session(node);
    session.onUp(() =>
      session.submit({ f, key: 1, value }, (outcome) => {
        session.close();
        resolve(outcome);
      }),
    );
  });
}

/** Retries a write on the node until it is acknowledged. Returns false after a minute. */
export async function serves(system: System, node: NodeName): Promise<boolean> {
  const end = performance.now() + 60_000;
  while (performance.now() < end) {
    if ((await once(system, node, 'write', 1)).type === 'ok') return true;
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
  return false;
}

export function inject(
  system: System,
  fault: Partial<Injection> & Pick<Injection, 'id' | 'kind'>,
): Promise<FaultReport> {
  const nothing = { shape: 'one', atNs: 0, forNs: 0, nodes: [], links: [], params: {} };
  return new Promise((done) => system.inject({ ...nothing, ...fault }, done));
}

export function undo(system: System, id: number): Promise<FaultReport> {
  return new Promise((done) => system.undo(id, done));
}
