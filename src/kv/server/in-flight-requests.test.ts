import { expect, test } from 'vitest';
import type { ClientRequest } from './client-request.ts';
import { InFlightRequests } from './in-flight-requests.ts';

const request = (): ClientRequest => ({
  kind: 'request',
  id: 0,
  command: { f: 'get', key: 'k' },
  deadlineUs: 0,
  take() {},
});

test('assigns increasing ids and skips the slot of a long-running request', () => {
  const inFlight = new InFlightRequests();
  const old = request();
  inFlight.add(old);
  let last = old.id;
  for (let i = 0; i < 10_000; i++) {
    const next = request();
    inFlight.add(next);
    expect(next.id).toBeGreaterThan(last);
    last = next.id;
    expect(inFlight.take(next.id)).toBe(next);
  }
  expect([inFlight.size, inFlight.all()]).toEqual([1, [old]]);
  expect(inFlight.take(old.id)).toBe(old);
});

test('returns nothing for a request that has already been removed', () => {
  const inFlight = new InFlightRequests();
  const first = request();
  const second = request();
  inFlight.add(first);
  inFlight.add(second);
  expect(inFlight.take(first.id)).toBe(first);
  expect(inFlight.take(first.id)).toBeUndefined();
  expect(inFlight.take(first.id + 4096)).toBeUndefined();
  expect(inFlight.size).toBe(1);
});
