/** Test helpers that write a key to a cluster, and find it again after `hermes cluster down`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect } from 'vitest';
import { listClusters } from '../../cluster/supervisor/supervisor-client.ts';
import { Connection, eventually } from '../../kv/server/replicas.case.ts';
import { start } from '../start.case.ts';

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
  expect(await run(`up ${flags}`)).toMatch(/^0 /);
  const port = (await listClusters())[0]!.nodes[0]!.port;
  await eventually(async () => (await send(port, 'SET k v')) === 'OK');
  return port - 1;
}

/** Runs the script that the output names, and expects the key on the given node. */
export async function expectSavedKey(output: string, id: number): Promise<void> {
  // Each worker has its own ports, outside the ranges of clusters and of `freePorts`.
  const basePort = 10_000 + 200 * Number(process.env['VITEST_POOL_ID']);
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
