import { afterEach, expect, test, vi } from 'vitest';
import { setUp } from '../../src/cluster/target-hooks.ts';
import type { Target } from '../../src/cluster/target.ts';
import { retry } from './retry.ts';

afterEach(() => void vi.restoreAllMocks());

/** Runs a set-up whose attempts take `stepMs` each, and fail with these errors in turn. */
function setUpWith(errors: readonly string[], stepMs: number, onWait?: (reason: string) => void) {
  let nowMs = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  const isRejection = (error: unknown): boolean => String(error).includes('limit');
  const setup: Target['setup'] = (_, signal) =>
    retry(signal, isRejection, async (count) => {
      nowMs += stepMs;
      if (count < errors.length) throw new Error(errors[count]);
    });
  return setUp({ name: 'mine', setup } as Target, [], undefined, onWait);
}

const repeat = (error: string, count: number): string[] => Array<string>(count).fill(error);

test('a rejection that persists ends the set-up', async () => {
  await expect(setUpWith(repeat('over the limit', 11), 1000)).rejects.toMatchObject({
    name: 'UserError',
    message: 'the server keeps rejecting the set-up: over the limit',
  });
});

test('a stall of the machine does not make a rejection final', async () => {
  await expect(setUpWith(repeat('over the limit', 2), 20_000)).resolves.toBeUndefined();
});

test('a long election is awaited, and each of its errors is reported once', async () => {
  const reasons: string[] = [];
  const errors = ['too early to report', ...repeat('no leader', 11), 'no quorum'];
  await setUpWith(errors, 3000, (reason) => reasons.push(reason));
  expect(reasons).toEqual(['still waiting: no leader', 'still waiting: no quorum']);
});
