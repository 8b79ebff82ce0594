import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { createDrainingQueue, TrialQueue } from './trial-queue.ts';

const NEVER = new AbortController().signal;
const FAILURE = { symptom: 'consistency' };

test('starts tasks in order, and follows a limit that changes while there is a backlog', async () => {
  const limits = [4, 1, 1, 1, 1];
  const jobs = { limit: 2, record: () => void (jobs.limit = limits.shift() ?? 0) };
  const queue = createDrainingQueue(jobs);
  const tasks = Array.from({ length: 6 }, () => Promise.withResolvers<null>());
  const started: number[] = [];
  const results = Promise.allSettled(
    tasks.map(({ promise }, i) => queue.add(FAILURE, NEVER, () => (started.push(i), promise))),
  );
  const counts = [];
  for (const [i, { resolve, reject }] of tasks.entries()) {
    await nextTurn();
    counts.push(started.length);
    if (i === 0) reject(new Error('A failed task frees its job too.'));
    else resolve(null);
  }
  expect((await results).filter(({ status }) => status === 'rejected')).toHaveLength(1);
  expect(started).toEqual([0, 1, 2, 3, 4, 5]);
  expect(counts).toEqual([2, 5, 5, 5, 5, 6]);
  expect(jobs.limit).toBe(1);
});

test('a trial that is aborted while it waits never starts', async () => {
  const queue = createDrainingQueue({ limit: 1, record: () => {} });
  const first = Promise.withResolvers<null>();
  const stop = new AbortController();
  const running = queue.add(FAILURE, NEVER, () => first.promise);
  const waiting = queue.add(FAILURE, stop.signal, () => expect.unreachable());
  stop.abort();
  expect(await waiting).toBeNull();
  expect(queue.isEmpty).toBe(true);
  first.resolve(null);
  await running;
});

test('a symptom that appears late goes first until it has had as many trials as the others', () => {
  const queue = new TrialQueue(() => {});
  const add = (symptom: string, count: number): void => {
    for (let i = 0; i < count; i++) void queue.add({ symptom }, NEVER, async () => null);
  };
  const take = (count: number): string =>
    Array.from({ length: count }, () => queue.take()?.candidate.symptom).join(' ');
  add('frequent', 10);
  expect(take(2)).toBe('frequent frequent');
  add('rare', 3);
  expect(take(5)).toBe('rare rare frequent rare frequent');
});
