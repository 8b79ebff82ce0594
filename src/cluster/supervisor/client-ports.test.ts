import { afterEach, expect, test } from 'vitest';
import { releasePorts } from '../ports.ts';
import { reservePorts, type ReservedPorts } from './client-ports.ts';

const taken: ReservedPorts[] = [];
afterEach(async () => {
  for (const ports of taken.splice(0)) {
    ports.guard?.close();
    await releasePorts(ports.servers);
  }
});

async function take(...args: Parameters<typeof reservePorts>): Promise<ReservedPorts> {
  const ports = await reservePorts(...args);
  taken.push(ports);
  return ports;
}

test('gives separate blocks to clusters that start concurrently', async () => {
  const bases = (
    await Promise.all([take(undefined, 3), take(undefined, 5), take(undefined, 3)])
  ).map(({ base }) => base);
  expect(new Set(bases).size).toBe(3);
  for (const base of bases) expect(base % 20).toBe(0);
});

test('keeps a block reserved until the nodes have bound their ports', async () => {
  const first = await take(undefined, 3);
  await releasePorts(first.servers);
  const second = await take(undefined, 3);
  expect(second.base).not.toBe(first.base);
});

test('takes several blocks for more nodes than one block holds', async () => {
  const { base, servers } = await take(undefined, 30);
  expect(servers).toHaveLength(30);
  expect((await take(undefined, 3)).base).not.toBe(base);
});

test('takes the requested block, or fails and suggests the next one', async () => {
  // The neighbours of an ephemeral port may be in use too, so the test keeps one port of a reserved block instead.
  const { base, servers } = await take(undefined, 3);
  await releasePorts(servers.slice(0, 2));
  const port = base + 3;
  await expect(reservePorts(base, 3)).rejects.toMatchObject({
    name: 'UserError',
    message: expect.stringContaining(`port ${port} is in use`) as string,
    hint: expect.stringContaining(`--base-port ${base + 20}`) as string,
  });
});

test('takes a requested block even if its unused base port is in use', async () => {
  const first = await take(undefined, 2);
  await releasePorts(first.servers);
  expect(await take(first.base, 2)).toMatchObject({ base: first.base, guard: undefined });
});
