/** Tests the order of a connection's commands through the client server, whose requests the test completes by hand. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { latin1Text } from '../../base/encodings.ts';
import type { Bytes, ErrorCode, Result } from '../../base/operation.ts';
import { encodeRequest, OK } from '../../cluster/wire/resp.ts';
import { retainCommand } from '../codec/borrowed-command.ts';
import { evaluate } from '../protocols/evaluate.ts';
import { failure } from '../protocols/results.ts';
import type { ClientRequest, Pipelining } from './client-request.ts';
import { ClientServer, MAX_IN_FLIGHT } from './client-server.ts';
import { Connection } from './replicas.case.ts';

async function start(pipelining: Pipelining = {}) {
  const values = new Map<string, Bytes | null>();
  const submitted: ClientRequest[] = [];
  const hostCommands: string[] = [];
  const slowReply = Promise.withResolvers<typeof OK>();
  const server: ClientServer = new ClientServer({
    ...pipelining,
    onRequest: (request) => void submitted.push(request),
    onGone() {},
    handleHostCommand(session, name, args) {
      const line = [name, ...args.map((arg) => latin1Text(arg))].join(' ');
      hostCommands.push(line);
      if (line.startsWith('hermes ORDER')) session.isOrdered = line.endsWith('ON');
      return line === 'hermes JOIN' ? slowReply.promise : OK;
    },
    wake: () => void setImmediate(() => server.flush()),
  });
  await server.listen({ host: '127.0.0.1', port: 0 });
  const client = await Connection.open(server.port as number);
  onTestFinished(() => server.close());
  const execute = ({ command: borrowed }: ClientRequest): Result => {
    const command = retainCommand(borrowed);
    const value = values.get(command.key) ?? null;
    if (command.f === 'get') return { type: 'value', value };
    const { next, result } = evaluate(command, value, 1024);
    if (next !== undefined) values.set(command.key, next);
    return result;
  };
  return {
    server,
    client,
    hostCommands,
    slowReply,
    /** Sends comma-separated commands in one write, and returns their replies. */
    send(pipeline: string): Promise<string[]> {
      client.socket.cork();
      const replies = pipeline.split(', ').map((line) => client.command(line));
      client.socket.uncork();
      return Promise.all(replies);
    },
    /** Waits for the next commands, completes them or fails them with `code`, and describes them. */
    async step(code?: ErrorCode): Promise<string> {
      await vi.waitUntil(() => submitted.length > 0, { interval: 1, timeout: 20_000 });
      const requests = submitted.splice(0);
      const text = requests.map(({ command }) => `${command.f} ${String(command.key)}`).join(', ');
      for (const request of requests)
        server.reply(request.id, code === undefined ? execute(request) : failure(code, 'injected'));
      return text;
    },
  };
}

test.each([
  ['SET a 1, GET b, SET b 2, SET a 3', ['set a', 'get b', 'set b', 'set a'], 'OK nil OK OK'],
  ['GET a, GET b', ['get a', 'get b'], 'nil nil'],
  ['SET a 1, SET a 2, GET a', ['set a', 'get a'], 'OK OK 2'],
  ['INCR a, INCR a, INCRBY a 1, DECR a, DECR a', ['add a', 'add a'], ':1 :2 :3 :2 :1'],
  ['INCR a, INCR b, APPEND b 0', ['add a', 'add b', 'append b'], ':1 :1 :2'],
  ['MSET a 1 b 2 a 3, MGET a b', ['set a, set b', 'get a, get b'], 'OK [3 2]'],
  ['RPUSH a 1, RPUSH a 2, RPUSH a 3, RPUSH b 1', ['edit a', 'edit a', 'edit b'], ':1 :2 :3 :1'],
  ['HERMES ORDER OFF, SET a 1, GET b, SET a 2', ['set a, get b, set a'], 'OK OK nil OK'],
  [
    'HERMES ORDER OFF, SET a 1, SET b 1, HERMES ORDER ON, GET a, GET b',
    ['set a, set b', 'get a', 'get b'],
    'OK OK OK OK 1 1',
  ],
])('%s is submitted as %j', async (pipeline, steps, expected) => {
  const lab = await start();
  const replies = lab.send(pipeline);
  for (const step of steps) expect(await lab.step()).toBe(step);
  expect((await replies).join(' ')).toBe(expected);
});

