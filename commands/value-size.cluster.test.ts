/** `--value-size` leaves the data of a running store intact, and leaves the store able to take writes. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { start } from '../src/cli/start.case.ts';
import { usePrivateStateDirectory } from '../src/cluster/lab.case.ts';
import { freePorts, LOOPBACK } from '../src/cluster/ports.ts';
import { findProgram } from '../src/cluster/target/find-program.ts';
import { RespClient } from '../src/cluster/target/resp-client.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import { startReplicas } from '../src/kv/server/replicas.case.ts';
import { flattenReply } from '../targets/redis/operations.ts';

const root = testDirectory();
const state = usePrivateStateDirectory();
afterAll(() => state.remove());

const SMALL_VALUES = 'continued with small values';

function isInstalled(program: string): boolean {
  return findProgram({ program, package: program }) !== undefined;
}

function serve(program: string, args: string): void {
  const path = findProgram({ program, package: program }) as string;
  const server = spawn(path, args.split(' '), { cwd: root, stdio: 'ignore' });
  const exited = once(server, 'exit');
  onTestFinished(async () => {
    if (server.kill('SIGKILL')) await exited;
  });
}

async function fuzz(flags: string): Promise<{ code: number | null; output: string }> {
  const argv = ['fuzz', ...flags.split(' '), '--verbose', '--store', join(root, 'runs')];
  const { code, stdout, stderr } = await start(argv).ended;
  return { code, output: (stderr + stdout).replaceAll(/\s+/g, ' ') };
}

async function startRedis(maxmemory: string) {
  const [port] = await freePorts(LOOPBACK, 1);
  const limit = `--maxmemory ${maxmemory} --maxmemory-policy allkeys-lru`;
  serve('redis-server', `--bind ${LOOPBACK} --port ${port} ${limit}`);
  const send = async (...args: string[]): Promise<string> => {
    const client = await RespClient.open(
      { host: LOOPBACK, port: Number(port) },
      AbortSignal.timeout(5000),
    );
    return flattenReply(await client.request(args).finally(() => client.close())).join();
  };
  await expect.poll(() => send('SETNX', 'mine', '1'), { timeout: 20_000 }).toBe('1');
  return { send, flags: `--address redis://${LOOPBACK}:${port} --seed 1` };
}

async function startEtcd(): Promise<{ url: string; flags: string }> {
  const [port, peerPort] = await freePorts(LOOPBACK, 2);
  const url = `http://${LOOPBACK}:${port}`;
  const urls = `--listen-client-urls ${url} --advertise-client-urls ${url} --listen-peer-urls http://${LOOPBACK}:${peerPort}`;
  serve('etcd', `--data-dir etcd-${port} --quota-backend-bytes 4000000 ${urls}`);
  return { url, flags: `--address etcd://${LOOPBACK}:${port}` };
}

async function readDatabaseBytes(url: string): Promise<number> {
  const response = await fetch(`${url}/v3/maintenance/status`, { method: 'POST', body: '{}' });
  return Number(((await response.json()) as { dbSize: string }).dbSize);
}

test.runIf(isInstalled('redis-server'))('Redis evicts no key if no payload fits', async () => {
  const { send, flags } = await startRedis('30mb');
  const { code, output } = await fuzz(`${flags} --ops 60 --value-size 4000000`);
  expect([code, output]).toEqual([
    2,
    expect.stringContaining('No large value was written and read'),
  ]);
  expect(await send('KEYS', '*')).toBe('mine');
});

test.runIf(isInstalled('redis-server'))('without a limit, the budget is fixed', async () => {
  const { send, flags } = await startRedis('0');
  const { code, output } = await fuzz(`${flags} --ops 200 --concurrency 30 --value-size 1000000`);
  expect([code, output]).toEqual([0, expect.stringContaining('may use only 32 MB')]);
  // A compare-and-set also sends the value that it expects.
  const [, received] = /total_net_input_bytes:(\d+)/.exec(await send('INFO', 'stats')) ?? [];
  expect(Number(received)).toBeLessThan(64_000_000);
});

test.runIf(isInstalled('etcd'))('etcd keeps half of its quota', async () => {
  const { url, flags } = await startEtcd();
  const { code, output } = await fuzz(`${flags} --seed 1 --ops 200 --value-size 20000`);
  expect([code, output]).toEqual([0, expect.stringContaining(SMALL_VALUES)]);
  expect(await readDatabaseBytes(url)).toBeLessThan(2_000_000);
});

test.runIf(isInstalled('etcd'))(
  'a list that outgrows that half is replaced (nightly)',
  async () => {
    const { url, flags } = await startEtcd();
    const lists =
      '--workload list-append --mix append=1 --keys 1 --ops-per-key 100 --concurrency 1';
    const { code, output } = await fuzz(`${flags} --seed 1 --ops 100 ${lists} --value-size 1000`);
    expect([code, output]).toEqual([0, expect.stringMatching(/errors \d × not sent/)]);
    expect(await readDatabaseBytes(url)).toBeLessThan(2_000_000);
  },
);

test.runIf(isInstalled('etcd'))('the runs of a batch share that half (nightly)', async () => {
  const { url, flags } = await startEtcd();
  const { output } = await fuzz(
    `${flags} --seeds 1..6 --workload register --ops 200 --value-size 10000`,
  );
  expect(output).toContain('seed 5 ');
  // The small values of the later runs take some space too.
  expect(await readDatabaseBytes(url)).toBeLessThan(2_600_000);
});

test.runIf(isInstalled('nats-server'))(
  'NATS stays within the limit of the account (nightly)',
  async () => {
    const [port] = await freePorts(LOOPBACK, 1);
    const account = 'accounts { A { jetstream { max_file: 10MB }, users: [{ user: a }] } }';
    writeFileSync(
      join(root, 'nats.conf'),
      `jetstream { store_dir: nats }\n${account}\nno_auth_user: a`,
    );
    serve('nats-server', `-c nats.conf -a ${LOOPBACK} -p ${port}`);
    const { code, output } = await fuzz(
      `--address nats://${LOOPBACK}:${port} --seed 1 --workload log --ops 500 --value-size 50000`,
    );
    expect([code, output]).toEqual([0, expect.stringContaining(SMALL_VALUES)]);
  },
);

test('the built-in store keeps half of its memory, also with padded values (nightly)', async () => {
  await using cluster = await startReplicas(1, ['--max-memory-mb', '100']);
  const flags = `--address ${LOOPBACK}:${cluster.nodes[0]?.port} --seed 1 --rate max --ops 400`;
  const lists = await fuzz(`${flags} --workload append --value-size 100000`);
  expect([lists.code, lists.output]).toEqual([0, expect.stringContaining(SMALL_VALUES)]);
  const { output } = await fuzz(`${flags} --workload mutex --keys 400 --value-size 1500000`);
  expect(output).toContain('the run ended early');
  expect(output).not.toContain('OOM');
});

test('a run on a named cluster must read a payload too (nightly)', async () => {
  await start(['cluster', 'up', '--nodes', '3', '--runtime', 'process']).ended;
  onTestFinished(async () => {
    await start(['cluster', 'down']).ended;
  });
  const counters = '--mix read=1,add=1 --value-size 1000';
  const { code, output } = await fuzz(
    `--cluster default --nemesis none --seed 1 --ops 200 ${counters}`,
  );
  expect([code, output]).toEqual([
    2,
    expect.stringContaining('No large value was written and read'),
  ]);
});
