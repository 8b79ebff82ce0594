/** Tests the labels of a real client's connections to RabbitMQ. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { dirname } from 'node:path';
import { connect, type GetMessage, type Message } from 'amqplib';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { freePorts, LOOPBACK } from '../../../cluster/ports.ts';
import { findProgram } from '../../../cluster/target/find-program.ts';
import { testDirectory } from '../../../history/directory.case.ts';
import { isListening } from '../../test-file/processes/readiness.ts';
import { openRelay } from '../relay/link.case.ts';

const POLL = { timeout: 120_000, interval: 50 };
const SERVER = findProgram({
  program: 'rabbitmq-server',
  package: 'rabbitmq-server',
  folders: ['/opt/rabbitmq-server/bin'],
});
const dir = testDirectory();

function ignore(): void {}

describe.runIf(SERVER)('RabbitMQ', () => {
  const stops: (() => Promise<unknown>)[] = [];
  let port: number, mapperPort: number;

  async function startServer(command: string, ownPort: number): Promise<void> {
    const PATH = `${dirname(SERVER as string)}:${process.env['PATH']}`;
    const env = { PATH, DATA_DIR: dir, PORT: `${ownPort}`, EPMD_PORT: `${mapperPort}` };
    const child = spawn('sh', ['-c', command], { env, detached: true, stdio: 'ignore' });
    const exit = once(child, 'exit');
    stops.push(() => {
      if (child.exitCode === null) process.kill(-(child.pid as number), 'SIGKILL');
      return exit;
    });
    await vi.waitUntil(() => isListening(ownPort, AbortSignal.timeout(1000)), POLL);
  }

  beforeAll(async () => {
    [port = 0, mapperPort = 0] = await freePorts(LOOPBACK, 2);
    await startServer(`epmd -address ${LOOPBACK} -port $PORT`, mapperPort);
    await startServer('sh examples/stacks/rabbitmq/rabbitmq.sh', port);
  }, 2 * POLL.timeout);
  afterAll(() => Promise.all(stops.map((stop) => stop())));

  async function open(queue: string) {
    const relay = await openRelay(port);
    const connection = (await connect(`amqp://${LOOPBACK}:${relay.port}`)).on('error', ignore);
    const channel = (await connection.createConfirmChannel()).on('error', ignore);
    const declared = await channel.assertQueue(queue, { durable: true });
    const publish = (body: string | Buffer, exchange = ''): Promise<unknown> =>
      new Promise((resolve) => {
        channel.publish(exchange, declared.queue, Buffer.from(body), { persistent: true }, resolve);
      });
    return { relay, connection, channel, publish };
  }

  test('labels publishes, gets and rejections, but no login or declaration', async () => {
    const { relay, channel, publish } = await open('a');
    expect([relay.steps, relay.links[0]?.isEstablished]).toEqual([[], false]);
    await channel.get('a');
    await publish('{"password":"hunter2"}');
    expect(relay.links[0]?.isEstablished).toBe(true);
    channel.reject((await channel.get('a')) as GetMessage);
    await channel.get('a');
    await publish(Buffer.alloc(300_000));
    await publish('', 'missing');
    expect(relay.takeLabels()).toEqual([
      'write durable empty: basic.get a ⇒ empty',
      'write durable: basic.publish a {"password":***} ⇒ confirmed',
      'write durable: basic.get a ⇒ a {"password":***}',
      'write durable: basic.reject a {"password":***}',
      'write durable: basic.get a ⇒ a {"password":***} (redelivered)',
      'write durable: basic.publish a <300000 bytes> ⇒ confirmed',
      'write: basic.publish missing a ⇒ error 404',
    ]);
  });

  test('labels a publish without confirms, its delivery and its acknowledgement', async () => {
    const { relay, connection, channel } = await open('sessions');
    const delivery = Promise.withResolvers<Message | null>();
    await channel.consume('sessions', delivery.resolve);
    (await connection.createChannel()).sendToQueue('sessions', Buffer.from('hunter2'));
    channel.ack((await delivery.promise) as Message);
    await channel.close();
    expect(relay.takeLabels()).toEqual([
      'write durable: basic.publish sessions ***',
      'pushed write durable: basic.deliver sessions ***',
      'write durable: basic.ack sessions ***',
    ]);
  });

  test('pairs the batched confirms of two channels with their publishes', async () => {
    const { relay, connection, channel, publish } = await open('');
    const other = await connection.createConfirmChannel();
    for (let i = 0; i < 100; i++) {
      void publish(`${i}`);
      other.sendToQueue('unroutable', Buffer.from(`${i}`), { mandatory: true });
    }
    await Promise.all([channel.waitForConfirms(), other.waitForConfirms()]);
    expect(relay.steps.flatMap(({ replies }) => replies)).toHaveLength(200);
    const shapes = relay.steps.flatMap(({ requests }) => requests.map(({ shape }) => shape));
    expect(new Set(shapes)).toEqual(
      new Set(['basic.publish amq.gen-?', 'basic.publish unroutable']),
    );
  });
});
