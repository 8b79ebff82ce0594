import { once } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { TrialResult } from './classify-trial.ts';
import { runBatch, runUntilFailure, Sample } from './run-batch.ts';

const stop = new AbortController().signal;

/** A candidate is the list of the outcomes of its trials. */
async function run(outcomes: string[]): Promise<TrialResult> {
  return { outcome: outcomes.shift() } as TrialResult;
}

test.each([
  [true, { failures: 1, tries: 2, inconclusive: 3 }],
  [false, { failures: 0, tries: 1, inconclusive: 2 }],
])('inconclusive trials do not count; retries: %s', async (retries, expected) => {
  const sample = new Sample(['inconclusive', 'passed', 'inconclusive', 'inconclusive', 'failed']);
  await runBatch([sample, sample, sample], { run, width: 1, stop, retries });
  expect(sample).toMatchObject(expected);
});

test('no trial starts after the first failure', async () => {
  const samples = [new Sample(['passed']), new Sample(['failed']), new Sample(['failed'])];
  expect(await runUntilFailure(samples, { run, width: 1, stop })).toEqual([samples[1]]);
  expect(samples[2]?.candidate).toEqual(['failed']);
});

test('an error aborts the other trials, and is thrown after they have ended', async () => {
  let hasEnded = false;
  const runOrThrow = async (isBroken: boolean, abort: AbortSignal): Promise<never> => {
    if (isBroken) throw new Error('the cluster did not start');
    await once(abort, 'abort');
    await nextTurn();
    hasEnded = true;
    throw new Error('aborted');
  };
  const batch = [new Sample(true), new Sample(false)];
  await expect(runBatch(batch, { run: runOrThrow, width: 2, stop })).rejects.toThrow('not start');
  expect(hasEnded).toBe(true);
});
