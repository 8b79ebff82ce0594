import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { cases, TEST_SEED } from '../../base/cases.case.ts';
import { WorkloadError } from '../../base/client-error.ts';
import { random } from '../../base/random.ts';
import { compileExpression, type SqlValue } from './expression.ts';
import { interpret, withLiterals, withPlaceholders } from './interpreter.ts';
import { parseScript } from './script.ts';
import { interleave } from './suspects.ts';

const file = (body: string): string => `-- transaction t\n${body}\n-- invariant i\nSELECT 1;`;

/** Returns the statements that a transaction issues if every query returns one row with the value 5 in `n`. */
function trace(body: string, format = withLiterals): string[] {
  const program = interpret(parseScript('f.sql', file(body)), { name: 't', key: 3, seed: 1 });
  const statements = [];
  for (
    let next = program.next();
    next.done !== true;
    next = program.next({ columns: ['n'], rows: [['5']], changed: 0 })
  )
    statements.push(format(next.value));
  return statements;
}

test.each<[string, SqlValue]>([
  ['1 + 2 * -3', -5],
  ['7 / 2 + 7 % 2 + 7.5 / 3', 6.5],
  [':n - 1 = 4 AND NOT :n < 5', true],
  ['1 <> 1 or :nothing IS NOT NULL', false],
  [':nothing + 1', null],
  ["CASE WHEN :n >= 6 THEN 'a' WHEN :n != 4 THEN 'it''s' END", "it's"],
  ['least(:n, 9, abs(-2)) + random(4, 4)', 6],
  [':flag = true', true],
])('evaluates %s', (text, expected) => {
  const variables = new Map<string, SqlValue>([
    ['n', '5'],
    ['nothing', null],
    ['flag', 't'],
  ]);
  expect(compileExpression(text)(variables, random(1))).toBe(expected);
});

test('follows conditions, and sets variables from results', () => {
  const body = `SELECT 5 AS n \\gset old_
    \\if :old_n > 5
      \\if 1 / 0
      \\endif
      a;
    \\elif :old_n = 5
      \\set x :old_n - :key * \\
        2 -- a comment
      b :x, :'x';
    \\else
      c;
    \\endif
    d`;
  expect(trace(body)).toEqual(['SELECT 5 AS n;', "b (-1), '-1';", 'd;']);
});

test('sends variables as parameters, and leaves quoted text and casts alone', () => {
  const body = "SELECT ':key;', $f$ :key; $f$, a[1:key], x::text /* :key; */, :key, :'key';";
  const text = "SELECT ':key;', $f$ :key; $f$, a[1:key], x::text /* :key; */, ";
  expect(trace(body, (each) => withPlaceholders(each, 'postgres'))).toEqual([
    `${text}($1::integer), $2`,
  ]);
  expect(trace(body, (each) => withPlaceholders(each, 'mysql'))).toEqual([`${text}?, ?`]);
});

test('reads CRLF and other spellings of the headers', () => {
  const script = parseScript(
    'f.sql',
    '-- Set-up:\r\na;\r\nb :key;\r\n--TRANSACTION: t \r\nc :key\r\n-- Invariant i\r\nd',
  );
  expect(script).toMatchObject({ setup: [{ line: 2 }], keySetup: [{ line: 3 }], isKeyed: true });
});

describe('a mistake names its line', () => {
  test.each([
    ['a;\n\\if 1\nb;', 'f.sql:3: \\if has no \\endif.'],
    ['a;\n\\else', 'f.sql:3: \\else has no matching \\if.'],
    ['a;\n\\gset', 'f.sql:3: \\gset must follow'],
    ['\\set x 1 +\na;', 'f.sql:2: expected a number'],
    ['\\set x hash(1)\na;', 'f.sql:2: the function hash is not supported'],
    ['\\shell rm x\na;', 'f.sql:2: \\shell is not supported'],
    ["a;\nb 'c;", 'f.sql:3: the quote'],
    ['a;\n\nb :missing;', 'f.sql:4: the variable :missing is not set.'],
    ['\\set x 1 / 0\na;', 'f.sql:2: division by zero.'],
    ['a;\n-- transaction t\nb;', 'f.sql:3: the transaction t is defined twice.'],
    ['a;\n-- transaction read\nb;', 'f.sql:3: hermes reserves the name read'],
  ])('%j', (body, message) => expect(() => trace(body)).toThrow(message));

  test('for any text', () => {
    const pieces = [
      '\n',
      ' ',
      ';',
      "'",
      '$$',
      '/*',
      '(',
      ')',
      ':key',
      ':x',
      '\\if',
      '\\else',
      '\\endif',
      '\\set x',
      '\\gset',
      '1',
      'case',
      'when',
      '-',
      '-- setup',
      '-- invariant j',
      'a',
    ];
    const property = fc.property(
      fc.array(fc.constantFrom(...pieces), { maxLength: 14 }),
      (chosen) => {
        try {
          return Array.isArray(trace(chosen.join('')));
        } catch (error) {
          return error instanceof WorkloadError && error.message.startsWith('f.sql');
        }
      },
    );
    expect(fc.check(property, { numRuns: cases(1000), seed: TEST_SEED }).counterexample).toBeNull();
  });
});

test('the interleavings of all numbers of switches are all the interleavings, once each', () => {
  const orders = [2, 3, 4, 5].flatMap((switches) =>
    [...interleave([2, 2, 2], switches)].map(String),
  );
  expect([orders.length, new Set(orders).size]).toEqual([90, 90]);
});
