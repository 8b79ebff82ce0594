import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { cases, selectVariants } from '../../base/cases.case.ts';
import { migratePlan } from '../../runner/run/results/migrate.ts';
import { PROTOCOL_NAMES } from '../protocols/protocols.ts';
import { simulatePlan } from '../simulate/simulate-plan.ts';
import { listBlindBugs, LOG_BASED, runBlind } from './blind-run.case.ts';

const SIM = { runtime: 'sim' };

test('a default run hands the majority over, and finds a node that acknowledges before its disk write', async () => {
  const correct = await runBlind({ protocol: 'raft' }, 1, SIM);
  expect(correct.valid).toBe(true);
  expect(correct.handovers).toBeGreaterThan(5);
  // Only a crash during a catch-up exposes this bug, and most seeds produce one.
  const broken = { protocol: 'zab', bug: 'ready-before-disk' };
  let seed = 1;
  while (seed <= 4 && (await runBlind(broken, seed, SIM)).valid !== false) seed += 1;
  expect(seed).toBeLessThanOrEqual(4);
});

test.each(PROTOCOL_NAMES)('a default run of %s passes', { timeout: 300_000 }, async (protocol) => {
  for (let seed = 1; seed <= cases(5, 1); seed++) {
    const { problem, handovers } = await runBlind({ protocol }, seed, SIM);
    expect(problem).toBeUndefined();
    expect(handovers).toBeGreaterThan(0);
  }
});

/**
 * The bounds are below the measured rates by the noise of these samples. The rate of the 23 bugs of log-based protocols
 * varies by about eight points between seeds, so each bug gets two.
 */
test.each(
  selectVariants([
    { name: 'log-based protocols', protocols: LOG_BASED, bound: 0.5 },
    { name: 'all protocols', protocols: new Set<string>(PROTOCOL_NAMES), bound: 0.65 },
  ]),
)(
  'a default run finds most bugs of $name',
  { timeout: 1_800_000 },
  async ({ protocols, bound }) => {
    const bugs = listBlindBugs().filter(
      (bug) => bug.group === 'core' && protocols.has(bug.protocol),
    );
    let found = 0;
    for (const bug of bugs)
      for (const seed of [1, 2]) if ((await runBlind(bug, seed, SIM)).valid === false) found++;
    expect(found / (2 * bugs.length)).toBeGreaterThan(bound);
  },
);

test.each(selectVariants(listBlindBugs().filter(({ group }) => group === 'members-and-snapshots')))(
  'a default run finds $bug in enough of its seeds',
  { timeout: 300_000 },
  async (bug) => {
    // Only about half of the seeds expose this bug, so it takes more of them to tell that rate from a halved one.
    const [seeds, share] = bug.bug === 'snapshot-omits-members' ? [48, 3 / 8] : [16, 1 / 2];
    const wanted = cases(seeds * share);
    let found = 0;
    for (let seed = 101; seed < 101 + wanted / share && found < wanted; seed++)
      if ((await runBlind(bug, seed, SIM)).valid === false) found++;
    expect(found).toBe(wanted);
  },
);

/** The plan is a part of a default run. It is stored, so that the test does not depend on how schedules are drawn. */
test('changes of membership and restarts expose snapshot-omits-members', async () => {
  const text = readFileSync(new URL('snapshot-omits-members.plan.json', import.meta.url), 'utf8');
  const plan = migratePlan(JSON.parse(text));
  const check = async (bugs: readonly string[]) =>
    (await simulatePlan({ ...plan, bugs }, { invariants: 0 })).verdict;
  expect((await check(plan.bugs)).valid).toBe(false);
  expect((await check([])).valid).toBe(true);
});
