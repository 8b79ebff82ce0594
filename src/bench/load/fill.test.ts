import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, test } from 'vitest';
import { RequestParser } from '../../kv/resp/resp-request.ts';
import { DEFAULT_MIX } from '../mix.ts';
import { fill } from './fill.ts';
import { fillRequests, numberedKeys } from './requests.ts';

test('retries rejected writes until every key is stored', async () => {
  const rejected = new Map<string, number>();
  const stored = new Set<string>();
  const server = createServer((socket) => {
    const parser = new RequestParser();
    socket.on('error', () => {});
    socket.on('data', (bytes) => {
      parser.push(bytes as Buffer);
      for (let args = parser.next(); args !== undefined; args = parser.next()) {
        const key = String(args[1]);
        const times = rejected.get(key) ?? 0;
        const rejects = times < Number(key.at(-1)) % 3;
        if (rejects) rejected.set(key, times + 1);
        else stored.add(key);
        socket.write(rejects ? '-NOTSERVING no lease\r\n' : '+OK\r\n');
      }
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const address = { host: '127.0.0.1', port };
  const order = {
    wireProtocol: { type: 'resp' },
    mix: DEFAULT_MIX,
    lines: [address, address],
    nodes: [address],
    depth: 1,
    rate: undefined,
    share: 0,
    shares: 1,
    work: 'fill',
  } as const;
  await fill(order, fillRequests(numberedKeys(300), 0, 1));
  expect(stored.size).toBe(300);
  server.close();
});
