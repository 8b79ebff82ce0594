import { describe, expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import { type Random, random } from '../../base/random.ts';
import { hunt } from '../../report/hunt/hunt.case.ts';
import { toHuntSuite } from '../../report/hunt/hunt-junit.ts';
import { huntPage } from '../../report/hunt/hunt-page.ts';
import { formatHunt } from '../../report/hunt/hunt-text.ts';
import { junitXml } from '../../report/junit.ts';
import {
  type ClassifiedRun,
  classifyRun,
  type CountedRun,
  type FinishedRun,
} from './classify-run.ts';
import type { Declaration, GroupStatus } from './hunt-result.ts';
import { addTallies, EMPTY_TALLY, tallyRun } from './hunt-tally.ts';
import { conclude } from './hunt-verdict.ts';
import { mergeHunts } from './merge-hunts.ts';

const PASSED: CountedRun = {
  class: 'passed',
  failures: [],
  features: { workload: ['register'], nodes: ['3'] },
  operations: 100,
  faults: { injected: 2, effective: 1 },
  exposures: 1,
  races: 3,
  leaderChanges: null,
};
const WASTED: ClassifiedRun = { class: 'wasted', cause: 'it did not start', why: '' };

const failed = (signature: string, status: GroupStatus = 'new', more = {}): CountedRun => ({
  ...PASSED,
  class: 'failed',
  failures: [{ signature, status, why: '' }],
  ...more,
});
const times = (count: number, run: ClassifiedRun) => Array<ClassifiedRun>(count).fill(run);
const sum = (runs: readonly ClassifiedRun[], firstMs = 0) =>
  runs.map((run, i) => tallyRun(run, firstMs + i)).reduce(addTallies, EMPTY_TALLY);

function drawRun(r: Random): ClassifiedRun {
  const features = { fault: ['kill', 'pause', 'constructor'].filter(() => r.chance(4, 5)) };
  return r.pick([
    WASTED,
    { ...PASSED, features },
    failed(r.pick(['a', 'b', 'c']), 'new', { features }),
  ]);
}

test('groups agree with a direct count, however the runs are split into shards', () => {
  for (let seed = 0; seed < cases(100); seed++) {
    const r = random(seed);
    const runs = Array.from({ length: r.between(1, 30) }, () => drawRun(r));
    const at = r.below(runs.length);
    const tally = addTallies(sum(runs.slice(0, at)), sum(runs.slice(at), at));
    expect(tally).toEqual(sum(runs));
    const counted = runs.filter((run) => run.class !== 'wasted');
    expect(tally.coverage.operations).toBe(100 * counted.length);
    expect(tally.coverage.races).toBe(3 * counted.length);
    expect(tally.groups.reduce((total, { count }) => total + count, 0)).toBe(tally.runs.failed);
    for (const { signature, count, firstMs, shared } of tally.groups) {
      const members = counted.filter(({ failures }) => failures[0]?.signature === signature);
      const inAll = members[0]?.features.fault?.filter((name) =>
        members.every(({ features }) => features.fault?.includes(name)),
      );
      expect([count, firstMs, shared.fault]).toEqual([
        members.length,
        runs.indexOf(members[0] as CountedRun),
        inAll,
      ]);
    }
  }
});

test('a shared feature is reported only if chance does not explain it', () => {
  const rare = failed('a', 'new', { features: { workload: ['watch'], nodes: ['3'] } });
  const common = (count: number) =>
    conclude(sum([...times(30, PASSED), ...times(count, rare)])).groups[0]?.common;
  expect([common(1), common(3)]).toEqual([[], ['workload watch']]);
});

test.each([
  ['passes', times(10, PASSED), true, undefined],
  ['known failures', times(10, failed('a', 'known')), true, undefined],
  ['one new failure', [...times(9, WASTED), failed('a')], false, undefined],
  ['no runs', [], 'unknown', '0 runs finished'],
  ['few runs', times(9, PASSED), 'unknown', '9 runs finished'],
  [
    'mostly wasted runs',
    [...times(10, PASSED), ...times(11, WASTED)],
    'unknown',
    'it did not start',
  ],
  [
    'ineffective faults',
    times(10, { ...PASSED, faults: { injected: 1, effective: 0 } }),
    'unknown',
    'No fault',
  ],
  ['documented behaviour', times(10, failed('a', 'unpromised')), 'unknown', 'does not give'],
  ['a suspicion', times(10, failed('a', 'suspect')), 'unknown', 'did not recover'],
])('the verdict of a hunt with %s', (_, runs, valid, why) => {
  const conclusion = conclude(sum(runs));
  expect([conclusion.valid, conclusion.why]).toEqual([valid, why && expect.stringContaining(why)]);
});

describe('merging shards', () => {
  const shard = (part: number, runs: readonly ClassifiedRun[], more = {}) =>
    hunt({ ...conclude(sum(runs)), shard: { part, of: 2 }, ...more });

  test('recomputes the verdict from the sums', () => {
    const a = shard(1, times(5, PASSED));
    const b = shard(2, times(5, PASSED));
    expect([a.valid, b.valid, mergeHunts([a, b], []).valid]).toEqual(['unknown', 'unknown', true]);
  });

  test('a missing shard hides no bug, but prevents a pass', () => {
    expect(mergeHunts([shard(1, [failed('a')])], []).valid).toBe(false);
    expect(mergeHunts([shard(1, times(10, PASSED))], [])).toMatchObject({
      valid: 'unknown',
      notes: ['1 of 2 shards is missing'],
    });
  });

  test('rejects a duplicate and the shard of another system', () => {
    expect(() => mergeHunts([shard(1, []), shard(1, [])], [])).toThrow('given twice');
    expect(() => mergeHunts([shard(1, []), shard(2, [], { system: 'redis' })], [])).toThrow(
      'not the shards of one hunt',
    );
  });
});

test('the runs without faults with which a hunt begins cannot make it pass', () => {
  const decide = (effective: number, needsFaults: boolean) =>
    conclude(
      addTallies(EMPTY_TALLY, {
        runs: { ...EMPTY_TALLY.runs, passed: 20 },
        groups: [],
        coverage: {
          ...EMPTY_TALLY.coverage,
          needsFaults,
          faults: { injected: effective, effective },
        },
      }),
    ).valid;
  expect([decide(0, true), decide(10, true), decide(0, false)]).toEqual(['unknown', true, true]);
});

test('a few runs with the faults of a plain round pass weakly', () => {
  const decide = (effective: number, more = {}) =>
    conclude({
      runs: { ...EMPTY_TALLY.runs, passed: 2 },
      groups: [],
      coverage: {
        ...EMPTY_TALLY.coverage,
        needsFaults: true,
        faults: { injected: effective, effective },
        ...more,
      },
    });
  expect(decide(10)).toMatchObject({ valid: true, weakReason: expect.stringMatching(/^only 2 /) });
  const others = [decide(9), decide(10, { minRuns: 3 }), decide(10, { needsFaults: false })];
  expect(others.map(({ valid }) => valid)).toEqual(['unknown', 'unknown', 'unknown']);
});

test('a hunt lists the excused exits of its runs, and is weak for the same ones', () => {
  const exited = (text: string, weak: boolean): CountedRun => ({
    ...PASSED,
    excusedExits: [{ text, count: 2, weak }],
  });
  const ordinary = times(10, exited('n1 exited during a disk error (code 1)', false));
  expect(conclude(sum(ordinary))).not.toHaveProperty('weak');
  const uncaught = [1, 2].map((port) => exited(`n2 exited (code 1): "Error: port ${port}"`, true));
  const result = hunt(conclude(sum([...ordinary, ...uncaught])));
  expect(formatHunt(result, { verbose: false })).toMatch(
    /\(weak\)\n +In some runs, n2 exited .*port 1"[^]*exits +20 × n1 exited .*\n +4 × n2 exited/,
  );
  expect(junitXml(toHuntSuite(result))).toContain('<system-out>weak: in some runs, n2 exited');
});

test('a pass is weak until some shard has injected the partitions that another could not', () => {
  const unsupportedFaults = [
    { kind: 'partition', origin: 'default', unsupported: 'use Docker' },
  ] as const;
  const shard = (part: number, run: CountedRun, more = {}) => {
    const tally = sum(times(10, run));
    const conclusion = conclude({ ...tally, coverage: { ...tally.coverage, ...more } });
    return hunt({ ...conclusion, shard: { part, of: 2 } });
  };
  const weak = shard(1, PASSED, { unsupportedFaults });
  const weakness = {
    valid: true,
    weak: true,
    weakReason: 'no partition could be injected (use Docker)',
  };
  expect(weak).toMatchObject(weakness);
  expect(formatHunt(weak, { verbose: false })).toMatch(
    /\(weak\)\n +No partition could be injected/,
  );
  expect(huntPage(weak)).toContain('No partition could be injected (use Docker).');
  // The first shard lists no unsupported faults.
  expect(mergeHunts([shard(2, PASSED), weak], [])).toMatchObject(weakness);
  const partitioned = shard(2, { ...PASSED, features: { fault: ['partition:one'] } });
  for (const results of [[weak, partitioned], [weak]])
    expect(mergeHunts(results, [])).not.toHaveProperty('weak');
});

test('a pass is weak until some shard has tested each declaration, and any result lists the others', () => {
  const declared: Declaration[] = [
    { category: 'knob', name: 'compaction', feature: ['knob', '10'] },
    { category: 'knob', name: 'batches', feature: ['knob', '--batch=1'] },
    { category: 'fault', name: 'member', feature: ['fault', 'member'] },
    { category: 'workload', name: 'register', feature: ['workload', 'register'] },
  ];
  const shard = (part: number, run: CountedRun) => {
    const tally = sum(times(10, run));
    const conclusion = conclude({ ...tally, coverage: { ...tally.coverage, declared } });
    return hunt({ ...conclusion, shard: { part, of: 2 } });
  };
  const mild = shard(1, { ...PASSED, features: { ...PASSED.features, knob: ['10:00', '2000'] } });
  expect(mild).toMatchObject({
    valid: true,
    weak: true,
    weakReason:
      'the hunt ended before it had tested the server settings compaction and batches; the fault member (allow more time with --for)',
  });
  const rest = shard(2, {
    ...PASSED,
    features: { knob: ['10', '--batch=1'], fault: ['member:leave'] },
  });
  expect(mergeHunts([mild, rest], [])).not.toHaveProperty('weak');
  expect(formatHunt(shard(1, failed('a')), { verbose: false })).toMatch(
    /not tested +the server settings compaction and batches\n +the fault member\n/,
  );
});

test('one fault that missed the server keeps a hunt from passing', () => {
  const faults = [{ kind: 'pause', bitten: false, counters: { served: 1 }, error: 'it served' }];
  const run = { verdict: { valid: true }, faults } as unknown as FinishedRun;
  const missed = classifyRun(run, { knobs: [], known: [] });
  expect(conclude(sum([...times(20, PASSED), missed]))).toMatchObject({
    valid: 'unknown',
    why: expect.stringContaining('the faults do not reach the server'),
  });
});
