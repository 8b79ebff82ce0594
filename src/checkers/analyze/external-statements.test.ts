/** Tests transactions that were recorded with one row per statement. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { dir, checkText, rows } from './external.case.ts';

/**
 * Parses sequential steps of the form `client transaction operation [key [value [status]]]`. A `-` marks an empty
 * field.
 */
function steps(text: string) {
  return text.split(/,\s*/).map((step, i) => {
    const [client, txn_id, op, key, value, status = 'ok'] = step
      .split(' ')
      .map((word) => (word === '-' ? undefined : /^\d+$/.test(word) ? Number(word) : word));
    return { client, txn_id, op, key, value, status, start: 2 * i, end: 2 * i + 1 };
  });
}

function table(all: readonly object[]): string {
  return [Object.keys(all[0] ?? {}), ...all.map(Object.values)].map((row) => row.join()).join('\n');
}

const FORMS: Readonly<Record<string, (text: string) => string>> = {
  'a table': (text) => table(steps(text)),
  JSON: (text) => rows(steps(text)),
  'a row for each event': (text) =>
    table(
      steps(text).flatMap(({ status, start: _, end: __, ...step }) => [
        { ...step, type: 'invoke', value: step.op === 'read' ? undefined : step.value },
        { ...step, type: status },
      ]),
    ),
  'no times': (text) => table(steps(text).map(({ start: _, end: __, ...step }) => step)),
  'identical timestamps': (text) =>
    table(steps(text).map((step) => ({ ...step, start: 5, end: 5 }))),
};

/** Client 0 reads y from its initial snapshot, which a linearizable register would not allow. */
const SNAPSHOT = `0 1 begin, 0 1 read x, 1 1 write x 1, 1 1 write y 1, 1 1 commit, 0 1 read y, 0 1 commit`;
const WRITE_SKEW = `0 1 read x, 1 2 read y, 0 1 write y 1, 1 2 write x 2, 0 1 commit, 1 2 commit`;
const afterWrite = (end: string): string =>
  `0 1 write x 1, 0 1 write y 1, ${end}1 2 read x 1, 1 2 read y 1, 1 2 commit`;

describe.each(Object.entries(FORMS))('%s', (_, form) => {
  test.each([
    ['a snapshot', SNAPSHOT, /^true\n[^]*are checked as one/],
    ['a fractured read', SNAPSHOT.replace('read y', 'read y 1'), /^false\nG-single/],
    ['write skew', WRITE_SKEW, /^false\nG2-item/],
    ['an aborted read', afterWrite('0 1 ROLLBACK, '), /^false\nG1a/],
    ['a commit failed', afterWrite('0 1 commit - - fail, '), /^false\nG1a/],
    ['a commit timed out', afterWrite('0 1 commit - - timeout, '), /^true/],
    ['a commit is missing', afterWrite(''), /^true/],
    ['a statement failed', afterWrite('0 1 write x 2 fail, 0 1 commit, '), /^true/],
    [
      'a statement is indeterminate',
      afterWrite('0 1 write x 2 info, 0 1 commit, '),
      /^rejected: .*write of 2/,
    ],
    [
      'a transaction id is reused',
      '0 1 write x 1, 0 1 abort, 0 1 write x 2, 0 1 commit, 1 - read x 2',
      /^true/,
    ],
    ['no commits at all', '0 1 write x 1, 0 1 write x 2, 1 2 read x 1, 1 2 read y', /^false\nG1b/],
    [
      'two transactions of one client overlap',
      '0 1 write x 1, 0 2 read x, 0 2 read y, 0 1 commit, 0 2 commit, 1 - read x 1',
      /^true/,
    ],
  ])('%s', async (_what, text, verdict) => {
    expect(await checkText(form(text))).toMatch(verdict);
  });
});

test('ends a transaction at its commit', async () => {
  const stale = '0 1 write x 1, 0 1 commit, 1 2 read x, 1 2 commit';
  expect(await checkText(table(steps(stale)))).toMatch(/^false\nG-single-item-realtime/);
  const open = '0 1 write x 1, 1 2 read x, 1 2 commit, 0 1 commit';
  expect(await checkText(table(steps(open)))).toMatch(/^true/);
});

test('treats an uncommitted write as indeterminate and a write outside a transaction as committed', async () => {
  const after = (write: string): string => table(steps(`${write}, 1 2 read x, 1 2 commit`));
  expect(await checkText(after('0 1 write y 1, 0 1 commit, 0 2 write x 1'))).toMatch(/^true/);
  expect(await checkText(after('0 - write x 1'))).toMatch(/^false/);
});

test.each([
  ['committed', /^true/],
  ['rolled_back', /^false\nG1a/],
])('accepts the transaction status %s on every row', async (word, verdict) => {
  const text = `0 1 write x 1 ${word}, 0 1 write y 1 ${word}, 1 2 read x 1 committed`;
  expect(await checkText(table(steps(text)))).toMatch(verdict);
});

test('leaves the rows ungrouped, with a note, if a model or checker is specified', async () => {
  const text = table(steps('0 1 read x, 1 1 write x 1, 1 1 read x 1, 0 1 read x'));
  expect(await checkText(text)).toMatch(/^true/);
  expect(await checkText(text, { model: 'register' })).toMatch(/^false\n[^]*checked separately/);
  const path = join(dir, 'counts.mjs');
  const check = '(h) => h.events.length === 8 ? { valid: true } : undefined';
  writeFileSync(path, `export default { name: 'count', check: ${check} };`);
  expect(await checkText(text, { customCheckers: [path], request: { checkers: [] } })).toMatch(
    /^true/,
  );
});

test('does not mistake per-operation IDs for transaction IDs', async () => {
  const output = await checkText(table(steps('0 1 write x 1, 0 2 write x 2, 1 1 read x 1')));
  expect(output).toMatch(/^false\n.*returned 1/);
  expect(output).not.toContain('transaction');
});
