import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { firstView } from '../membership.ts';
import {
  type Grants,
  MAX_DRIFT,
  pruneGrants,
  holdUs,
  newLease,
  newLeaseRequest,
  onGrant,
  stopLease,
} from './lease.ts';

describe('the grantor waits longer than the leaseholder uses the lease (L-4)', () => {
  test('holds for any clock drift within the bound and any request delay', async () => {
    const rate = fc.double({ min: 1 - MAX_DRIFT, max: 1 + MAX_DRIFT, noNaN: true });
    await fc.assert(
      fc.property(
        rate,
        rate,
        fc.integer({ min: 1, max: 10_000_000 }),
        fc.nat(),
        (h, g, d, delay) => {
          // The request leaves at true time 0 and arrives after `delay`.
          const useEnds = d / h;
          const holdEnds = delay + holdUs(d) / g;
          expect(holdEnds).toBeGreaterThanOrEqual(useEnds);
        },
      ),
    );
  });

  test('without the margin, a slow leaseholder outlasts a fast grantor (N3)', () => {
    const leaseUs = 400_000;
    expect(leaseUs / (1 - MAX_DRIFT)).toBeGreaterThan(leaseUs / (1 + MAX_DRIFT));
    expect(holdUs(leaseUs) - leaseUs).toBe(1604 + 2000);
  });
});

describe('the leaseholder (L-3)', () => {
  test('counts the lease from its request and uses the duration that a majority granted', () => {
    const lease = newLease();
    const seq = newLeaseRequest(lease, 1000);
    expect(onGrant(lease, 0, seq, 400, 2)).toBe(false);
    expect(lease.untilUs).toBe(0);
    expect(onGrant(lease, 1, seq, 400, 2)).toBe(true);
    expect(lease.untilUs).toBe(1400);
    const next = newLeaseRequest(lease, 2000);
    expect(onGrant(lease, 2, next, 400, 2)).toBe(false);
    expect(lease.untilUs).toBe(1400);
    expect(onGrant(lease, 0, next, 400, 2)).toBe(true);
    expect(lease.untilUs).toBe(2400);
  });

  test('ignores an unknown sequence number, and never shortens the lease on a late grant', () => {
    const lease = newLease();
    const first = newLeaseRequest(lease, 1000);
    const second = newLeaseRequest(lease, 2000);
    expect(onGrant(lease, 0, 77, 400, 1)).toBe(false);
    expect(onGrant(lease, 0, second, 400, 1)).toBe(true);
    expect(onGrant(lease, 0, first, 400, 1)).toBe(false);
    expect(onGrant(lease, 0, second, 400, 1)).toBe(false);
    expect(lease.ends.get(0)).toBe(2400);
  });

  test('forgets requests that are older than any lease', () => {
    const lease = newLease();
    for (let at = 0; at < 1000; at++) newLeaseRequest(lease, at);
    expect(lease.sentAt.size).toBe(64);
    expect(onGrant(lease, 0, 1, 400, 1)).toBe(false);
  });

  test('ignores all grants after it has stopped (L-7)', () => {
    const lease = newLease();
    const seq = newLeaseRequest(lease, 1000);
    onGrant(lease, 0, seq, 400, 1);
    stopLease(lease);
    expect(lease.untilUs).toBe(0);
    const later = newLeaseRequest(lease, 5000);
    expect(onGrant(lease, 0, seq, 400, 1)).toBe(false);
    expect(onGrant(lease, 0, later, 400, 1)).toBe(false);
  });
});

test('a view change discards expired grants and incarnations that are no longer members', () => {
  const grants: Grants = {
    holds: new Map([
      ['0.1', 10],
      ['1.1', 20],
    ]),
    relinquished: new Set(['0.1', '5.1']),
    coldUntilUs: 0,
  };
  pruneGrants(grants, firstView([0, 1]), 10);
  expect([...grants.holds.keys()]).toEqual(['1.1']);
  expect([...grants.relinquished]).toEqual(['0.1']);
});
