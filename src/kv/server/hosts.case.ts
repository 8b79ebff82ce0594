/** Runs the replicas of a cluster in the test's own process. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../../cluster/ports.ts';
import type { Config } from '../protocols/machine.ts';
import type { Protocol } from '../protocols/protocol.ts';
import type { HostOptions } from './host-options.ts';
import { openLog } from './log.ts';
import { ReplicaHost } from './replica-host.ts';

const HOST = '127.0.0.1';

export interface TestHosts extends AsyncDisposable {
  readonly hosts: readonly ReplicaHost[];
  /** The log of each replica. */
  readonly logs: readonly string[];
}

/** Starts one replica for each set of protocol options. The timeouts are long, so that a busy machine causes no faults. */
export async function startHosts(
  protocol: Protocol,
  options: readonly Config['options'][],
  overrides: Partial<Pick<HostOptions, 'mode' | 'timeScale' | 'records'>> = {},
): Promise<TestHosts> {
  const dir = mkdtempSync(join(tmpdir(), 'hermes-hosts-'));
  const addresses = (await freePorts(HOST, options.length)).map((port) => ({ host: HOST, port }));
  const hosts: ReplicaHost[] = [];
  const logs = options.map(() => '');
  for (const [id, peerListen] of addresses.entries())
    hosts.push(
      await ReplicaHost.start({
        protocol,
        self: { id, inc: 1 },
        cluster: 'c',
        secret: Buffer.from('word'),
        listen: { host: HOST, port: 0 },
        socket: undefined,
        peerListen,
        peers: new Map([...addresses.entries()].filter(([peer]) => peer !== id)),
        dataDir: mkdtempSync(join(dir, 'n')),
        timeScale: 100,
        opTimeoutMs: 100_000,
        bugs: new Set(),
        options: options[id] ?? {},
        seed: 1,
        log: openLog(`n${id + 1}`, 0, (text) => (logs[id] += text)),
        onFatal: (error) => (logs[id] += error.message),
        ...overrides,
      }),
    );
  return {
    hosts,
    logs,
    async [Symbol.asyncDispose]() {
      await Promise.all(hosts.map((host) => host.stop()));
      rmSync(dir, { recursive: true });
    },
  };
}
