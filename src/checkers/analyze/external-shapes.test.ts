/** Checks that the shape in which a history is recorded never reverses its verdict. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import { random } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import { checkEvents } from './check-events.ts';
import { checkJob } from './check-job.ts';
import { dir } from './external.case.ts';
import { recordStore, runStore } from './random-shape.case.ts';

test.each([true, false])('histories with the verdict %s', async (isValid) => {
  const path = join(dir, 'shape');
  const verdictOf = (check: typeof checkEvents): Promise<unknown> =>
    check({ path, request: {} }, () => {}).then(
      ({ verdict }) => verdict.valid,
      (error: unknown) => (error instanceof UserError ? 'rejected' : Promise.reject(error)),
    );
  const total = cases(150, 150);
  let undecided = 0;
  for (let i = 0; i < total; i++) {
    const r = random(`shapes/${isValid}/${i}`);
    const text = recordStore(r, runStore(r, isValid));
    writeFileSync(path, text);
    const verdict = await verdictOf(checkJob);
    expect(verdict, `${i}:\n${text}`).not.toBe(!isValid);
    expect(await verdictOf(checkEvents), `the general checker, ${i}:\n${text}`).toBe(verdict);
    if (verdict !== isValid) undecided++;
  }
  expect(undecided).toBeLessThan(total / 5);
});
