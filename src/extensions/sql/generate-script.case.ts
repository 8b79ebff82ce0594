/**
 * Generates scripts for pgbench and for the mysql client. Each records what its statements see in the table `effects`:
 * values, isolation levels and the boundaries of transactions.
 */
import type { Random } from '../../base/random.ts';

const INTEGERS = ['0', '1', '2', '3', '7', '64', '100', '2147483648', '9007199254740993', '007'];
const DOUBLES = ['2.0', '0.5', '2.5', '100.0', '.1', '3.', '1e3', '1.5e-7', '2.7', '1e15'];
const LEVELS = ['READ COMMITTED', 'REPEATABLE READ', 'SERIALIZABLE'];
const NUMBER_VARIABLES = ['a', 'b', 'größe'];

function repeat(random: Random, max: number, generate: () => string): string[] {
  return Array.from({ length: random.between(1, max) }, generate);
}

function oneOf(random: Random, ...choices: (string | (() => string))[]): string {
  const choice = random.pick(choices);
  return typeof choice === 'string' ? choice : choice();
}

function generateNumber(random: Random, depth: number): string {
  const variables = [...NUMBER_VARIABLES, 'client_id', 'scale'].map((name) => `:${name}`);
  if (depth === 0) return random.pick(random.pick([INTEGERS, DOUBLES, variables]));
  const operand = (): string => generateNumber(random, random.below(depth));
  const binary = (...operators: string[]): string =>
    `${operand()} ${random.pick(operators)} ${operand()}`;
  return oneOf(
    random,
    () => binary('+', '-', '*', '/'),
    () => `(${binary('+', '-', '*', '/', '%')})`,
    () => binary('&', '|', '#', '<<', '>>', '%'),
    () => `${random.pick(['-', '+', '~', '-- '])}${operand()}`,
    () => `${random.pick(['abs', 'int', 'double', 'debug', 'INT'])}(${operand()})`,
    () =>
      `${random.pick(['least', 'greatest', 'mod', 'hash', 'hash_fnv1a'])}(${operand()}, ${operand()})`,
    () => oneOf(random, 'pi()', 'pow(2, 10)', 'exp(1)', 'ln(10)', 'random(4, 4.2)', 'NULL + 1'),
    () => `sqrt(abs(${operand()}))`,
    () =>
      `CASE WHEN ${generateCondition(random, depth - 1)} THEN ${operand()} \\\n ELSE ${operand()} END`,
  );
}

function generateCondition(random: Random, depth: number): string {
  const number = (): string => generateNumber(random, depth);
  const comparison = (): string =>
    `${number()} ${random.pick(['=', '<>', '!=', '<', '<=', '>', '>='])} ${number()}`;
  if (depth === 0) return oneOf(random, comparison, 'true', 'FALSE', 'null', ':flag');
  const inner = (): string => generateCondition(random, depth - 1);
  return oneOf(
    random,
    comparison,
    () => `${inner()} ${random.pick(['AND', 'or'])} ${inner()}`,
    () => `NOT ${inner()}`,
    () =>
      `(${inner()}) ${random.pick(['IS NULL', 'IS NOT NULL', 'ISNULL', 'NOTNULL', 'IS TRUE', 'IS NOT FALSE'])}`,
  );
}

const record = (value: string): string => `INSERT INTO effects (value) VALUES (${value})`;

function generatePgbenchCommand(random: Random, depth: number): string {
  const name = random.pick(NUMBER_VARIABLES);
  const block = (): string =>
    repeat(random, 3, () => generatePgbenchCommand(random, depth - 1)).join('\n');
  const text = random.pick([
    `'v:${name}:unset ::${name} 12:30'`,
    `$x$ :${name}; $$ ' $x$`,
    `E'\\':${name};\\\\'`,
    `'a\\' /* ; /* ' */ ; */ || ':flag' -- it's; a comment\n`,
    `(:${name}) / 7`,
    `pg_typeof((:${name}))`,
    '(ARRAY[1, 2, 3])[1:2]',
    `'{"a": 1}'::jsonb #>> '{a}'`,
  ]);
  const query = random.pick(['2.50', '7', '9007199254740993', '1e20::float8', '0.1::float8 * 3']);
  return oneOf(
    random,
    () => `\\set ${name} CASE WHEN ${generateCondition(random, 1)} THEN 1 ELSE :${name} / 2 END`,
    () => `\\SET x ${generateNumber(random, 3)}\n\\if :x IS NOT NULL\n${record("':x'")};\n\\endif`,
    () => `\\set x ${generateCondition(random, 2)}\n${record('(:x)::boolean')};`,
    `${record(text)};`,
    `${record(text)} \\; ${record("'joined'")};`,
    `SELECT ${query} AS ${name}, 1 < 2 AS yes \\gset\n\\set flag :yes`,
    `SELECT g AS ${name} FROM generate_series(1, ${random.below(3)}) g \\; SELECT (:${name}) + 1 AS b \\aset`,
    `SELECT 5 AS ße \\gset grö\n\\sleep 1 us`,
    () =>
      depth === 0
        ? '-- Transaction details follow'
        : `\\if ${generateCondition(random, 1)}\n${block()}\n\\elif ${generateNumber(random, 1)}\n${block()}\n\\else\n${block()}\n\\endif`,
  );
}

