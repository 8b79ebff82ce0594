import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Logins } from './logins.ts';
import type { Client } from './target/client.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Attempts a login that takes `ms`, and returns its errors if it fails. An abort gives a misleading error. */
async function login(logins: Logins, ms: number, node = 'n1', obeysSignal = true) {
  const errors: string[] = [];
  const connect = (signal: AbortSignal) =>
    new Promise<Client>((resolve, reject) => {
      setTimeout(() => resolve({} as Client), ms);
      if (obeysSignal) signal.onabort = () => reject(new Error('the server closed the connection'));
    });
  const attempt = logins.attempt(node, connect, (error) => errors.push((error as Error).message));
  await vi.advanceTimersByTimeAsync(ms);
  return (await attempt) === undefined ? errors : 'connected';
}

test('the first login to a node sets the limit of the later ones', async () => {
  const logins = new Logins();
  expect(await login(logins, 1500)).toBe('connected');
  expect(await login(logins, 5900)).toBe('connected');
  expect(await login(logins, 6100)).toEqual(['the login timed out after 6.00 s']);
  expect(await login(logins, 6100, 'n2')).toBe('connected');
});

test.each([1, 3])(
  'a fast node keeps a limit of one second, times the scale %i',
  async (timeScale) => {
    const logins = new Logins({ timeScale });
    await login(logins, 5);
    expect(await login(logins, 900 * timeScale)).toBe('connected');
    expect(await login(logins, 1100 * timeScale)).toEqual([expect.stringContaining('timed out')]);
  },
);

test('the first login has a limit too', async () => {
  expect(await login(new Logins(), 21_000)).toEqual(['the login timed out after 10 s']);
});

test('a client that ignores the signal may exceed the limit', async () => {
  expect(await login(new Logins(), 21_000, 'n1', false)).toBe('connected');
});

test('queued logins to a node that is down are attempted a few at a time', async () => {
  const connect = vi.fn<() => Promise<Client>>().mockRejectedValue(new Error('connection refused'));
  const logins = new Logins({ queuesLogins: true });
  for (let i = 0; i < 40; i++) void logins.attempt('n1', connect, () => {});
  await vi.advanceTimersByTimeAsync(150);
  expect(connect).toHaveBeenCalledTimes(8);
  connect.mockResolvedValue({} as Client);
  await vi.advanceTimersByTimeAsync(100);
  expect(connect).toHaveBeenCalledTimes(40);
});
