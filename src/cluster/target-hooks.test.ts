import { expect, test } from 'vitest';
import { aborted } from '../base/aborted.ts';
import { setUp, tearDown, withDefaultTeardown } from './target-hooks.ts';
import type { NodeInfo } from './target/node-info.ts';

const target = {
  name: 'mine',
  operations: [],
  ready: async () => {},
  connect: () => Promise.reject(new Error('unused')),
};

test.each([
  ['ignores its signal', () => new Promise<void>(() => {})],
  ['rejects with the reason of its signal', (_: unknown, signal: AbortSignal) => aborted(signal)],
])('reports a setup that times out and %s as a user error', async (_, setup) => {
  await expect(setUp({ ...target, setup }, [], 10)).rejects.toMatchObject({
    name: 'UserError',
    message: 'the setup() of the target mine did not finish within 0.01 s.',
  });
});

test('reports leftover data if the target has no teardown', async () => {
  expect(await tearDown(target, [])).toEqual([expect.stringContaining('no teardown()')]);
});

test('the default teardown deletes the keys through whichever node serves', async () => {
  const deleted: number[] = [];
  const wrapped = withDefaultTeardown({
    ...target,
    operations: ['delete'],
    connect: async ({ name }) => ({
      async invoke({ f, key }) {
        if (name !== 'n2') throw new Error('not the leader');
        if (f === 'delete') deleted.push(key);
      },
      close: async () => {},
    }),
  });
  const [follower, leader] = ['n1', 'n2'].map((name) => ({ name, run: 'r' }) as NodeInfo);
  const { signal } = new AbortController();
  const client = await wrapped.connect(leader!, signal);
  await client.invoke({ f: 'write', key: 7, value: 1 }, signal);
  expect(await tearDown(wrapped, [follower!])).toEqual([expect.stringContaining('not the leader')]);
  expect(await tearDown(wrapped, [follower!, leader!])).toEqual([]);
  expect(deleted).toEqual([7]);
});
