import { parseEnv } from 'node:util';
import { expect, test } from 'vitest';
import type { Variables } from './addresses.ts';
import { describeConnection } from './bypass.ts';
import { type Candidate, leadsTo, listCandidates } from './follow.ts';

const SHOP = { DATABASE_URL: 'postgres://localhost/shop' };
const LINE = `DATABASE_URL=${SHOP.DATABASE_URL}`;

function list(texts: Variables, inherited: Variables = {}, env: Variables = {}): Candidate[] {
  const files = Object.entries(texts).map(([path, text]) => ({
    path,
    variables: parseEnv(text) as Variables,
  }));
  return listCandidates({ env, inherited, files });
}

test.each<[Variables, Variables, string | undefined]>([
  [{}, SHOP, undefined],
  [{ '.env': `${LINE}\nDB_POOL=5`, '.env.example': `${LINE}_x` }, SHOP, undefined],
  [{ '.env': `${LINE}_dev` }, SHOP, '.env has a conflicting value'],
  [{ '../.env.test': `${LINE}_test` }, SHOP, '../.env.test has a conflicting value'],
  [
    { '.env': 'DB_HOST=db.example.com' },
    { DB_HOST: 'localhost', DB_PORT: '1' },
    '.env has a conflicting value',
  ],
  [{}, { SHARDS: 'localhost:1,localhost:2' }, 'it has several addresses'],
  [{ '.env': LINE }, {}, 'hermes never exports a value from .env'],
  [{ '.env': 'DB_HOST=localhost\nDB_PORT=1' }, {}, 'hermes never exports a value from .env'],
])('decides on the files %j and the inherited variables %j', (files, inherited, objection) => {
  expect(list(files, inherited)[0]).toMatchObject({ objection });
});

test('omits a variable that the test sets', () => {
  expect(list({ '.env': LINE }, SHOP, SHOP)).toEqual([]);
});

test.each([
  [
    'DATABASE_URL=postgres://me:secret@127.0.0.1:7000/shop_dev?application_name=x',
    "DATABASE_URL: 'postgres://USER@localhost:7000/TEST_DATABASE'",
  ],
  ['REDIS_URL=redis://localhost:6379', "REDIS_URL: 'redis://localhost:6379/TEST_DATABASE'"],
  ['PGHOST=localhost\nPGPORT=7000', "PGHOST: 'localhost', PGPORT: 'TEST_DATABASE_PORT'"],
  ['DSN=host=localhost port=7000 dbname=shop_dev', "DSN: 'TEST_SERVER_ADDRESS'"],
])('suggests a placeholder instead of %j', (text, expected) => {
  const skipped = list({ '.env': text })[0] as Candidate;
  const endpoint = { ...skipped.endpoint, host: '127.0.0.1' };
  const { remedy } = describeConnection({ service: 'api', endpoint, skipped });
  expect(remedy.split('in env: ')[1]).toBe(`{ ${expected} }`);
});

test.each([
  [{ host: 'localhost', port: 1 }, { host: '::1', port: 1 }, true],
  [{ host: '127.0.0.1', port: 1 }, { host: '::1', port: 1 }, false],
  [{ host: 'localhost', port: 1 }, { host: '192.0.2.1', port: 1 }, false],
  [{ host: 'localhost', port: 1 }, { host: '::1', port: 2 }, false],
  [{ path: '/run/postgresql/' }, { path: '/var/run/postgresql/.s.PGSQL.5432' }, true],
  [{ path: '/tmp' }, { path: '/tmp/mysql.sock' }, false],
])('compares %j with a connection to %j', (named, seen, expected) => {
  expect(leadsTo(named, seen)).toBe(expected);
});
