import { expect, test } from 'vitest';
import type { Outcome, Value } from '../base/operation.ts';
import type { Target } from './target.ts';
import { parseAddresses, openUnmanaged } from './open-unmanaged.ts';

/** Returns a target that serves one shared map at every address. */
function mapTarget(): Target {
  const map = new Map<number, Value>();
  return {
    name: 'map',
    operations: ['read', 'write'],
    ports: [],
    ready: async () => {},
    connect: async () => ({
      invoke: async ({ f, key, value }) => {
        if (f === 'write') map.set(key, value);
        return f === 'write' ? value : (map.get(key) ?? null);
      },
      close: async () => {},
    }),
  };
}

test('names the nodes in the order of their addresses', () => {
  const nodes = parseAddresses('10.0.0.1:2379, [::1]:80', 'r', { ports: [] });
  expect(nodes.map(({ name, host, port }) => [name, host, port])).toEqual([
    ['n1', '10.0.0.1', 2379],
    ['n2', '::1', 80],
  ]);
  expect(nodes[0]?.places?.[1]).toMatchObject({
    name: 'n2',
    outside: '::1',
    ports: { client: 80 },
  });
});

test.each(['here', 'a:0', 'a:99999', ':80', 'a:80,'])('rejects the address %s', (text) => {
  expect(() => parseAddresses(text, 'r', {})).toThrow('expected host:port');
});

test('serves clients, rejects faults and leaves the nodes running on stop', async () => {
  const target = mapTarget();
  const infos = parseAddresses('a:1,b:2', 'r', target);
  const system = await openUnmanaged(infos, target, {}, new AbortController().signal);
  const send = (node: string, f: string, value: Value): Promise<Outcome> =>
    new Promise((resolve) => {
      const session = system.session(node);
      session.onUp(() => session.submit({ f, key: 1, value }, resolve));
    });
  expect(await send('n1', 'write', 7)).toEqual({ type: 'ok', value: 7 });
  expect(await send('n2', 'read', null)).toEqual({ type: 'ok', value: 7 });
  expect(system.capabilities.kill).toContain('hermes did not start the nodes');
  expect(await system.stop()).toEqual({ left: [expect.stringContaining('no teardown()')] });
});

test('names the node that does not respond', async () => {
  const target = { ...mapTarget(), ready: () => Promise.reject(new Error('refused')) };
  const infos = parseAddresses('a:1', 'r', target);
  const signal = AbortSignal.timeout(100);
  await expect(openUnmanaged(infos, target, {}, signal)).rejects.toThrow(/timeout/);
});
