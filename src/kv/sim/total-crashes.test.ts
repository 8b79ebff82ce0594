/** A durable store keeps every acknowledged write and serves again after all its nodes crash, whatever they were doing. */
import { describe, expect, test } from 'vitest';
import { TEST_SEED, cases } from '../../base/cases.case.ts';
import { craq } from '../protocols/craq/craq.ts';
import { hermes } from '../protocols/hermes/hermes.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { type Moment, runTotalCrashes } from './total-crashes.case.ts';

const SEEDS = cases(2000, 50);

describe.each<Protocol>([hermes, craq])('$name', (protocol) => {
  test(`passes ${SEEDS} seeds`, { timeout: 60_000 + 300 * SEEDS }, () => {
    const moments: Moment[] = [];
    let majorityRuns = 0;
    let successes = 0;
    for (let seed = TEST_SEED; seed < TEST_SEED + SEEDS; seed++) {
      const { world, staysDown, ...run } = runTotalCrashes(protocol, seed);
      expect(world.failure, `seed ${seed}`).toBeUndefined();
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
});

test.for(hermes.bugs.filter(({ options }) => options?.['durable'] === true))(
  '$id $name is detected, and its schedule passes without it',
  { timeout: 300_000 },
  ({ name }) => {
    const seeds = Array.from({ length: 2000 }, (_, i) => i + 1);
    const seed = seeds.find((each) => runTotalCrashes(hermes, each, [name]).world.failure);
    expect(seed).toBeDefined();
    expect(runTotalCrashes(hermes, seed as number).world.failure).toBeUndefined();
  },
);
