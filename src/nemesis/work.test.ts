/** Tests that the same generator code runs with both callbacks and promises. */
import { expect, test } from 'vitest';
import { all, runWork, fromPromise, toPromise, fromCallback, type Work } from './work.ts';

/** Doubles the number that it receives, or returns the error message. */
function* doubled(number: () => Work<number>): Work<number | string> {
  try {
    return 2 * (yield* number());
  } catch (error) {
    return (error as Error).message;
  }
}

const no = (): Promise<never> => Promise.reject(new Error('no'));

test('awaits both callbacks and promises and catches their errors', async () => {
  expect(await toPromise(doubled(() => fromCallback((done) => done(4))))).toBe(8);
  expect(await toPromise(doubled(() => fromPromise(async () => 5)))).toBe(10);
  expect(await toPromise(doubled(() => fromPromise(no)))).toBe('no');
  await expect(toPromise(fromPromise(no))).rejects.toThrow('no');
});

const never = (error: unknown): never => {
  throw error;
};

test('resumes synchronously inside the callback', () => {
  let resolve: (value: number) => void = () => {};
  const seen: unknown[] = [];
  const work = doubled(() => fromCallback((done) => (resolve = done)));
  runWork(work, (value) => seen.push(value), never);
  expect(seen).toEqual([]);
  resolve(3);
  expect(seen).toEqual([6]);
});

test('awaits any number of immediate results without overflowing the stack', () => {
  let sum = 0;
  const count = function* (): Work<void> {
    for (let i = 0; i < 100_000; i++) sum += yield* fromCallback<number>((done) => done(1));
  };
  runWork(count(), () => {}, never);
  expect(sum).toBe(100_000);
});

test('starts concurrent work in order and finishes with the last', async () => {
  const log: number[] = [];
  const one = (ms: number): Work<number> =>
    fromPromise(async () => {
      log.push(ms);
      await new Promise((resolve) => setTimeout(resolve, ms));
      return ms;
    });
  expect(await toPromise(all([one(9), one(1)]))).toEqual([9, 1]);
  expect(log).toEqual([9, 1]);
  expect(await toPromise(all([]))).toEqual([]);
  await expect(toPromise(all([one(1), fromPromise(no)]))).rejects.toThrow('no');
});
