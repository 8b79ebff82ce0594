/** Test helpers that write a key to a cluster, and find it again after `hermes cluster down`. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { globSync, readFileSync } from 'node:fs';
import { expect } from 'vitest';
import { findClusterProcesses } from '../../cluster/lab.case.ts';
import { findDescendants } from '../../cluster/local/process-tree.ts';
import { stateRoot } from '../../cluster/state/state-directory.ts';
import { listClusters } from '../../cluster/supervisor/supervisor-client.ts';
import { Connection, eventually } from '../../kv/server/replicas.case.ts';
import { start } from '../start.case.ts';

/** Each worker has its own ports, outside the ranges of other clusters and of `freePorts`, so none is taken during a stop. */
const WORKER_PORTS = 10_000 + 200 * Number(process.env['VITEST_POOL_ID']);

export async function run(command: string): Promise<string> {
  const env = { HERMES_RUNTIME: 'process', NO_COLOR: '1' };
  const { code, stdout, stderr } = await start(
    ['cluster', ...command.split(' ')],
    env,
    'bin/run.js',
  ).ended;
  return `${code} ${stdout}${stderr}`;
}

export async function send(port: number, line: string): Promise<string> {
  await using client = await Connection.open(port);
  return await client.command(line);
}

/** Starts a cluster with one key, and returns its base port. */
export async function startWithKey(flags: string): Promise<number> {
  expect(await run(`up --base-port ${WORKER_PORTS + 40} ${flags}`)).toMatch(/^0 /);
  const port = (await listClusters())[0]!.nodes[0]!.port;
  await eventually(async () => (await send(port, 'SET k v')) === 'OK');
  return port - 1;
}

/** Ends the supervisor with a signal, or all of the cluster's processes at once, including its watchdogs. */
export async function interrupt(how: 'SIGTERM' | 'SIGKILL' | 'reboot'): Promise<void> {
  const { pid } = (await listClusters())[0]!;
  if (how === 'reboot') {
    const pids = [pid, ...findDescendants(pid)].map(String);
    for (const signal of ['-STOP', '-KILL']) spawnSync('kill', [signal, ...pids]);
  } else process.kill(pid, how);
  await eventually(async () => findClusterProcesses(stateRoot()).length === 0);
}

/** Expects `cluster up` to bring back the key of `startWithKey` on the same port. */
export async function expectResumed(basePort: number): Promise<void> {
  expect(await run('up')).toMatch(/^0 .*has resumed with its data/s);
  await eventually(async () => (await send(basePort + 1, 'GET k')) === 'v');
}

/** Sends `GET k` as another user, which needs root. Returns the response, or the code of the error. */
export function getAsOtherUser(port: number): string {
  const script = `process.setuid(12345);
    const socket = net.connect(${port}, '127.0.0.1').on('error', ({ code }) => console.log(code));
    socket.end('GET k\\r\\n').pipe(process.stdout);`;
  return spawnSync(process.execPath, ['-e', script], { encoding: 'utf8' }).stdout;
}

/** Runs the script that the output names, and expects the key on the given node. */
export async function expectSavedKey(output: string, id: number): Promise<void> {
  const basePort = WORKER_PORTS;
  const [, script = ''] = /to use it: +(\S+)\n +to delete it: rm -r /.exec(output) ?? [output];
  const env = { ...process.env, BASE_PORT: String(basePort) };
  const child = spawn(script, { env, stdio: 'ignore' });
  const exited = once(child, 'exit');
  try {
    await eventually(async () => (await send(basePort + id, 'GET k')) === 'v');
  } finally {
    child.kill();
    await exited;
  }
  await expect(send(basePort + id, 'PING')).rejects.toThrow('ECONNREFUSED');
}

/** Expects the key in the append-only file of the directory that the output names. */
export function expectRedisKey(output: string): void {
  const [, saved = output] = /to delete it: rm -r (\S+)/.exec(output) ?? [];
  const files = globSync(`${saved}/n1/appendonlydir/*.aof`);
  expect(files.map((file) => readFileSync(file, 'utf8')).join()).toContain('k\r\n$1\r\nv');
}
