/**
 * Compares the throughput of etcd and PostgreSQL on a plain directory and on hermes's FUSE file system. Both servers
 * run at the same time and are measured in alternating rounds, so that other load on the machine affects them equally.
 * It needs root, etcd, PostgreSQL and pgbench.
 *
 *     node bench/disk.ts [--rounds 5] [--seconds 3] [--clients 8] [etcd] [postgres]
 */
import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, globSync, mkdtempSync, rmSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs, promisify } from 'node:util';
import { quantile } from '../src/base/quantile.ts';
import { openLocalDisk } from '../src/cluster/disk/agent-client.ts';

/** Starts a server in a directory, and returns a function that measures its operations per second. */
type System = (directory: string, cleanup: Cleanup) => Promise<() => Promise<number>>;
type Cleanup = (() => unknown)[];

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '3' },
    clients: { type: 'string', default: '8' },
    unshared: { type: 'boolean', default: false },
  },
});
const NOBODY = { uid: 65_534, gid: 65_534, cwd: '/' };
const run = promisify(execFile);

const etcd: System = async (directory, cleanup) => {
  const client = await freeUrl();
  const peer = await freeUrl();
  const args = [
    `--data-dir=${directory}`,
    `--listen-client-urls=${client}`,
    `--advertise-client-urls=${client}`,
    `--listen-peer-urls=${peer}`,
  ];
  stopLater(spawn('etcd', args, { stdio: 'ignore' }), cleanup);
  const agent = new Agent({ keepAlive: true });
  const put = (key: number): Promise<void> =>
    new Promise((resolve, reject) => {
      request(`${client}/v3/kv/put`, { method: 'POST', agent }, (response) => {
        if (response.statusCode !== 200) reject(new Error(`etcd returned ${response.statusCode}`));
        response.resume().on('end', resolve);
      })
        .on('error', reject)
        .end(JSON.stringify({ key: btoa(`key${key % 1000}`), value: btoa('x'.repeat(100)) }));
    });
  await retry(() => put(0));
  return async () => {
    const start = performance.now();
    let count = 0;
    const loop = async (): Promise<void> => {
      while (performance.now() - start < Number(values.seconds) * 1000) await put(count++);
    };
    await Promise.all(Array.from({ length: Number(values.clients) }, loop));
    return (count * 1000) / (performance.now() - start);
  };
};

const postgres: System = async (directory, cleanup) => {
  const bin = globSync('/usr/lib/postgresql/*/bin').at(-1) ?? '';
  chownSync(directory, NOBODY.uid, NOBODY.gid);
  await run(join(bin, 'initdb'), ['--no-sync', '--username=bench', directory], NOBODY);
  const args = ['-D', directory, '-k', directory, '-c', 'listen_addresses='];
  stopLater(spawn(join(bin, 'postgres'), args, { ...NOBODY, stdio: 'ignore' }), cleanup);
  const pgbench = (...flags: string[]): Promise<{ stdout: string }> =>
    run(join(bin, 'pgbench'), ['-h', directory, '-U', 'bench', ...flags, 'postgres']);
  await retry(() => pgbench('--initialize', '--scale=8'));
  return async () => {
    const { stdout } = await pgbench('-n', '-c', values.clients, '-T', values.seconds);
    return Number(/tps = ([\d.]+)/.exec(stdout)?.[1]);
  };
};

const SYSTEMS: Readonly<Record<string, System>> = { etcd, postgres };

async function compare(name: string): Promise<void> {
  const system = SYSTEMS[name];
  if (system === undefined) throw new Error(`unknown system "${name}": expected etcd or postgres`);
  const cleanup: Cleanup = [];
  const start = async (mounted: boolean): ReturnType<System> => {
    const directory = mkdtempSync(join(tmpdir(), 'hermes-disk-bench-'));
    cleanup.push(() => rmSync(directory, { recursive: true }));
    if (mounted) cleanup.push((await openLocalDisk([directory], 'mounted')).close);
    return system(directory, cleanup);
  };
  try {
    const measurePlain = await start(false);
    const measureMounted = await start(true);
    const ratios: number[] = [];
    for (let round = 1; round <= Number(values.rounds); round++) {
      const plain = await measurePlain();
      const mounted = await measureMounted();
      ratios.push(mounted / plain);
      const rates = `plain ${plain.toFixed(0)}/s, mounted ${mounted.toFixed(0)}/s`;
      console.log(`${name}, round ${round}: ${rates}, ratio ${(mounted / plain).toFixed(2)}`);
    }
    ratios.sort((a, b) => a - b);
    console.log(`${name}: median ratio ${quantile(ratios, 0.5)?.toFixed(2)}`);
  } finally {
    for (const step of cleanup.toReversed()) await step();
  }
}

function stopLater(server: ChildProcess, cleanup: Cleanup): void {
  const exited = once(server, 'exit');
  cleanup.push(() => {
    server.kill('SIGINT');
    return exited;
  });
}

async function retry(attempt: () => Promise<unknown>): Promise<unknown> {
  for (let remaining = 100; ; remaining--) {
    try {
      return await attempt();
    } catch (error) {
      if (remaining === 0) throw error;
      await sleep(200);
    }
  }
}

async function freeUrl(): Promise<string> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return `http://127.0.0.1:${port}`;
}

if (values.unshared)
  for (const name of positionals.length > 0 ? positionals : Object.keys(SYSTEMS))
    await compare(name);
else {
  const command = [process.execPath, ...process.argv.slice(1), '--unshared'];
  process.exitCode =
    spawnSync('unshare', ['--mount', ...command], { stdio: 'inherit' }).status ?? 1;
}
