import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from '../../../history/directory.case.ts';
import { inspectProject, readDotenv } from '../../test-file/processes/env-files.ts';
import type { Variables } from './addresses.ts';
import { findObjection, leadsTo, listCandidates } from './follow.ts';

const root = testDirectory();
const SHOP = 'DATABASE_URL=postgres://localhost/shop';

function decide(files: Variables, inherited: Variables = {}, env: Variables = {}): string[] {
  const directory = mkdtempSync(join(root, 'project-'));
  mkdirSync(join(directory, 'src/config'), { recursive: true });
  const all = { '.env': SHOP, 'src/app.js': "import 'dotenv/config';", ...files };
  for (const [name, text] of Object.entries(all)) writeFileSync(join(directory, name), text);
  const sources = {
    command: 'npm start',
    env,
    inherited,
    dotenv: readDotenv('npm start', directory),
  };
  const project = inspectProject('npm start', directory);
  return listCandidates(sources).map(
    (each) => findObjection(each, sources, project) ?? each.variable,
  );
}

test.each<[Variables, string]>([
  [{}, 'DATABASE_URL'],
  [{ '.env': 'DB_HOST=127.0.0.1\nDB_PORT=3306' }, 'DB_PORT'],
  [{ '.env.example': `${SHOP}_x`, '.env.local': `${SHOP}\nDEBUG=1` }, 'DATABASE_URL'],
  [{ '.env.test': `${SHOP}_test` }, '.env.test has a conflicting value'],
  [{ '.env.test': 'DB_NAME=test' }, '.env.test has a conflicting value'],
  [{ '.env.test': 'STORE=postgres://127.0.0.1/test' }, '.env.test has a conflicting value'],
  [
    { 'package.json': '"node --env-file=src/config/ci.env"', 'src/config/ci.env': `${SHOP}_ci` },
    'ci.env has',
  ],
  [{ '.env': `${SHOP}\n${SHOP}_2` }, '.env has a conflicting value'],
  [{ '.env': `${SHOP}#2` }, '.env has a conflicting value'],
  [{ '.env': `${SHOP}_$STAGE` }, 'expanded'],
  [{ '.env': 'SHARDS=localhost:1,localhost:2' }, 'several addresses'],
  [
    { 'src/app.js': '// No .env is read.\nconnect(process.env.DATABASE_URL ?? OTHER);' },
    'nothing shows',
  ],
  [{ 'src/app.js': '', 'src/config/base.py': 'env_file=".env"' }, 'DATABASE_URL'],
  [{ 'src/app.js': '', 'package.json': '"@prisma/client": "^6.1.0"' }, 'DATABASE_URL'],
  [{ 'src/app.js': 'require("dotenv"); "postgres://me@localhost/shop"' }, 'DATABASE_URL'],
  [{ 'src/config/.env': `${SHOP}_api` }, 'src/config/.env has'],
  [{ 'src/config/db.js': "url ?? 'postgres://127.0.0.1/test'" }, 'db.js has another URL'],
  [
    {
      'src/app.js': '',
      'package.json': '"db:push": "dotenv prisma", "@prisma/client": "^7.0.0", "dotenv": "17"',
      'prisma.config.ts': "import 'dotenv/config';",
    },
    'nothing shows',
  ],
])('decides on the project %j', (files, expected) => {
  expect(decide(files)[0]).toContain(expected);
});

test('in production mode, follows only a port in .env', () => {
  const env = { RAILS_ENV: 'production' };
  expect(decide({}, {}, env)[0]).toContain('production mode');
  expect(decide({ '.env': 'DB_HOST=localhost\nDB_PORT=1' }, {}, env)).toEqual(['DB_PORT']);
});

test('the environment overrides .env, and the test overrides both', () => {
  const local = { DATABASE_URL: 'postgres://localhost/other' };
  expect(decide({ 'src/app.js': '' }, local)).toEqual(['DATABASE_URL']);
  expect(decide({}, { DATABASE_URL: 'postgres://db.example.com/shop' })).toEqual([]);
  expect(decide({}, local, local)).toEqual([]);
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
