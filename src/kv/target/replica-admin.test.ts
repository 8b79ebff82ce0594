import { utf8Text } from '../../base/encodings.ts';
import { mkdtemp, rm } from 'node:fs/promises';
import { type AddressInfo, connect, createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { Writer } from '../../base/bytes.ts';
import type { Injection } from '../../nemesis/fault.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import type { SystemEvent } from '../../cluster/system.ts';
import { WrongNode } from '../../cluster/wrong-node.ts';
import { writeReply } from '../resp/resp-write.ts';
import type { Reply } from '../../cluster/wire/resp.ts';
import { RequestParser } from '../resp/resp-request.ts';
import { ClusterSession } from '../../cluster/session.ts';
import { queryJson, sendCommand, connectTo, fetchStatus } from './replica-admin.ts';
import { FAULTS } from './replica-faults.ts';
import { createMemberChanges } from './replica-members.ts';
import { replicaTarget } from './replica.ts';

/** A fake server that reports its identity and records the commands that it receives. */
class FakeReplica {
  who: string | undefined;
  readonly asked: string[] = [];
  readonly server: Server;

  constructor(who: string | undefined) {
    this.who = who;
    this.server = createServer((socket) => {
      const parser = new RequestParser();
      socket.on('error', () => {});
      socket.on('data', (piece) => {
        parser.push(piece as Buffer);
        for (let args = parser.next(); args !== undefined; args = parser.next()) {
          const text = args.map(utf8Text).join(' ');
          this.asked.push(text);
          const out = new Writer(64);
          writeReply(out, this.#reply(text), 2);
          socket.write(Buffer.from(out.view()));
        }
      });
    });
  }

  #reply(text: string): Reply {
    if (text === 'HERMES WHO')
      return this.who === undefined
        ? { type: 'error', code: 'ERR', message: "unknown command 'HERMES'" }
        : { type: 'bulk', value: Buffer.from(this.who) };
    if (text === 'HERMES STATUS')
      return { type: 'bulk', value: Buffer.from('{"state":"serving"}') };
    if (text.startsWith('HERMES FAULT ID')) return { type: 'error', code: 'ERR', message: 'usage' };
    if (text.startsWith('HERMES FAULT')) return { type: 'bulk', value: Buffer.from('{}') };
    return { type: 'simple', text: 'OK' };
  }
}

const open: FakeReplica[] = [];
afterAll(() => {
  for (const { server } of open) server.close();
});

async function at(who: string | undefined): Promise<{ fake: FakeReplica; node: NodeInfo }> {
  const fake = new FakeReplica(who);
  open.push(fake);
  await new Promise<void>((resolve) => fake.server.listen(0, '127.0.0.1', resolve));
  const { port } = fake.server.address() as AddressInfo;
  const node = { name: 'n2', run: 'r', cluster: 'mine', host: '127.0.0.1', port };
  return { fake, node: node as unknown as NodeInfo };
}

const late = (): AbortSignal => AbortSignal.timeout(2000);
const IDENTITY = '{"cluster":"mine","name":"n2"}';

test("verifies the replica's identity once per connection, before any other command", async () => {
  const { fake, node } = await at(IDENTITY);
  expect(await fetchStatus(node, late())).toEqual({ state: 'serving' });
  const client = await connectTo(node, late());
  await client.request(['GET', 'a']);
  await client.request(['GET', 'b']);
  client.close();
  expect(fake.asked).toEqual(['HERMES WHO', 'HERMES STATUS', 'HERMES WHO', 'GET a', 'GET b']);
});

// The cases run together, because LEAVE is retried until its timeout in each of them.
test.concurrent.each([
  ['{"cluster":"theirs","name":"n2"}', 'another cluster'],
  ['{"cluster":"mine","name":"n3"}', 'n3 of the same cluster'],
  ['not json', 'a server that is not a hermes replica'],
  [undefined, 'a server that is not a hermes replica'],
])('sends no further command to %s', async (who, found) => {
  const { fake, node } = await at(who);
  const received = [
    fetchStatus(node, late()),
    sendCommand(node, ['HERMES', 'LEAVE'], late()),
    createMemberChanges({ join: 'JOIN', leave: 'LEAVE' }).leave(node, AbortSignal.timeout(1_000)),
    FAULTS.undo(node, { kind: 'disk' } as Injection, late()),
    queryJson(node, ['HERMES', 'PEEK', 'k1'], late()),
    connectTo(node, late()),
  ];
  for (const each of await Promise.allSettled(received))
    expect(each).toMatchObject({
      status: 'rejected',
      reason: { message: expect.stringContaining(`the address of n2 leads to ${found}`) },
    });
  expect(new Set(fake.asked)).toEqual(new Set(['HERMES WHO']));
  await expect(connectTo(node, late())).rejects.toThrow(WrongNode);
});

test('discards the responses of a wrong replica on a unix socket', async () => {
  const { fake, node } = await at('{"cluster":"theirs","name":"n2"}');
  const { port } = node;
  const directory = await mkdtemp(join(tmpdir(), 'hermes-stranger-'));
  const socket = join(directory, 'n2.sock');
  const way = createServer((client) => {
    client.pipe(connect(port, '127.0.0.1')).pipe(client);
  });
  await new Promise<void>((resolve) => way.listen(socket, resolve));
  const client = await connectTo({ ...node, socket }, late());
  await expect(client.request(['GET', 'a'])).rejects.toThrow('leads to another cluster');
  await client.closed;
  expect(fake.asked[0]).toBe('HERMES WHO');
  way.close();
  await rm(directory, { recursive: true });
});

test('times out on a server that does not respond', async () => {
  const server = createServer(() => {});
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const node = { name: 'n1', cluster: 'mine', host: '127.0.0.1', port } as unknown as NodeInfo;
  await expect(connectTo(node, AbortSignal.timeout(50))).rejects.toThrow(/connection lost/);
  server.close();
});

test('a session at a wrong replica reports it, stays disconnected, and connects once the node is back', async () => {
  const { fake, node } = await at('{"cluster":"theirs","name":"n2"}');
  const reported: SystemEvent[] = [];
  const target = replicaTarget({ protocol: 'hermes' });
  const session = new ClusterSession(target, node, 1000, (_, error) =>
    reported.push({ type: 'note', text: (error as Error).message }),
  );
  await new Promise((resolve) => setTimeout(resolve, 50));
  const op = { f: 'write', key: 1, value: 5 } as const;
  const outcome = await new Promise((done) => session.submit(op, done));
  expect(outcome).toEqual({ type: 'fail', error: 'not connected' });
  expect(reported[0]).toEqual({ type: 'note', text: 'the address of n2 leads to another cluster' });
  fake.who = IDENTITY;
  await new Promise<void>((up) => session.onUp(up));
  expect(await new Promise((done) => session.submit(op, done))).toMatchObject({ type: 'ok' });
  session.close();
  expect(fake.asked.filter((text) => !text.startsWith('HERMES '))).toHaveLength(1);
});
