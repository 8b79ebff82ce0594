/** Tests the client for AMQP URLs against three RabbitMQ nodes that form a cluster only after they have started. */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test, vi } from 'vitest';
import { freePorts } from '../../src/cluster/ports.ts';
import { findProgram } from '../../src/cluster/target/find-program.ts';
import { testDirectory } from '../../src/history/directory.case.ts';
import { keyPrefix } from '../shared/key-prefix.ts';
import { loadUrl } from './url-client.case.ts';

const server = findProgram({
  program: 'rabbitmq-server',
  package: 'rabbitmq-server',
  folders: ['/opt/rabbitmq-server/bin'],
});
const dir = testDirectory();
const NAMES = ['a', 'b', 'c'];

function startGroup(command: string, env: NodeJS.ProcessEnv): void {
  const child: ChildProcess = spawn(command, { env, detached: true, stdio: 'ignore' });
  onTestFinished(async () => {
    if (child.exitCode !== null) return;
    process.kill(-(child.pid as number), 'SIGKILL');
    await once(child, 'exit');
  });
}

test.runIf(server)('the queue has a member on each late node', { timeout: 600_000 }, async () => {
  const [mapper, ...ports] = await freePorts('127.0.0.1', 1 + 2 * NAMES.length);
  const env = {
    PATH: `${dirname(server as string)}:${process.env['PATH']}`,
    HOME: dir,
    ERL_EPMD_PORT: `${mapper}`,
    ERL_EPMD_ADDRESS: '127.0.0.1',
    RABBITMQ_MNESIA_BASE: dir,
    RABBITMQ_LOG_BASE: dir,
    RABBITMQ_ENABLED_PLUGINS_FILE: join(dir, 'plugins'),
  };
  const run = promisify(execFile);
  const control = async (tool: string, name: string, ...args: string[]): Promise<string> =>
    (await run(tool, ['--node', `${name}@localhost`, ...args], { env })).stdout;
  writeFileSync(join(dir, '.erlang.cookie'), 'test', { mode: 0o400 });
  // A node would otherwise start its port mapper as a daemon, which outlives the test.
  startGroup('epmd', env);
  await vi.waitFor(() => run('epmd', ['-names'], { env }), { timeout: 10_000 });
  for (const [i, name] of NAMES.entries()) {
    const config = join(dir, `${name}.conf`);
    writeFileSync(
      config,
      `listeners.tcp.1 = 127.0.0.1:${ports[i]}\ndistribution.listener.interface = 127.0.0.1\n`,
    );
    startGroup(server as string, {
      ...env,
      RABBITMQ_NODENAME: `${name}@localhost`,
      RABBITMQ_DIST_PORT: `${ports[NAMES.length + i]}`,
      RABBITMQ_CONFIG_FILE: config,
    });
  }
  const hosts = NAMES.map((_, i) => `127.0.0.1:${ports[i]}`);
  const { target, nodes } = await loadUrl({ address: `amqp://${hosts.join(',')}` });
  const signal = AbortSignal.timeout(500_000);
  for (const node of nodes)
    await vi.waitFor(() => target.ready(node, signal), { timeout: 200_000, interval: 500 });

  const joinAll = async (): Promise<void> => {
    for (const name of NAMES.slice(1))
      for (const args of [['stop_app'], ['join_cluster', 'a@localhost'], ['start_app']])
        await control('rabbitmqctl', name, ...args);
  };
  await Promise.all([target.setup?.(nodes, signal), joinAll()]);
  const status = await control('rabbitmq-queues', 'a', 'quorum_status', keyPrefix(nodes[0]));
  expect(new Set(status.match(/\b[abc]@localhost/g)).size, status).toBe(NAMES.length);
});
