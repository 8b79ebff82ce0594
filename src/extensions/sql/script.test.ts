import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { cases, TEST_SEED } from '../../base/cases.case.ts';
import { WorkloadError } from '../../base/client-error.ts';
import { random } from '../../base/random.ts';
import { compileExpression } from './expression.ts';
import { interpret } from './interpreter.ts';
import { findEscape, rejectUnsupported } from './scope.ts';
import { listWrappedTransactions, parseScript, type Script } from './script.ts';
import type { Dialect } from '../../cluster/target/sql-access.ts';
import { toQuery, withLiterals } from './statement.ts';
import { interleave } from './suspects.ts';
import { type SqlValue, toText } from './value.ts';

const file = (body: string): string => `-- transaction t\n${body}\n-- invariant i\nSELECT 1;`;
const withSetup = (setup: string, dialect: Dialect): Script =>
  parseScript('f.sql', `-- setup\n${setup}\n${file('a')}`, dialect);

/** Returns the statements that a transaction issues if every query returns one row with the value 5 in `n`. */
function trace(body: string, format = withLiterals, dialect: Dialect = 'postgres'): string[] {
  const invocation = { name: 't', key: 3, seed: 1, client: 2 };
  const program = interpret(parseScript('f.sql', file(body), dialect), invocation);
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
  ['1 + 2 * -3', -5n],
  ['30 / 100.0 * 200', 60],
  ['int(2.7) + int(2.5)', 5n],
  ['9007199254740993 = 9007199254740992', false],
  ["'007'", '007'],
  [":flag = 't' AND :flag <> 'y'", true],
  ['7 / 2 + 7 % 2 + 7.5 / 3', 6.5],
  [':n - 1 = 4 AND NOT :n < 5', true],
  ['1 <> 1 or :nothing IS NOT NULL', false],
  [':nothing + 1', null],
  ["CASE WHEN :n >= 6 THEN 'a' WHEN :n != 4 THEN 'it''s' END", "it's"],
  ['least(:n, 9, abs(-2)) + random(4, 4)', 6n],
  [':flag = true', true],
])('evaluates %s', (text, expected) => {
  const variables = new Map<string, SqlValue>([
    ['n', '5'],
    ['nothing', null],
    ['flag', 't'],
  ]);
  expect(compileExpression(text)(variables, random(1))).toBe(expected);
});

test.each([
  [60, '60'],
  [0.1 + 0.2, '0.3'],
  [1e15, '1e+15'],
  [1.5e-5, '1.5e-05'],
])('prints the double %d as %s', (value, text) => expect(toText(value)).toBe(text));

test('random draws what stored plans expect', () => {
  const expression = compileExpression('random(1, 999)');
  for (let seed = 0; seed < 100; seed++) {
    const expected = 1 + Math.floor((random(seed).below(2 ** 30) / 2 ** 30) * 999);
    expect(expression(new Map(), random(seed))).toBe(BigInt(expected));
  }
});

