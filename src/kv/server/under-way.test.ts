import { expect, test } from 'vitest';
import type { ClientRequest } from './client-request.ts';
import { UnderWay } from './under-way.ts';

const request = (): ClientRequest => ({
  kind: 'request',
  id: 0,
  command: { f: 'get', key: 'k' },
  deadlineUs: 0,
  take() {},
});

test('assigns increasing ids and skips the slot of a long-running request', () => {
  const underWay = new UnderWay();
  const old = request();
  underWay.add(old);
  let last = old.id;
  for (let i = 0; i < 10_000; i++) {
    const next = request();
    underWay.add(next);
    expect(next.id).toBeGreaterThan(last);
    last = next.id;
    expect(underWay.take(next.id)).toBe(next);
  }
  expect([underWay.size, underWay.all()]).toEqual([1, [old]]);
  expect(underWay.take(old.id)).toBe(old);
});

test('returns nothing for a request that has already been removed', () => {
  const underWay = new UnderWay();
  const [first, second] = [request(), request()];
  underWay.add(first);
  underWay.add(second);
  expect(underWay.take(first.id)).toBe(first);
  expect(underWay.take(first.id)).toBeUndefined();
  expect(underWay.take(first.id + 4096)).toBeUndefined();
  expect(underWay.size).toBe(1);
});
