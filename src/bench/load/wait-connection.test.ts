import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, test } from 'vitest';
import { RequestParser } from '../../kv/resp/resp-request.ts';
import { WaitConnection } from './wait-connection.ts';
import { READ, WRITE } from './requests.ts';
import { Values } from './values.ts';

const requests = {
  kinds: Uint8Array.of(READ, WRITE, WRITE),
  keys: Uint32Array.of(0, 0, 0),
  names: { bytes: Buffer.from('a'), starts: Uint32Array.of(0, 1) },
};

test.each([
  [':2', undefined],
  [':1', 'only 1 replicas acknowledged the write in time'],
])('completes a batch of writes with the response to one WAIT: %s', async (copies, error) => {
  const received: string[] = [];
  let confirm = (): void => {};
  const server = createServer((socket) => {
    const parser = new RequestParser();
    socket.on('data', (bytes) => {
      parser.push(bytes as Buffer);
      for (let args = parser.next(); args !== undefined; args = parser.next()) {
        received.push(String(args[0]));
        if (received.length === 1) {
          socket.write(':0\r\n'); // This is the response to the primary check.
          continue;
        }
        socket.write(args.length === 2 ? '$-1\r\n' : received.at(-1) === 'WAIT' ? '' : '+OK\r\n');
      }
    });
    confirm = () => void socket.write(`${copies}\r\n`);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const reported: (readonly [number, string | undefined])[] = [];
  const listener = {
    onResponse: (_: unknown, tag: number, wrong: string | undefined) =>
      void reported.push([tag, wrong]),
    onInputEnd: () => {},
    onLost: () => {},
  };
  const line = new WaitConnection(
    { requests, listener, values: new Values(3, 'test'), depth: 4 },
    2,
  );
  const { port } = server.address() as AddressInfo;
  await new Promise<void>((up) => line.dial({ host: '127.0.0.1', port }, up));
  for (const i of [0, 1, 2]) line.send(i, i);
  line.flush();
  expect(line.inFlight).toBe(3);
  await expect.poll(() => reported).toEqual([[0, undefined]]);
  expect([...line.pendingTags()]).toEqual([1, 2]);
  expect(line.inFlight).toBe(2);
  confirm();
  await expect.poll(() => reported).toHaveLength(3);
  expect(reported.slice(1)).toEqual([
    [1, error],
    [2, error],
  ]);
  expect(line.inFlight).toBe(0);
  expect(received).toEqual(['WAIT', 'GET', 'SET', 'SET', 'WAIT']);
  line.close();
  server.close();
});
