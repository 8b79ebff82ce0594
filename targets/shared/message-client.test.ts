import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { afterEach, expect, test } from 'vitest';
import { MessageClient } from './message-client.ts';

const open: Server[] = [];
afterEach(() => open.splice(0).forEach((server) => server.close()));

/** Frames messages as a one-byte length followed by the payload. */
const messageLength = (bytes: Buffer): number | undefined =>
  bytes.length === 0 ? undefined : 1 + (bytes[0] as number);

async function connected(): Promise<[MessageClient, Socket]> {
  const server = createServer().listen(0, '127.0.0.1');
  open.push(server);
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const accepted = once(server, 'connection');
  const client = await MessageClient.open(
    { host: '127.0.0.1', port },
    messageLength,
    AbortSignal.timeout(5_000),
    (messages) => Promise.resolve(messages),
  );
  return [client, ((await accepted) as [Socket])[0]];
}

test('reassembles messages for any chunking', async () => {
  const [client, socket] = await connected();
  const first = client.next();
  socket.write(Buffer.from([2, 7]));
  setTimeout(() => socket.write(Buffer.from([8, 1, 9, 0])), 20);
  expect([...(await first)]).toEqual([2, 7, 8]);
  expect([...(await client.next())]).toEqual([1, 9]);
  expect([...(await client.next())]).toEqual([0]);
  client.close();
});

test('rejects pending and later reads when the connection is lost', async () => {
  const [client, socket] = await connected();
  const waiting = client.next();
  socket.destroy();
  await expect(waiting).rejects.toThrow('connection lost');
  await client.closed;
  await expect(client.next()).rejects.toThrow('connection lost');
});
