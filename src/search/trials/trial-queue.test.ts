import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { JobQueue } from './trial-queue.ts';

test('starts tasks in order, and follows a limit that changes while there is a backlog', async () => {
  const limits = [4, 1, 1, 1, 1];
  const jobs = { limit: 2, record: () => void (jobs.limit = limits.shift() ?? 0) };
  const queue = new JobQueue(jobs);
  const tasks = Array.from({ length: 6 }, () => Promise.withResolvers<void>());
  const started: number[] = [];
  const results = Promise.allSettled(
    tasks.map(({ promise }, i) => queue.run(() => (started.push(i), promise))),
  );
  const counts = [];
  for (const [i, { resolve, reject }] of tasks.entries()) {
    await nextTurn();
    counts.push(started.length);
    if (i === 0) reject(new Error('A failed task frees its job too.'));
    else resolve();
  }
  expect((await results).filter(({ status }) => status === 'rejected')).toHaveLength(1);
  expect(started).toEqual([0, 1, 2, 3, 4, 5]);
  expect(counts).toEqual([2, 5, 5, 5, 5, 6]);
  expect(jobs.limit).toBe(1);
});
