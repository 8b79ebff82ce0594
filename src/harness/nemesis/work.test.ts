/** Tests that the same generator code runs with both callbacks and promises. */
import { expect, test } from 'vitest';
import { all, carryOut, promised, promiseOf, told, type Work } from './work.ts';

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
  expect(await promiseOf(doubled(() => told((done) => done(4))))).toBe(8);
  expect(await promiseOf(doubled(() => promised(async () => 5)))).toBe(10);
  expect(await promiseOf(doubled(() => promised(no)))).toBe('no');
  await expect(promiseOf(promised(no))).rejects.toThrow('no');
});

const never = (error: unknown): never => {
  throw error;
};

test('resumes synchronously inside the callback', () => {
  let tell: (value: number) => void = () => {};
  const seen: unknown[] = [];
  const work = doubled(() => told((done) => (tell = done)));
  carryOut(work, (value) => seen.push(value), never);
  expect(seen).toEqual([]);
  tell(3);
  expect(seen).toEqual([6]);
});

test('awaits any number of immediate results without overflowing the stack', () => {
  let sum = 0;
  const count = function* (): Work<void> {
    for (let i = 0; i < 100_000; i++) sum += yield* told<number>((done) => done(1));
  };
  carryOut(count(), () => {}, never);
  expect(sum).toBe(100_000);
});

test('starts concurrent work in order and finishes with the last', async () => {
  const log: number[] = [];
  const one = (ms: number): Work<number> =>
    promised(async () => {
      log.push(ms);
      await new Promise((resolve) => setTimeout(resolve, ms));
      return ms;
    });
  expect(await promiseOf(all([one(9), one(1)]))).toEqual([9, 1]);
  expect(log).toEqual([9, 1]);
  expect(await promiseOf(all([]))).toEqual([]);
  await expect(promiseOf(all([one(1), promised(no)]))).rejects.toThrow('no');
});