// The weights are those in pgbench's manual, for the values 1 to 4.
test.each<[string, number[]]>([
  ['random_zipfian(1, 4, 1.5)', [1, 2, 3, 4].map((rank) => rank ** -1.5)],
  ['random_exponential(1, 4, 2)', [0, 1, 2, 3].map((offset) => Math.exp(-offset / 2))],
  ['random_gaussian(1, 4, 2)', [0.136, 0.341, 0.341, 0.136]],
  ['1 + random(0, 1 << 50) % 4', [1, 1, 1, 1]],
  ['1 + permute(random(0, 3), 4, 9)', [1, 1, 1, 1]],
])('%s has its distribution', (text, weights) => {
  const expression = compileExpression(text);
  const source = random(1);
  const draws = Array.from({ length: 10_000 }, () => expression(new Map(), source));
  const total = weights.reduce((sum, weight) => sum + weight);
  for (const [i, weight] of weights.entries()) {
    const share = draws.filter((value) => value === BigInt(i + 1)).length / draws.length;
    expect(Math.abs(share - weight / total)).toBeLessThan(0.02);
  }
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

test('sends variables as parameters, except inside quotes and words', () => {
  const body = "SELECT ':key;:no', $f$ :key; $f$, t_:client_id, x::key /* :key; */, :key, :'key';";
  const text = "SELECT '3;:no', $f$ 3; $f$, t_2, x::key  , ";
  const send = (dialect: Dialect): string[] =>
    trace(body, (each) => toQuery(each, dialect).join(' with '), dialect);
  expect(send('postgres')).toEqual([`${text}($1::integer), $2 with 3,3`]);
  expect(send('mysql')).toEqual([`${text}3, ? with 3`]);
});

test.each([
  ['BEGIN;\n-- Transaction continues\n-- Invariant holds\nCOMMIT;', ['BEGIN;', 'COMMIT;']],
  ['\\set x 1\n-- Transaction Parameters\na :x;', ['a 1;']],
  ['a; -- transaction done\nb;', ['a;', 'b;']],
  ['a (\n-- transaction u\nb; c);', ['a ( b; c);']],
  ['BEGIN;\n-- transaction u\nBEGIN;\nCOMMIT;', ['BEGIN;']],
])('distinguishes comments from headings in %j', (body, statements) => {
  expect(trace(body)).toEqual(statements);
});

test.each<[Dialect, string, boolean]>([
  ['postgres', 'CREATE TABLE t (LIKE public.t, type public.kind, n int DEFAULT 1.5)', false],
  ['postgres', 'CREATE VIEW v AS SELECT a.id FROM public.a JOIN b ON a.id = b.id', false],
  ['postgres', 'ALTER TABLE t ADD e public.citext; CREATE SEQUENCE s OWNED BY t.id', false],
  ['postgres', "INSERT INTO t VALUES ('drop table a.b; SET search_path')", false],
  ['postgres', 'CREATE INDEX ON public.t (a)', true],
  ['postgres', 'DROP TABLE a, "public" . b', true],
  ['postgres', 'TRUNCATE public.t', true],
  ['postgres', 'CREATE TABLE t () INHERITS (public.t)', true],
  ['postgres', 'ALTER TABLE t ATTACH PARTITION public.p FOR VALUES IN (1)', true],
  ['postgres', 'ALTER FUNCTION f(int) SET SCHEMA public', true],
  ['postgres', 'REVOKE ALL ON SCHEMA public FROM PUBLIC', true],
  ['postgres', 'REVOKE SELECT (a), UPDATE ON public.t FROM app', true],
  ['mysql', 'CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.a = 1', false],
  ['mysql', 'CREATE DEFINER = app@db.example VIEW v AS SELECT 1', false],
  ['mysql', 'CREATE TRIGGER g BEFORE INSERT ON shop.t FOR EACH ROW SET NEW.a = 1', true],
  ['mysql', 'ALTER TABLE t ADD a int, RENAME TO shop.t', true],
  ['mysql', 'ALTER TABLE t EXCHANGE PARTITION p WITH TABLE shop.t', true],
  ['mysql', 'use`shop`', true],
])('in %s, %s needs isolation: %s', (dialect, setup, expected) => {
  expect(findEscape(withSetup(`${setup};`, dialect)) !== undefined).toBe(expected);
});

test.each<[Dialect, string, string]>([
  ['postgres', 'GRANT admin TO app', 'the whole server'],
  ['postgres', 'SELECT pg_terminate_backend(pid) FROM pg_stat_activity', 'the whole server'],
  ['postgres', "COPY t TO '/tmp/t'", 'the whole server'],
  ['postgres', "SET default_transaction_isolation = 'serializable'", 'does not apply'],
  ['mysql', 'SET @a = 1, @@global.read_only = 1', 'the whole server'],
  ['mysql', "SET sql_mode = 'NO_BACKSLASH_ESCAPES'", 'backslashes'],
])('in %s, %s is rejected', (dialect, setup, message) => {
  expect(() => rejectUnsupported(withSetup(`${setup};`, dialect))).toThrow(message);
});

test('reads CRLF and other spellings of the headers', () => {
  const script = parseScript(
    'f.sql',
    '-- Set-up:\r\na;\r\nb :key;\r\n--TRANSACTION: t \r\nc :key\r\n-- Invariant i\r\nd',
    'postgres',
  );
  expect(script).toMatchObject({ setup: [{ line: 2 }], keySetup: [{ line: 3 }], isKeyed: true });
});

describe('a mistake names its line', () => {
  test.each([
    ['a;\n\\if 1\nb;', 'f.sql:3: \\if has no \\endif.'],
    ['a;\n\\else', 'f.sql:3: \\else has no matching \\if.'],
    ['a;\n\\gset', 'f.sql:3: \\gset and \\aset must follow'],
    ['\\set x 1 +\na;', 'f.sql:2: expected a number'],
    ['\\set x sin(1)\na;', 'f.sql:2: unknown function sin'],
    [
      'a;\n-- Transaction two\nb;',
      'f.sql:3: this line could be a comment or the start of a section',
    ],
    ['BEGIN;\n-- transaction two\nCOMMIT;', 'f.sql:3: this line could be a comment'],
    ['a;\nb (c;', 'f.sql:3: the statement does not end'],
    ['a;\n/* /* */', 'f.sql:3: the comment /* is not closed'],
    ['\\if 1\na;\n\\else if 2\n\\endif', 'f.sql:4: \\else takes no argument'],
    ["\\set x 'it''s'\na ':x';", "f.sql:3: :x is it's, which cannot be inserted here"],
    ['\\shell rm x\na;', 'f.sql:2: \\shell is not supported'],
    ["a;\nb 'c;", 'f.sql:3: the quote'],
    [
      'a;\n\nb :missing;',
      'f.sql:4: the variable :missing is not set; add a \\set line, or pass -D missing=VALUE.',
    ],
    ['\\set x 1 / 0\na;', 'f.sql:2: division by zero.'],
    ['a;\n-- transaction t\nb;', 'f.sql:3: the transaction t is defined twice.'],
    ['a;\n-- transaction read\nb;', 'f.sql:3: hermes reserves the name read'],
  ])('%j', (body, message) => expect(() => trace(body)).toThrow(message));

  test('for any text', async () => {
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
      '\\;',
      '\\aset',
      '#',
      '`',
      '/*!',
      'DELIMITER',
      'COPY t FROM stdin',
      'BEGIN',
    ];
    const property = fc.property(
      fc.array(fc.constantFrom(...pieces), { maxLength: 14 }),
      fc.constantFrom<Dialect>('postgres', 'mysql'),
      (chosen, dialect) => {
        try {
          return Array.isArray(trace(chosen.join(''), withLiterals, dialect));
        } catch (error) {
          return error instanceof WorkloadError && error.message.startsWith('f.sql');
        }
      },
    );
    await fc.assert(property, { numRuns: cases(1000), seed: TEST_SEED });
  });
});

test('the interleavings of all numbers of switches are all the interleavings, once each', () => {
  const orders = [2, 3, 4, 5].flatMap((switches) =>
    [...interleave([2, 2, 2], switches)].map(String),
  );
  expect([orders.length, new Set(orders).size]).toEqual([90, 90]);
});

test('a -- script is a transaction to which hermes adds nothing, and its heading must be in lower case', () => {
  const text = '-- Script header\n-- script a\nx;\n-- Script continues\ny;\n-- transaction b\nz;\n';
  const script = parseScript('f.sql', text + file('BEGIN; z; COMMIT;'), 'postgres');
  expect([...script.transactions.keys()]).toEqual(['a', 'b', 't']);
  expect(script.transactions.get('a')).toHaveLength(2);
  expect(listWrappedTransactions(script)).toEqual(['b']);
});

test.each<[Dialect, string, string]>([
  ['postgres', '', 'SELECT pg_advisory_lock(1); x;'],
  [
    'postgres',
    'CREATE FUNCTION f() AS $$ SELECT pg_try_advisory_lock_shared(1) $$;',
    'SELECT f(); x;',
  ],
  ['mysql', '', "SELECT get_lock('a', 1);"],
  ['mysql', "CREATE PROCEDURE p() DO GET_LOCK('a', 1);", 'CALL p();'],
])('a session lock is rejected only where hermes adds BEGIN: %s %s %s', (dialect, setup, body) => {
  const check = (text: string) => () =>
    rejectUnsupported(parseScript('f.sql', `-- setup\n${setup}\n${text}`, dialect));
  expect(check(file(body))).toThrow('f.sql:4: the statement takes a session lock');
  expect(check(file(body).replace('transaction', 'script'))).not.toThrow();
  expect(check(file(`BEGIN; ${body} COMMIT;`))).not.toThrow();
  expect(check(file('SELECT pg_advisory_xact_lock(1); x;'))).not.toThrow();
});
