/** Tests the count of successes and the weak passes, on the fast path and on the general one. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { parseEvents } from '../history.case.ts';
import { checkEvents } from './check-events.ts';
import { checkJob } from './check-job.ts';
import type { CheckJob } from './check-types.ts';

const dir = testDirectory();
const path = join(dir, 'history.jsonl');

/** Each operation is `TYPE F KEY VALUE [FIELD…]`. */
async function check(operations: readonly string[], job: Partial<CheckJob> = {}) {
  const lines = operations.flatMap((operation, process) => {
    const [type, f, key, value, ...rest] = operation.split(' ');
    const keyField = f === 'txn' ? '' : `key=${key}`;
    return [
      `${process} invoke ${f} ${keyField} ${value}`,
      `${process} ${type} ${f} ${keyField} ${value} ${rest.join(' ')}`,
    ];
  });
  const events = parseEvents(lines.join('\n')).map(({ key, ...event }) => ({
    ...event,
    ...(event.f !== 'txn' && { key }),
    ...(event.type === 'fail' && { error: 'refused' }),
  }));
  writeFileSync(
    path,
    [{ hermes: 1 }, ...events].map((each) => `${JSON.stringify(each)}\n`).join(''),
  );
  const request = { path, request: {}, ...job };
  const results = [await checkJob(request), await checkEvents(request, () => {})];
  const [fast, general] = results.map(({ verdict, outcomes }) => ({
    ...outcomes,
    valid: verdict.valid,
    weakReason: verdict.valid === true ? verdict.weakReason : undefined,
  }));
  expect(fast).toEqual(general);
  return { ...fast, declined: results[0]?.declined };
}

const SERVED = ['ok write 1 1', 'ok read 1 1'];

test('counts the successes of valid and invalid histories', async () => {
  const plain = { valid: true, weakReason: undefined, declined: undefined };
  expect(await check([...SERVED, 'info write 1 2', 'fail cas 1 [3,4] observed=1'])).toEqual({
    ...plain,
    invoked: 4,
    succeeded: 2,
  });
  expect(await check([...SERVED, 'ok read 1 7'])).toMatchObject({ valid: false, succeeded: 3 });
});

test('a pass is weak if updates were tried and none succeeded', async () => {
  const failed = ['info write 1 1', 'fail cas 1 [3,4] observed=null', 'ok read 1 null'];
  const weakReason = expect.stringContaining('no cas or write was acknowledged in 2 attempts');
  expect(await check(failed)).toMatchObject({ valid: true, weakReason, declined: undefined });
  expect((await check(['ok read 1 null'])).weakReason ?? '').not.toContain('acknowledged');
});

test('the initial values of --init are not successful updates', async () => {
  expect(await check(['fail write 1 2', 'ok read 1 5'], { initials: { 1: 5 } })).toMatchObject({
    succeeded: 1,
    weakReason: expect.stringContaining('no write was acknowledged in 1 attempt'),
  });
});

test('a pass is weak if more than half of the keys never responded', async () => {
  const weakReason = '2 of 3 keys never responded';
  expect(await check([...SERVED, 'info write 2 2', 'fail read 3 null'])).toMatchObject({
    weakReason,
    declined: undefined,
  });
  expect((await check([...SERVED, 'info write 2 2'])).weakReason).toBeUndefined();
});

test('a failed cas is a response, and the file is read only once', async () => {
  const failed = await check([...SERVED, 'fail cas 2 [1,2]', 'fail cas 3 [1,2]']);
  expect(failed).toMatchObject({ valid: true, weakReason: undefined, declined: undefined });
});

test('a failed cas is no response if the other operations on its key failed too', async () => {
  const refused = [2, 3].flatMap((key) => [`fail cas ${key} [1,2]`, `fail write ${key} 1`]);
  expect((await check([...SERVED, ...refused])).weakReason).toContain(
    '2 of 3 keys never responded',
  );
});

test('does not deny that an indeterminate write took effect', async () => {
  const { weakReason } = await check(['info write 1 1', 'ok read 1 1']);
  expect(weakReason).toContain('no write was acknowledged in 1 attempt');
});

test('a transaction is an update if it writes', async () => {
  const read = 'ok txn - [["r",1,[1]]]';
  const model = 'list-append';
  expect(await check(['info txn - [["append",1,1]]', read], { model })).toMatchObject({
    valid: true,
    succeeded: 1,
    weakReason: expect.stringContaining('no update was acknowledged in 1 attempt'),
    declined: undefined,
  });
});

test('an unfamiliar operation that succeeds does not vouch for one that never does', async () => {
  const model = join(dir, 'anything.ts');
  writeFileSync(
    model,
    "export default { name: 'anything', init: 0, step: (s) => s, key: () => 0 };",
  );
  const { weakReason } = await check(['info store 1 1', 'ok fetch 1 null'], { model });
  expect(weakReason).toBe('no store was acknowledged in 1 attempt');
  expect((await check(['ok store 1 1', 'ok fetch 1 1'], { model })).weakReason).toBeUndefined();
});
