import { describe, expect, test } from 'vitest';
import { findNonLinearizableKey } from './linearizable.case.ts';
import { replay } from './replay.ts';
import { drawScenario, type ScenarioLimits } from './scenario.case.ts';
import { parseRun, formatAnnotatedRun } from './run-text.ts';
import { shrink } from './shrink.ts';
import { toReplayOptions, type Run, type RunOptions, simulate } from './simulate.case.ts';
import { TINY, TINY_BUGS } from './tiny.case.ts';

const LIMITS: ScenarioLimits = { nodes: [2, 3, 5], requests: [10, 40], crashes: true };
const OPTIONS: RunOptions = { checkHistory: findNonLinearizableKey, record: true };
const REPLAY_OPTIONS = toReplayOptions(OPTIONS);

function run(seed: number, limits: ScenarioLimits = LIMITS): Run {
  return simulate(TINY, drawScenario(seed, limits), OPTIONS);
}

/** Tries seeds 1 to `seeds` until one fails. */
function findFailingSeed(bug: string, seeds: number): { seed: number; run: Run } | undefined {
  for (let seed = 1; seed <= seeds; seed++) {
    const found = run(seed, { ...LIMITS, bugs: [bug] });
    if (found.failure) return { seed, run: found };
  }
  return undefined;
}

test('a correct protocol passes every seed, including those with crashes', () => {
  let faults = 0;
  for (let seed = 1; seed <= 1000; seed++) {
    const { failure, world } = run(seed);
    expect(failure, `seed ${seed}`).toBeUndefined();
    faults += world.steps.filter((s) => s.do === 'drop' || s.do === 'crash').length;
  }
  expect(faults).toBeGreaterThan(300);
});

test('a seed always produces the same steps, and replaying them reproduces the run', () => {
  for (const seed of [1, 7, 42]) {
    const { world } = run(seed);
    expect(run(seed).world.steps).toEqual(world.steps);
    const replayed = replay(TINY, world.config, world.steps, OPTIONS);
    expect(replayed.applied).toEqual(world.steps);
    expect(replayed.world.ledger.events).toEqual(world.ledger.events);
  }
  expect(run(1).world.ledger.events).not.toEqual(run(2).world.ledger.events);
});

const ANOMALY: Record<(typeof TINY_BUGS)[number], string> = {
  'applies-copies-twice': 'history',
  'reads-its-cache': 'history',
  'answers-before-disk': 'history',
  'forgets-its-last-write': 'invariant',
  'asks-once': 'progress',
  throws: 'crash',
  'answers-twice': 'answer',
};

describe.each(TINY_BUGS)('%s', (bug) => {
  test('is detected and shrinks to a few steps that fail only with the bug', () => {
    const found = findFailingSeed(bug, 300);
    const { world, failure } = found?.run ?? {};
    expect(failure?.kind).toBe(ANOMALY[bug]);
    if (!world || !failure) return;
    const small = shrink(
      TINY,
      { config: world.config, steps: world.steps, failure },
      REPLAY_OPTIONS,
    );
    expect(small.steps.length).toBeLessThanOrEqual(12);

    const text = formatAnnotatedRun(TINY, small.config, small.steps, REPLAY_OPTIONS);
    const read = parseRun(text);
    const config = { ...small.config, revision: TINY.revision };
    expect(read).toEqual({ protocol: 'tiny', config, steps: small.steps });
    const settle = failure.kind === 'progress';
    const replayed = replay(TINY, read.config, read.steps, { ...REPLAY_OPTIONS, settle });
    expect(replayed.failure).toMatchObject({ kind: failure.kind, name: failure.name });
    const withoutBug = replay(TINY, { ...read.config, bugs: [] }, read.steps, {
      ...REPLAY_OPTIONS,
      settle,
    });
    expect(withoutBug.failure).toBeUndefined();
  });
});
