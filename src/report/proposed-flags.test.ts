/** Tests that the alternative that a rejected `--expect` proposes gives a verdict on the same file. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { UserError } from '../base/user-error.ts';
import { rejectInapplicableFlags } from '../checkers/analyze/check-document.ts';
import { checkJob } from '../checkers/analyze/check-job.ts';
import { edn } from '../checkers/analyze/external.case.ts';
import { CHECKER_NAMES } from '../checkers/check-names.ts';
import { MODEL_NAMES } from '../checkers/elle/models.ts';
import { testDirectory } from '../history/directory.case.ts';
import { type CheckFlags, toCheckJob } from './check-flags.ts';

const path = join(testDirectory(), 'history.edn');

const FILES = {
  register: edn('0 write 1', '1 read nil -> 1'),
  'cas register': edn('0 write 1', '0 cas [1 2]', '1 cas [1 1]'),
  queue: edn('0 enqueue 1', '1 dequeue nil -> 1'),
  set: edn('0 add 1', '1 read nil -> #{1}'),
  'list-append': edn('0 txn [[:append 1 1]]', '1 txn [[:r 1 nil]] -> [[:r 1 [1]]]'),
  'rw-register': edn('0 txn [[:w 1 1]]', '1 txn [[:r 1 nil]] -> [[:r 1 1]]'),
};

const REQUESTS: readonly Partial<CheckFlags>[] = [
  ...['sequential', 'sequential,causal', 'serializable'].map((name) => ({ expect: [name] })),
  ...['linearizable', 'PRAM', 'causal', 'monotonic-reads'].map((name) => ({
    'consistency-models': [name],
  })),
];

/** Returns the verdict, or the text of the rejection. */
async function check(flags: Partial<CheckFlags>): Promise<boolean | string> {
  try {
    const job = { path, ...toCheckJob({ algorithm: 'auto', ...flags }) };
    const result = await checkJob(job);
    rejectInapplicableFlags(job, result, 'FILE');
    return result.verdict.valid === 'unknown' ? result.verdict.why : result.verdict.valid;
  } catch (error) {
    if (error instanceof UserError) return `rejected: ${error.message} ${error.hint ?? ''}`;
    throw error;
  }
}

test.each(Object.entries(FILES))('every proposal works for a %s', async (_, text) => {
  writeFileSync(path, text);
  const hasTransactions = text.includes(':txn');
  let proposals = 0;
  for (const flags of REQUESTS) {
    const answer = await check(flags);
    if (hasTransactions && flags.expect?.[0] === 'serializable') continue;
    expect(answer).toMatch(/^rejected/);
    expect(String(answer).includes('cannot be checked for transactions')).toBe(hasTransactions);
    expect(answer).not.toMatch(/--model|--checker/);
    const [, advice = ''] = /\buse (.*)/i.exec(String(answer)) ?? [];
    for (const name of advice.split(/[ ,.]/)) {
      if (![...CHECKER_NAMES, ...MODEL_NAMES].includes(name)) continue;
      proposals++;
      expect.soft(await check({ expect: [name] }), String(answer)).toBeTypeOf('boolean');
    }
  }
  expect(proposals).toBeGreaterThan(0);
});

test('--expect PRAM selects the checker pram', async () => {
  writeFileSync(path, FILES.register);
  expect(await check({ expect: ['PRAM'] })).toBe(true);
});
