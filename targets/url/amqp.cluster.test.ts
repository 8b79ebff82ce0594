/** Tests the client for AMQP URLs against a single RabbitMQ node. */
import { readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { Unavailable } from '../../src/base/operation.ts';
import { findProgram } from '../../src/cluster/target/find-program.ts';
import { LoginError } from '../../src/cluster/target/login-error.ts';
import type { Client } from '../../src/cluster/target/client.ts';
import { keyPrefix } from '../shared/key-prefix.ts';
import { withChannel } from './amqp/connection.ts';
import { loadUrl, PASSWORD, terminateTls, testUrlClient } from './url-client.case.ts';

const server = findProgram({
  program: 'rabbitmq-server',
  package: 'rabbitmq-server',
  folders: ['/opt/rabbitmq-server/bin'],
});
const LOGIN = { user: 'app', password: PASSWORD };
const ENQUEUE = { f: 'enqueue', key: 0, value: 7 };
const DRAIN = { f: 'dequeue', key: 0, value: null, final: true } as const;

describe.runIf(server)('amqp', () => {
  let address: string;
  const { signal } = new AbortController();

  testUrlClient({
    rejection: /ACCESS_REFUSED - Login was refused/,
    // These bytes are the class and the method of basic.publish.
    commitRequest: /\p{Cc}<\p{Cc}\(/u,
    isQueue: true,
    async start(context) {
      const [plain, tls, mapper, distribution] = context.ports;
      const config = [
        `listeners.tcp.1 = 127.0.0.1:${plain}`,
        'default_user = app',
        `default_pass = ${PASSWORD}`,
        'distribution.listener.interface = 127.0.0.1',
      ];
      writeFileSync(join(context.dir, 'rabbitmq.conf'), config.join('\n'));
      const env = Object.entries({
        PATH: `${dirname(server as string)}:${process.env['PATH']}`,
        ERL_EPMD_PORT: mapper,
        ERL_EPMD_ADDRESS: '127.0.0.1',
        RABBITMQ_NODENAME: 'rabbit@localhost',
        RABBITMQ_DIST_PORT: distribution,
        RABBITMQ_CONFIG_FILE: join(context.dir, 'rabbitmq.conf'),
        RABBITMQ_MNESIA_BASE: context.dir,
        RABBITMQ_LOG_BASE: context.dir,
        RABBITMQ_ENABLED_PLUGINS_FILE: join(context.dir, 'plugins'),
      }).map((pair) => pair.join('='));
      // The node would otherwise start its port mapper as a daemon, which outlives the test.
      context.spawn('env', ...env, 'epmd');
      await vi.waitFor(() => context.run('env', ...env, 'epmd', '-names'), { timeout: 10_000 });
      context.spawn('env', ...env, server as string);
      await terminateTls(context, tls, plain);
      address = `amqp://app:${PASSWORD}@127.0.0.1:${plain}`;
      const { target, nodes } = await loadUrl({ address });
      await vi.waitFor(() => target.ready(nodes[0], signal), { timeout: 55_000, interval: 200 });
      const queues = join(context.dir, 'rabbit@localhost/quorum/rabbit@localhost');
      return {
        ports: { plain, tls },
        url: (url) => `${url.tls ? 'amqps' : 'amqp'}://app:${url.password}@127.0.0.1:${url.port}`,
        // Each quorum queue has a directory.
        contents: async () =>
          readdirSync(queues, { withFileTypes: true }).filter((each) => each.isDirectory()).length,
      };
    },
  });

  /** Declares the queue and enqueues an element. */
  async function prepare(): Promise<
    Awaited<ReturnType<typeof loadUrl>> & { client: Client; queue: string }
  > {
    const { target, nodes } = await loadUrl({ address });
    await target.setup?.(nodes, signal);
    const client = await target.connect(nodes[0], signal);
    onTestFinished(() => client.close().then(() => target.teardown?.(nodes, signal)));
    await client.invoke(ENQUEUE, signal);
    return { target, nodes, client, queue: keyPrefix(nodes[0]) };
  }

  test('a missing virtual host ends the run', async () => {
    const { target, nodes } = await loadUrl({ address: `${address}/missing` });
    await expect(target.ready(nodes[0], signal)).rejects.toThrow(LoginError);
    await expect(target.ready(nodes[0], signal)).rejects.toThrow(
      'refused the virtual host missing',
    );
  });

  test('a drain waits for an unacknowledged element, which survives 25 redeliveries', async () => {
    const { nodes, client, queue } = await prepare();
    for (let i = 0; i < 25; i++)
      await withChannel(nodes[0], LOGIN, signal, async (channel) => {
        await vi.waitFor(async () => expect(await channel.get(queue)).not.toBe(false), {
          timeout: 10_000,
        });
        if (i === 0) await expect(client.invoke(DRAIN, signal)).rejects.toThrow(Unavailable);
      });
    await vi.waitFor(async () => expect(await client.invoke(DRAIN, signal)).toBe(7), {
      timeout: 10_000,
    });
    expect(await client.invoke(DRAIN, signal)).toBeNull();
  });

  test('an enqueue that the broker confirms but cannot route fails', async () => {
    const { target, nodes, client } = await prepare();
    await target.teardown?.(nodes, signal);
    await expect(client.invoke(ENQUEUE, signal)).rejects.toThrow('unroutable');
  });
});
