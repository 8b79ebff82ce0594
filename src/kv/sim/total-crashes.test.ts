/** A durable store keeps every acknowledged write and serves again after all its nodes crash, whatever they were doing. */
import { describe, expect, test } from 'vitest';
import { TEST_SEED, cases } from '../../base/cases.case.ts';
import { craq } from '../protocols/craq/craq.ts';
import { hermes } from '../protocols/hermes/hermes.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { type Moment, runTotalCrashes } from './total-crashes.case.ts';

const SEEDS = cases(2000, 50);
const DAMAGE_SEEDS = cases(2000, 40);

describe.each<Protocol>([hermes, craq])('$name', (protocol) => {
  test(`passes ${SEEDS} seeds`, { timeout: 60_000 + 300 * SEEDS }, () => {
    const moments: Moment[] = [];
    let majorityRuns = 0;
    let successes = 0;
    for (let seed = TEST_SEED; seed < TEST_SEED + SEEDS; seed++) {
      const { world, staysDown, ...run } = runTotalCrashes(protocol, seed);
      expect(world.failure, `seed ${seed}`).toBeUndefined();
      expect(run.damage.reportCount, `false report of damage in seed ${seed}`).toBe(0);
      moments.push(...run.moments);
      if (staysDown.length > 0) majorityRuns++;
      successes += world.ledger.events.filter(({ type }) => type === 'ok').length;
    }
    const expected = ['a sync', 'a view change', 'a state transfer', 'a checkpoint'];
    for (const moment of protocol === hermes ? [...expected, 'a sweep'] : expected)
      expect(moments.filter((each) => each === moment).length, moment).toBeGreaterThan(SEEDS / 20);
    expect(majorityRuns).toBeGreaterThan(SEEDS / 5);
    expect(successes).toBeGreaterThan(40 * SEEDS);
  });

  test(
    `passes ${DAMAGE_SEEDS} seeds with damaged disks`,
    { timeout: 60_000 + 900 * DAMAGE_SEEDS },
    () => {
      const moments = new Set<Moment>();
      const totals = { damaged: 0, reported: 0, beyondPromise: 0 };
      for (let seed = TEST_SEED; seed < TEST_SEED + DAMAGE_SEEDS; seed++) {
        const { world, damage, ...run } = runTotalCrashes(protocol, seed, { damages: true });
        expect(world.failure, `seed ${seed}`).toBeUndefined();
        if (damage.count > 0) for (const moment of run.moments) moments.add(moment);
        totals.damaged += damage.count;
        totals.reported += damage.reportCount;
        totals.beyondPromise += Number(damage.isBeyondPromise);
      }
      expect(moments).toContain('a state transfer');
      if (protocol === hermes) expect(moments).toContain('a sweep');
      expect(totals.damaged).toBeGreaterThan(DAMAGE_SEEDS);
      expect(totals.reported).toBeGreaterThan(0);
      expect(totals.beyondPromise).toBeLessThan(DAMAGE_SEEDS / 20);
    },
  );
});

test.for(hermes.bugs.filter(({ options }) => options?.['durable'] === true))(
  '$id $name is detected, and its schedule passes without it',
  { timeout: 300_000 },
  ({ name }) => {
    const seeds = Array.from({ length: 2000 }, (_, i) => i + 1);
    const damages = name === 'heirs-trust-logs';
    const seed = seeds.find(
      (each) => runTotalCrashes(hermes, each, { bugs: [name], damages }).world.failure,
    );
    expect(seed).toBeDefined();
    expect(runTotalCrashes(hermes, seed as number, { damages }).world.failure).toBeUndefined();
  },
);
