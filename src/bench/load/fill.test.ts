import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, test } from 'vitest';
import { RequestParser } from '../../kv/resp/resp-request.ts';
import { USUAL } from '../mix.ts';
import { fill } from './fill.ts';
import { fillRequests, numbered } from './requests.ts';

test('retries rejected writes until every key is stored', async () => {
  const refused = new Map<string, number>();
  const held = new Set<string>();
  const server = createServer((socket) => {
    const parser = new RequestParser();
    socket.on('error', () => {});
    socket.on('data', (bytes) => {
      parser.push(bytes as Buffer);
      for (let args = parser.next(); args !== undefined; args = parser.next()) {
        const key = String(args[1]);
        const times = refused.get(key) ?? 0;
        const refuses = times < Number(key.at(-1)) % 3;
        if (refuses) refused.set(key, times + 1);
        else held.add(key);
        socket.write(refuses ? '-NOTSERVING no lease\r\n' : '+OK\r\n');
      }
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const address = { host: '127.0.0.1', port };
  const order = {
    speech: { type: 'resp' },
    mix: USUAL,
    lines: [address, address],
    nodes: [address],
    depth: 1,
    rate: undefined,
    share: 0,
    shares: 1,
    work: 'fill',
  } as const;
  await fill(order, fillRequests(numbered(300), 0, 1));
  expect(held.size).toBe(300);
  server.close();
});
