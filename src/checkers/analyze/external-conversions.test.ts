import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { UserError } from '../../base/user-error.ts';
import { parseHistory } from '../../history/read.ts';
import { chooseModel } from './choose-model.ts';
import { checkText, dir, edn } from './external.case.ts';
import { importForConversion } from './import/import-for-conversion.ts';
import { Reading } from './reading.ts';

/** Converts a history, and returns the questions whose assumed answers `hermes convert` reports. */
function convert(text: string): string[] {
  const job = { path: join(dir, 'history.edn'), request: {} };
  const reading = new Reading();
  importForConversion(parseHistory(text, 'history.edn'), job, reading);
  return [...reading.choices.keys()];
}

describe('a read that returns a set', () => {
  const txns = (first: string, second: string, ...reads: string[]): string =>
    edn(
      `0 txn [[:append :x ${first}]]`,
      `0 txn [[:append :x ${second}]]`,
      ...reads.map((read) => `1 txn [[:r :x nil] [:r :y nil]] -> [[:r :x ${read}] [:r :y nil]]`),
    );

  test.each([
    ['numbers', txns('9', '4', '#{4 9}')],
    ['strings', txns('"z"', '"b"', '#{"z" "b"}')],
    ['single operations', edn('0 append 9', '0 append 4', '1 read nil -> #{9 4}')],
    ['keys', edn('0 append [1 9]', '0 append [1 4]', '1 read [1 nil] -> [1 #{9 4}]')],
  ])('does not show the order of the appends: %s', async (_, text) => {
    expect(await checkText(text)).toMatch(/^unknown\n.*invalid with --assume sets=sorted/);
    expect(await checkText(text, { assumptions: { sets: 'sorted' } })).toMatch(/^false/);
    expect(convert(text)).toContain('sets');
  });

  test('leaves the verdicts that do not depend on its order', async () => {
    expect(await checkText(txns('4', '9', '#{9 4}'))).toMatch(/^true/);
    expect(await checkText(txns('9', '4', '#{9 4}', '#{}'))).toMatch(/^false\nG-single/);
    const lost = edn('0 append 1', '0 append 2', '0 append 3', '1 read nil -> #{1 3}');
    expect(await checkText(lost)).toMatch(/^false/);
    expect(await checkText(txns('9', '4', '[4 9]'))).toMatch(/^false\nG0/);
  });
});

describe('the arguments of reads', () => {
  test.each([
    ['a repeated argument', edn('0 write 5', '1 read 5 -> [5 ["5b" "5a"]]')],
    ['ranges of a set', edn('0 add 1', '1 read 0 -> [1]', '0 add 11', '1 final-read 10 -> [11]')],
    ['versions', edn('0 write 10', '0 write 20', '1 read 1 -> 10', '1 read 2 -> 20')],
    ['another name', edn('0 put 10', '0 put 20', '1 get 1 -> 10', '1 get 2 -> 20')],
  ])('may select their results: %s', async (_, text) => {
    expect(await checkText(text)).toMatch(/^unknown\n.*invalid with .*read:argument=ignored/);
    expect(await checkText(text, { assumptions: { 'read:argument': 'ignored' } })).toMatch(
      /^false/,
    );
    expect(convert(text)).toContain('read:argument');
  });

  test.each([
    ['a placeholder', false, edn('0 write 5', '0 write 6', '0 write 7', '1 read 0 -> [5 8]')],
    ['the results', false, edn('0 write 5', '0 write 6', '1 read 6', '1 read 5')],
    ['request IDs', true, edn('0 write 5', '0 write 6', '1 read 1 -> [5 6]', '1 read 2 -> [5 6]')],
    [
      'on other reads',
      false,
      edn('0 write 5', '1 read 1 -> 5', '1 read 2 -> 5', '1 read nil -> 7'),
    ],
  ])('leave the verdict if they are %s', async (_, valid, text) => {
    expect(await checkText(text)).toMatch(new RegExp(`^${valid}`));
  });
});

describe('the prefixes of operations', () => {
  const registers = (read: number): string =>
    edn('0 a/write 1', '0 b/write 2', `1 a/read nil -> ${read}`);
  const txns = edn(
    '0 a/txn [[:append 1 1]]',
    '0 b/txn [[:append 1 2]]',
    '1 a/txn [[:r 1 nil]] -> [[:r 1 [1]]]',
  );

  test.each([
    ['an anomaly', registers(1), 'invalid', 'valid'],
    ['a pass', registers(2), 'valid', 'invalid'],
    ['transactions', txns, 'invalid', 'valid'],
  ])('may denote different objects: %s', async (_, text, merged, separate) => {
    expect(await checkText(text)).toContain(
      `is ${merged} with --assume prefix=ignore; ${separate} with --assume prefix=key`,
    );
    expect(convert(text)).toContain('prefix');
  });

  test('denote one object if one of them only reads', async () => {
    const text = (read: number): string =>
      edn(
        '0 primary/write 1',
        '0 primary/write 2',
        '1 primary/read nil -> 2',
        `1 replica/read nil -> ${read}`,
      );
    expect(await checkText(text(1))).toMatch(/^false/);
    expect(await checkText(text(2))).toMatch(/^true/);
    expect(convert(text(2))).toEqual([]);
  });
});

test.each([
  ['registers', edn('0 write 3', '1 read nil -> "3"')],
  ['transactions', edn('0 txn [[:append 1 3]]', '1 txn [[:r 1 nil]] -> [[:r 1 ["3"]]]')],
])('a number differs from its string only in a Maelstrom run: %s', async (_, text) => {
  mkdirSync(join(dir, 'maelstrom-run', 'node-logs'), { recursive: true });
  expect(await checkText(text)).toMatch(/^true\n.*treated as one value/s);
  expect(await checkText(text, {}, 'maelstrom-run/history.edn')).toMatch(/^false/);
});

test('an unsupported operation is proposed as a write only if it has an argument', async () => {
  const advice = async (text: string): Promise<string | undefined> => {
    const error: unknown = await chooseModel(parseHistory(text).history, undefined).catch(
      (thrown: unknown) => thrown,
    );
    return (error as UserError).hint;
  };
  expect(await advice(edn('0 tick nil -> 4'))).toBe(
    'Describe the operations with a custom model, such as --model ./mine.ts.',
  );
  const text = edn('0 stash 4', '1 read nil -> 4');
  expect(await advice(text)).toContain('--map write=stash');
  expect(await checkText(text, { map: 'write=stash' })).toMatch(/^true/);
});
