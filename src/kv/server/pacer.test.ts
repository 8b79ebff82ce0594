import { expect, test } from 'vitest';
import { PacedQueue, Pacer } from './pacer.ts';

test('short pauses are accumulated, and long ones are limited', () => {
  const pacer = new Pacer(4);
  const pauses = [0.125, 0.125, 0.125, 2, 1000].map((workMs) => pacer.charge(workMs));
  expect(pauses).toEqual([0, 1, 0, 8.5, 25]);
});

test('a queue pauses only while there are writes, and keeps its order', async () => {
  const applied: string[] = [];
  const last = Promise.withResolvers<void>();
  let updates = 0;
  const apply = (item: string): void => {
    for (const endMs = performance.now() + 1; performance.now() < endMs;);
    applied.push(item);
    if (item === 'e') last.resolve();
  };
  const queue = new PacedQueue(apply, () => updates);
  for (const item of ['a', 'b']) queue.push(item);
  updates++;
  for (const item of ['c', 'd', 'e']) queue.push(item);
  expect(applied).toEqual(['a', 'b', 'c']);
  await last.promise;
  expect(applied).toEqual(['a', 'b', 'c', 'd', 'e']);
});
