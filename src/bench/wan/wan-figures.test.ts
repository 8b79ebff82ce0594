/** Compares the measured latencies with values that follow from the matrix of round-trip times. */
import { expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { EXAMPLE_REGIONS as regions } from '../../cluster/regions/regions.ts';
import { checkClaims } from './claims.ts';
import { findLatency, summarize, type WanOperation, type WanRow } from './latencies.ts';
import { wanFigures } from './wan-figures.ts';
import { listStores } from './wan-stores.ts';
import { listWorkloads } from './workloads.ts';

const load = { regions, clientsPerRegion: 1, requests: 20, writes: 40, rmws: 20 };
const context = { signal: new AbortController().signal, progress: () => {} };
const stores = ['abd', 'raft', 'hermes'].flatMap((name) => listStores(name, regions));
const { wan, missing } = await wanFigures({ stores, runtime: 'sim', load }, context);

/** The round trip from each region to its second nearest neighbour, which completes a majority. */
const MAJORITY_MS = [72, 88, 145, 93, 121];

/** Returns the median in each region without conflicts. Rounding down removes the local processing time. */
function medians(store: string, operation: WanOperation): (number | undefined)[] {
  return regions.names.map((region) => {
    const selector = { store, varies: 'conflicts', percent: 0, region, operation } as const;
    const latency = findLatency(wan.rows, selector);
    return latency && Math.floor(latency.p50Ms);
  });
}

test('ABD reads in one round trip to a majority, writes in two, and has no read-modify-writes', () => {
  expect(medians('abd', 'read')).toEqual(MAJORITY_MS);
  expect(medians('abd', 'write')).toEqual(MAJORITY_MS.map((ms) => 2 * ms));
  expect(medians('abd', 'rmw').filter(Boolean)).toEqual([]);
});

test("a Raft write takes the round trip to the leader and the leader's to a majority", () => {
  const leader = regions.names.indexOf(
    wan.rows.find(({ store }) => store === 'raft')?.leader ?? '',
  );
  const expected = regions.roundTripMs[leader]?.map((ms) => ms + (MAJORITY_MS[leader] as number));
  expect(medians('raft', 'write')).toEqual(expected);
});

test('Hermes reads locally and writes in one round trip to the farthest region', () => {
  expect(medians('hermes', 'read')).toEqual([0, 0, 0, 0, 0]);
  expect(medians('hermes', 'write')).toEqual([151, 162, 220, 145, 220]);
});

test('every region has the same weight, and conflicts make ABD reads write back', () => {
  expect(missing).toEqual([]);
  const totals = wan.rows.flatMap(({ latencies }) =>
    latencies.filter(({ region, operation }) => region !== null && operation === null),
  );
  expect(new Set(totals.map(({ count }) => count))).toEqual(new Set([20]));
  const selector = {
    varies: 'conflicts',
    percent: 100,
    operation: 'read',
    region: 'Ireland',
  } as const;
  expect(findLatency(wan.rows, { ...selector, store: 'abd' })?.p99Ms).toBeCloseTo(290, -1);
});

test.each(listWorkloads(5, 10))('the workload has $percent % $varies', (workload) => {
  const source = random(1);
  const regionKeys = Array.from({ length: 10 }, (_, i) => workload.homeKeys(5 * i)).flat();
  const counted = new Set(workload.varies === 'conflicts' ? [0] : regionKeys);
  const keys = Array.from({ length: 20_000 }, () => workload.nextKey(5, source));
  const percent = keys.filter((key) => counted.has(key)).length / 200;
  expect(Math.abs(percent - workload.percent)).toBeLessThan(1);
});

/** Builds a result in which every request in California takes `ms`. */
function row(store: string, varies: WanRow['varies'], percent: number, ms: number): WanRow {
  const samples = (['read', 'write'] as const).map((operation) => {
    return { region: 'California', operation, ms, ok: true };
  });
  return {
    store,
    nodes: 5,
    leader: null,
    varies,
    percent,
    latencies: summarize(samples, regions.names),
  };
}

test.each([
  [72, [1, 0.5, 3], true],
  [216, [3, 1.5, 1], false],
])('claims are decided by the measurements (%i ms)', (ms, ratios, holds) => {
  const claims = checkClaims(
    [
      row('epaxos', 'conflicts', 0, ms),
      row('epaxos', 'conflicts', 25, 144),
      row('gryff', 'conflicts', 25, ms),
      row('epaxos', 'locality', 70, 216),
      row('wpaxos', 'locality', 70, 500),
      row('wpaxos fz=0', 'locality', 70, ms),
    ],
    regions,
  );
  expect(claims).toMatchObject(ratios.map((ratio) => ({ ratio, holds })));
});

test('the round trip of EPaxos is measured to its own fast quorum, which is six of eight nodes', () => {
  const names = [...regions.names, 'a', 'b', 'c'];
  const roundTripMs = names.map((_, i) => names.map((__, j) => 10 * Math.abs(i - j)));
  const [claim] = checkClaims([row('epaxos', 'conflicts', 0, 50)], { names, roundTripMs });
  expect(claim).toMatchObject({ ratio: 1, measured: expect.stringContaining('6 of 8 nodes') });
});

test('claims about protocols that were not measured are omitted', () => {
  expect(wan.claims).toEqual([]);
});
