import { expect, test } from 'vitest';
import { aborted } from '../base/aborted.ts';
import { setUp, tearDown } from './target-hooks.ts';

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
