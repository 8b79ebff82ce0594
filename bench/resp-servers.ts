/** Starts and measures the servers of `resp.ts`, `sweeps.ts`, `large-store.ts` and `rolling-upgrade.ts`. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { freePorts } from '../src/cluster/ports.ts';

export const HOST = '127.0.0.1';
const ENTRY = 'dist/src/kv/server/main.js';
const REPLICAS = 3;
/** This limit only ends a hang. A replica listens after it has read its log, which `large-store.ts` makes long. */
const START_TIMEOUT_MS = 120_000;
/** The time that replicas get to connect to each other and obtain their leases. */
const SETTLE_MS = 1500;

export interface Server {
  /** The client port of the first process. */
  readonly port: number;
  /** The client ports of all processes. */
  readonly ports: readonly number[];
  readonly pids: readonly number[];
}

const source = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

export class Servers implements AsyncDisposable {
  readonly #dir = mkdtempSync(join(tmpdir(), 'hermes-bench-'));
  /** The latest process of each client port. */
  readonly #children = new Map<number, ChildProcess>();
  #isDisposed = false;

  /** Starts three directly connected replicas from the build of a checkout, which is what users run. */
  async hermes(checkout = source('..'), flags: readonly string[] = []): Promise<Server> {
    const profile = process.env['HERMES_BENCH_PROFILE'];
    return this.#startReplicas((i, port, peerPorts) => {
      const peers = peerPorts.flatMap((peer, j) => (j === i ? [] : [`${j + 1}=${HOST}:${peer}`]));
      return [
        ...(profile === undefined ? [] : ['--cpu-prof', '--cpu-prof-dir', profile]),
        resolve(checkout, ENTRY),
        '--id',
        String(i + 1),
        '--data',
        this.dataDirectory(port),
        '--listen',
        `${HOST}:${port}`,
        '--peer-listen',
        `${HOST}:${peerPorts[i]}`,
        '--peers',
        peers.join(','),
        '--bootstrap',
        ...flags,
      ];
    });
  }

  dataDirectory(port: number): string {
    return join(this.#dir, String(port));
  }

  /** Starts a fourth replica with the build and the flags of the first, and returns its client port. It has yet to join. */
  async addReplica({ ports }: Server): Promise<number> {
    const [port, peerPort] = (await freePorts(HOST, 2)) as [number, number];
    const members = ports.map((one) => (this.#children.get(one) as ChildProcess).spawnargs);
    const peers = members.map((args, i) => `${i + 1}=${args[args.indexOf('--peer-listen') + 1]}`);
    const replaced: Readonly<Record<string, string>> = {
      '--id': String(REPLICAS + 1),
      '--data': this.dataDirectory(port),
      '--listen': `${HOST}:${port}`,
      '--peer-listen': `${HOST}:${peerPort}`,
      '--peers': peers.join(','),
    };
    const args = (members[0] as string[])
      .map((arg, i, all) => replaced[all[i - 1] ?? ''] ?? arg)
      .filter((arg, i) => i > 0 && arg !== '--bootstrap');
    await this.#start(process.execPath, [...args, '--acceptors', '1,2,3'], port);
    return port;
  }

  /** Stops the replicas with these client ports, and then restarts them from the build of this checkout. */
  async restart(ports: readonly number[], signal: NodeJS.Signals): Promise<void> {
    const children = ports.map((port) => this.#children.get(port) as ChildProcess);
    await stop(children, signal);
    const starts = children.map(({ spawnargs }, i) => {
      const args = spawnargs
        .slice(1)
        .filter((arg) => arg !== '--bootstrap')
        .map((arg) => (arg.endsWith(ENTRY) ? source(`../${ENTRY}`) : arg));
      return this.#start(process.execPath, args, ports[i] as number);
    });
    await Promise.all(starts);
  }

  ceiling(): Promise<Server> {
    // Loading TypeScript would slow down typed arrays in the ceiling, but not in the build.
    const program = join(this.#dir, 'ceiling.mjs');
    writeFileSync(
      program,
      stripTypeScriptTypes(readFileSync(source('replica-ceiling.ts'), 'utf8')),
    );
    return this.#startReplicas((i, port, peers) => [program, `${i}`, `${port}`, peers.join(',')]);
  }

  async redis(flags: readonly string[] = []): Promise<Server> {
    const [port] = (await freePorts(HOST, 1)) as [number];
    const args = ['--bind', HOST, '--port', String(port), '--save', '', '--dir', this.#dir];
    return {
      port,
      ports: [port],
      pids: [await this.#start('redis-server', [...args, ...flags], port)],
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isDisposed = true;
    await stop([...this.#children.values()], 'SIGTERM');
    rmSync(this.#dir, { recursive: true });
  }

  async #startReplicas(
    args: (index: number, port: number, peerPorts: readonly number[]) => string[],
  ): Promise<Server> {
    const peerPorts = await freePorts(HOST, 2 * REPLICAS);
    const ports = peerPorts.splice(0, REPLICAS);
    const pids = await Promise.all(
      ports.map((port, i) => this.#start(process.execPath, args(i, port, peerPorts), port)),
    );
    await sleep(SETTLE_MS);
    return { port: ports[0] as number, ports, pids };
  }

  async #start(program: string, args: readonly string[], port: number): Promise<number> {
    if (this.#isDisposed) throw new Error('The servers have been stopped.');
    const child = spawn(program, args, { stdio: 'ignore' });
    this.#children.set(port, child);
    await once(child, 'spawn');
    const deadline = performance.now() + START_TIMEOUT_MS;
    while (!(await accepts(port))) {
      if (performance.now() > deadline) throw new Error(`${program} does not listen on ${port}.`);
      await sleep(50);
    }
    return child.pid as number;
  }
}

async function stop(children: readonly ChildProcess[], signal: NodeJS.Signals): Promise<void> {
  const running = children.filter((child) => child.kill(signal));
  await Promise.all(running.map((child) => once(child, 'close')));
}

async function accepts(port: number): Promise<boolean> {
  const socket = connect(port, HOST);
  return once(socket, 'connect')
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}

/**
 * Returns the CPU time of all threads of the server's processes, in µs. The 10 ms ticks of `readCpuMs` are too coarse
 * for a round that lasts a fraction of a second.
 */
export function cpuUs({ pids }: Server): number {
  const threads = pids.flatMap((pid) =>
    readdirSync(`/proc/${pid}/task`).map((thread) => `/proc/${pid}/task/${thread}/schedstat`),
  );
  return threads.reduce((sum, path) => sum + parseInt(readFileSync(path, 'utf8'), 10) / 1000, 0);
}

/** Returns the resident memory of the server's largest process, in MB. */
export function residentMb({ pids }: Server): number {
  const read = (pid: number): number =>
    Number(/^VmRSS:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024;
  return Math.max(...pids.map(read));
}