function generatePostgresBlock(random: Random, body: () => string): string {
  const level = `ISOLATION LEVEL ${random.pick(LEVELS)}`;
  const begin = oneOf(
    random,
    'BEGIN;',
    `begin ${level};`,
    `START TRANSACTION READ WRITE, /* ; */ ${level}, DEFERRABLE;`,
    'BEGIN WORK NOT DEFERRABLE;',
    `BEGIN;\nSET TRANSACTION ${level};`,
    `SET SESSION CHARACTERISTICS AS TRANSACTION ${level};\nBEGIN;`,
    `SET default_transaction_isolation = '${random.pick(LEVELS)}';\nBEGIN;`,
  );
  const middle = oneOf(
    random,
    '',
    '-- Transaction continues',
    'COMMIT AND CHAIN;',
    'ROLLBACK AND CHAIN;',
    `SAVEPOINT s;\n${record("'undone'")};\nROLLBACK TO s;`,
  );
  const end = oneOf(random, 'COMMIT;', 'END;', 'commit /* done */ work;', 'ROLLBACK;', 'ABORT;');
  return [begin, body(), middle, body(), end].join('\n');
}

export function generatePgbenchScript(random: Random): string {
  const body = (): string => repeat(random, 3, () => generatePgbenchCommand(random, 1)).join('\n');
  const start = '\\set a 5\n\\set b 2.0\n\\set größe -30\n\\set flag true';
  const blocks = repeat(random, 2, () => `${generatePostgresBlock(random, body)}\n${body()}`);
  return [start, `${record("'start'")};`, ...blocks].join('\n');
}

/** pgbench runs a pipeline only in the extended protocol, in which it substitutes no variables in quotes. */
export function generatePipelineScript(random: Random): string {
  const body = (): string =>
    repeat(random, 2, () => `${record(`'${random.below(100)}'`)};`).join('\n');
  const pipeline = (inner: string): string => `\\startpipeline\n${inner}\n\\endpipeline`;
  const block = (): string => `BEGIN;\n${body()}\n${random.pick(['COMMIT', 'ROLLBACK'])};`;
  const parts = repeat(random, 4, () =>
    oneOf(
      random,
      body,
      () => pipeline(body()),
      () => pipeline(`${body()}\n${block()}\n${body()}`),
    ),
  );
  return [...parts, block(), body()].join('\n');
}

function generateMysqlStatement(random: Random): string {
  const piece = (): string =>
    oneOf(
      random,
      String.raw`'it\'s; # -- /*'`,
      String.raw`"say \"a;\" ''"`,
      String.raw`'''\\'`,
      "'two\n-- transaction lines'",
      "(SELECT 1 AS `a;'b`)",
      '5--2',
      "5 -- it's; 2\n",
      "5 #it's; 2\n",
      "5 /* it's; /* */ + 1",
      '5 /*!50000 + 1 */ /*M!100000 + 2 */ /*!999999 + 4 */',
      '(@n := coalesce(@n, 0) + 1)',
      "'ü€?'",
      'coalesce(\\N, 1)',
    );
  const insert = record(`concat(${repeat(random, 3, piece).join(', ')})`);
  const delimiter = random.pick(['//', '$$', ';;']);
  return oneOf(
    random,
    `${insert};`,
    `${insert}; # isn't a statement;`,
    `${insert}\\g`,
    `--no space\n/*!40101 ${record("'versioned'")} */;`,
    `${insert};\nSET @count = ROW_COUNT();\n${record('@count')};`,
    `DELIMITER ${delimiter}\nBEGIN NOT ATOMIC ${insert}; ${insert}; END${delimiter}\ndelimiter ;`,
  );
}

export function generateMysqlScript(random: Random): string {
  const body = (): string => repeat(random, 3, () => generateMysqlStatement(random)).join('\n');
  const block = (): string => {
    const level = `TRANSACTION ISOLATION LEVEL ${random.pick(LEVELS)};`;
    const setting = oneOf(random, '', `SET ${level}`, `SET SESSION ${level}`);
    const begin = oneOf(
      random,
      'BEGIN;',
      'BEGIN WORK;',
      'START TRANSACTION WITH CONSISTENT SNAPSHOT, READ WRITE;',
    );
    const middle = oneOf(random, '', 'COMMIT AND CHAIN;', 'ROLLBACK AND CHAIN;', 'BEGIN;');
    const end = oneOf(random, 'COMMIT;', 'ROLLBACK;', 'commit work;');
    const after = oneOf(
      random,
      body,
      () => `SET autocommit = 0;\n${body()}\n${end}\nSET autocommit = 1;`,
      () => `LOCK TABLES effects WRITE;\n${body()}\nROLLBACK;\nUNLOCK TABLES;`,
    );
    return [setting, begin, body(), middle, body(), end, after].join('\n');
  };
  return [`${record("'start'")};`, ...repeat(random, 2, block)].join('\n');
}