test('consecutive reads overlap if the protocol orders them', async () => {
  const lab = await start({ ordersReads: true });
  const replies = lab.send('GET a, GET b, SET a 1, GET a');
  for (const step of ['get a, get b', 'set a', 'get a']) expect(await lab.step()).toBe(step);
  expect(await replies).toEqual(['nil', 'nil', 'OK', '1']);
});

test('increments whose sum overflows are repeated one by one, and do not stop the pipeline', async () => {
  const lab = await start();
  const replies = lab.send(`SET a ${2n ** 63n - 2n}, INCR a, INCR a, INCR b, INCR b`);
  for (const step of ['set a', 'add a', 'add a', 'add a', 'add b'])
    expect(await lab.step()).toBe(step);
  const overflow = '-ERR increment or decrement would overflow';
  expect(await replies).toEqual(['OK', `:${2n ** 63n - 1n}`, overflow, ':1', ':2']);
});

test('a command with more keys than the replica accepts at once completes before the next starts', async () => {
  const lab = await start();
  const keys = Array.from({ length: MAX_IN_FLIGHT + 1 }, (_, i) => `k${i}`);
  const replies = lab.send(`EXISTS ${keys.join(' ')}, SET a 1`);
  expect((await lab.step()).split(', ')).toHaveLength(MAX_IN_FLIGHT);
  for (const step of [`get k${MAX_IN_FLIGHT}`, 'set a']) expect(await lab.step()).toBe(step);
  expect(await replies).toEqual([':0', 'OK']);
});

test('a host command waits for the commands before it, and delays those behind it', async () => {
  const lab = await start();
  const replies = lab.send('SET a 1, HERMES JOIN, GET a');
  await vi.waitUntil(() => lab.server.inFlight === 1);
  expect(lab.hostCommands).toEqual([]);
  await lab.step();
  await vi.waitUntil(() => lab.hostCommands.length === 1);
  expect(lab.server.inFlight).toBe(0);
  lab.slowReply.resolve(OK);
  await lab.step();
  expect(await replies).toEqual(['OK', 'OK', '1']);
});

test.each([
  ['UNKNOWN', 'ABORTED', 'SET data 1, SET flag 1'],
  ['UNKNOWN', 'ABORTED', 'RPUSH q 1, RPUSH q 2'],
  ['NOTSERVING', 'NOTSERVING', 'SET data 1, MSET flag 1 other 1'],
  ['EXPIRED', 'EXPIRED', 'SET data 1, PING, SET flag 1'],
] as const)(
  'after %s, the rest gets %s and the connection is closed: %s',
  async (code, rest, pipeline) => {
    const lab = await start();
    const replies = lab.send(pipeline);
    await lab.step(code);
    expect((await replies).filter((reply) => reply !== 'OK')).toEqual([
      `-${code} injected`,
      `-${rest} not executed, because an earlier command failed with ${code}`,
    ]);
    await lab.client.closed;
    expect(lab.server.inFlight).toBe(0);
  },
);

test('no command follows an unknown outcome, even if the client has waited for it', async () => {
  const lab = await start();
  const replies = lab.send('SET a 1');
  await lab.step('UNKNOWN');
  await replies;
  await expect(lab.send('SET b 1')).rejects.toThrow('connection closed');
  expect(lab.server.inFlight).toBe(0);
});

test.each([
  ['a client that never pipelines', 'PING', 'NOTSERVING'],
  ['a client that has opted out', 'HERMES ORDER OFF', 'UNKNOWN'],
] as const)('%s keeps its connection after %s and %s', async (_, setup, code) => {
  const lab = await start();
  await lab.send(setup);
  const failed = lab.send('SET a 1');
  await lab.step(code);
  await failed;
  const retried = lab.send('SET a 1');
  await lab.step();
  expect(await retried).toEqual(['OK']);
});

test('a pipeline is executed although its client has disconnected', async () => {
  const lab = await start();
  lab.client.socket.write(Buffer.concat(['a', 'b'].map((key) => encodeRequest(['SET', key, '1']))));
  await vi.waitUntil(() => lab.server.inFlight === 1);
  lab.client.socket.resetAndDestroy();
  await vi.waitUntil(() => lab.server.sessions.length === 0);
  for (const step of ['set a', 'set b']) expect(await lab.step()).toBe(step);
});
