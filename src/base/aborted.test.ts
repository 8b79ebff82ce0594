import { getEventListeners } from 'node:events';
import { expect, test } from 'vitest';
import { raceAbort } from './aborted.ts';

test('a race leaves no listener on the signal, which would retain its result', async () => {
  const { signal } = new AbortController();
  await expect(raceAbort(Promise.resolve(1), signal)).resolves.toBe(1);
  await expect(raceAbort(Promise.reject(new Error('failed')), signal)).rejects.toThrow('failed');
  expect(getEventListeners(signal, 'abort')).toEqual([]);
});

test('an abort ends the race', async () => {
  const controller = new AbortController();
  const race = raceAbort(new Promise(() => {}), controller.signal);
  controller.abort(new Error('stopped'));
  await expect(race).rejects.toThrow('stopped');
});
