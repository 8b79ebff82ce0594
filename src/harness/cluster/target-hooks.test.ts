import { expect, test } from 'vitest';
import { aborted } from '../../base/aborted.ts';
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
])('a setup that times out and %s is an error of the user', async (_, setup) => {
  await expect(setUp({ ...target, setup }, [], 10)).rejects.toMatchObject({
    name: 'UserError',
    message: 'the setup() of the target mine did not finish within 0.01 s.',
  });
});

test('a target without teardown says that data is left', async () => {
  expect(await tearDown(target, [])).toEqual([expect.stringContaining('no teardown()')]);
});
