/** Tests custom models without `partition` on histories with several keys, in the library and in a file check. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parseHistory } from '../history/read.ts';
import { checkText, csv, dir, edn } from './analyze/external.case.ts';
import type { Model } from './checker.ts';
import { checkLinearizable } from './user-checks.ts';

const register: Model = {
  name: 'cell',
  init: 0,
  key: String,
  step: (s, op, result) =>
    op.f === 'write' ? op.value : result.type !== 'ok' || result.value === s ? s : undefined,
};

const withColumn = (read: number): string =>
  csv('op,key,value', 'write,x,1', 'write,y,2', `read,x,${read}`);
const withTuples = (read: number): string =>
  edn('0 write [1 1]', '1 write [2 2]', `2 read [1 nil] -> [1 ${read}]`);

describe('in the library', () => {
  const check = (read: number, model: Model, options = {}): unknown =>
    checkLinearizable(parseHistory(withColumn(read)).history, model, options);

  test('is unknown if only merging the keys makes the history invalid', () => {
    expect(check(1, register)).toMatchObject({
      valid: 'unknown',
      reason: 'ambiguous',
      why: expect.stringContaining('--independent yes'),
    });
  });

  test('follows the option independent', () => {
    expect(check(1, register, { independent: true })).toMatchObject({ valid: true, keys: 2 });
    expect(check(1, register, { independent: false })).toMatchObject({ valid: false });
    expect(check(2, register, { independent: true })).toMatchObject({
      anomalies: [{ key: 'x' }],
    });
  });

  test('keeps a verdict that does not depend on the scope', () => {
    expect(check(2, register)).toMatchObject({ valid: true });
    expect(check(3, register)).toMatchObject({ valid: false });
  });

  test('takes a model that reads the key to describe all keys', () => {
    const newestKey: Model = {
      ...register,
      step: (s, { f, key }) => (f === 'write' ? key : s === key ? s : undefined),
    };
    expect(check(1, newestKey)).toMatchObject({ valid: false });
  });
});

test.each([withColumn, withTuples])('a file check follows --independent (%#)', async (form) => {
  const model = join(dir, 'cell.mjs');
  const step = "(s, op, { value }) => (op.f === 'write' ? op.value : value === s ? s : undefined)";
  writeFileSync(model, `export default { name: 'cell', init: 0, key: String, step: ${step} };`);
  expect(await checkText(form(1), { model })).toMatch(/^unknown\n.*--independent yes/);
  expect(await checkText(form(1), { model, independent: 'yes' })).toMatch(/^true/);
  expect(await checkText(form(2), { model, independent: 'yes' })).toMatch(/^false/);
  expect(await checkText(form(1), { model, independent: 'no' })).toMatch(/^false/);
});
