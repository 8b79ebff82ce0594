import { expect, test } from 'vitest';
import { discountPause, recordHeartbeat, liveIds, isAlive, newDetector } from './detector.ts';
import type { Heartbeat } from './messages.ts';

const SUSPECT_US = 500;
const hb: Heartbeat = {
  kind: 'HB',
  seq: 1,
  epoch: 1,
  hears: [],
  impaired: [],
  join: false,
  caughtUp: false,
  leaving: false,
};

test('considers a node alive for exactly the suspicion timeout after each heartbeat', () => {
  const d = newDetector();
  expect(isAlive(d, 1, 0, SUSPECT_US)).toBe(false);
  recordHeartbeat(d, { id: 1, inc: 1 }, hb, 1000, SUSPECT_US);
  expect(isAlive(d, 1, 1499, SUSPECT_US)).toBe(true);
  expect(isAlive(d, 1, 1500, SUSPECT_US)).toBe(false);
});

test('ignores heartbeats from an earlier incarnation', () => {
  const d = newDetector();
  expect(recordHeartbeat(d, { id: 1, inc: 3 }, hb, 1000, SUSPECT_US)).toBeDefined();
  expect(recordHeartbeat(d, { id: 1, inc: 2 }, hb, 1100, SUSPECT_US)).toBeUndefined();
  expect(d.peers.get(1)).toMatchObject({ ref: { inc: 3 }, heardUs: 1000 });
  expect(recordHeartbeat(d, { id: 1, inc: 4 }, hb, 1200, SUSPECT_US)).toBeDefined();
  expect(d.highestInc.get(1)).toBe(4);
});

test('restarts the stable period after a gap or a new incarnation', () => {
  const d = newDetector();
  recordHeartbeat(d, { id: 1, inc: 1 }, hb, 1000, SUSPECT_US);
  d.connectedSinceUs.set(1, 1000);
  recordHeartbeat(d, { id: 1, inc: 1 }, hb, 1400, SUSPECT_US);
  expect(d.connectedSinceUs.get(1)).toBe(1000);
  recordHeartbeat(d, { id: 1, inc: 1 }, hb, 1900, SUSPECT_US);
  expect(d.connectedSinceUs.has(1)).toBe(false);
  d.connectedSinceUs.set(1, 1900);
  recordHeartbeat(d, { id: 1, inc: 2 }, hb, 1950, SUSPECT_US);
  expect(d.connectedSinceUs.has(1)).toBe(false);
});

test('lists live ids in ascending order', () => {
  const d = newDetector();
  for (const id of [2, 0, 1]) recordHeartbeat(d, { id, inc: 1 }, hb, id * 400, SUSPECT_US);
  expect(liveIds(d, 850, SUSPECT_US)).toEqual([1, 2]);
});

test('does not count a local pause as silence from peers', () => {
  const d = newDetector();
  recordHeartbeat(d, { id: 1, inc: 1 }, hb, 1000, SUSPECT_US);
  recordHeartbeat(d, { id: 2, inc: 1 }, hb, 3900, SUSPECT_US);
  discountPause(d, 2800, 4000);
  expect(d.peers.get(1)?.heardUs).toBe(3800);
  expect(d.peers.get(2)?.heardUs).toBe(4000);
});
