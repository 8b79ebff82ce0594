/** The relay reaches a real PostgreSQL in the ways in which applications are usually configured. */
import { chownSync, copyFileSync, mkdtempSync, statSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { userInfo } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { start } from '../src/cli/start.case.ts';
import { usePrivateStateDirectory } from '../src/cluster/lab.case.ts';
import { PROGRAMS, useServer } from '../src/extensions/sql/servers.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import { generateCertificates } from '../targets/url/certificates.case.ts';

const root = testDirectory();
const state = usePrivateStateDirectory();
afterAll(() => state.remove());

const PASSWORD = 'correct-horse-battery';
const RACE = /B api\d → \S+ INSERT INTO seats/;
/** It connects at its first request, and exits if that fails. Unlike `pg`, psql prefers TLS. */
const APPLICATION = `
  const { Pool } = require(${JSON.stringify(createRequire(import.meta.url).resolve('pg'))});
  const { PORT, SEATS_URL, PSQL, SQLITE } = process.env;
  const execFile = require('node:util').promisify(require('node:child_process').execFile);
  const pool = new Pool({ connectionString: SEATS_URL });
  const query = async (sql) => PSQL ? (await execFile(PSQL, ['-XAtwc', sql, SEATS_URL])).stdout : (await pool.query(sql)).rowCount;
  if (SQLITE) (globalThis.db = new (require('node:sqlite').DatabaseSync)(SQLITE)).exec('CREATE TABLE t (k)');
  require('node:http').createServer(async ({ url }, response) => {
    if (url === '/peer') return response.end(process.env.PEER);
    if (await query("SELECT k FROM seats WHERE k = '" + url + "'")) return response.writeHead(409).end();
    await query("INSERT INTO seats VALUES ('" + url + "')");
    response.end();
  }).listen(PORT);`;
const BOOK = `nemesis: ['steps'],
  actions: { book: ({ http, key }) => http.post('/' + key) },
  always: { once: ({ ok }) => ok.length <= 1 }`;
const PASS = `timeLimit: 2, concurrency: 4, keys: 1,
  actions: { book: ({ http, key, id }) => http.post('/' + key + '/' + id).then(() => http.get('/peer')) },
  always: { same: ({ ok }) => new Set(ok.map(({ result }) => result)).size <= 1 }`;

async function run(
  members: string,
  env: object,
  files: Record<string, string> = {},
  { command = 'node app.cjs', inherited = {} } = {},
) {
  const directory = mkdtempSync(join(root, 'app-'));
  const api = { command, instances: 2, env };
  const source = `import { defineTest } from '${resolve('dist/src/api.js')}';
    export default defineTest({ processes: ${JSON.stringify({ api })}, faults: [], timeout: '60s', ${members} });`;
  const all = { 'app.cjs': APPLICATION, 'app.hermes.ts': source, ...files };
  for (const [name, text] of Object.entries(all))
    writeFileSync(join(directory, name), text, { mode: 0o600 });
  const args = [
    'fuzz',
    join(directory, 'app.hermes.ts'),
    '--verbose',
    '--seed',
    '1',
    '--store',
    join(directory, 'runs'),
  ];
  const { code, stdout, stderr } = await start(args, inherited).ended;
  const output = (stderr + stdout).replaceAll(/\s+/g, ' ');
  expect(output).not.toContain(PASSWORD);
  return { code, output };
}

describe.runIf(PROGRAMS.postgres && process.platform === 'linux')('the relay', () => {
  const server = useServer('postgres');
  const { username } = userInfo();
  const getPort = (): string => new URL(server.url('admin')).port;
  const locate = (login: string): string => `postgres://${login}@127.0.0.1:${getPort()}/shop`;

  beforeAll(async () => {
    const { cert, key } = generateCertificates(root);
    const { uid, gid } = statSync(server.dir);
    const data = join(server.dir, 'data');
    for (const [name, from] of Object.entries({ 'server.crt': cert, 'server.key': key })) {
      copyFileSync(from, join(data, name));
      chownSync(join(data, name), uid, gid);
    }
    const rules =
      'local all all peer\nhostssl all admin all trust\nhost all seller all scram-sha-256\n';
    writeFileSync(join(data, 'pg_hba.conf'), rules);
    await server.query(`CREATE USER seller SUPERUSER PASSWORD '${PASSWORD}'; CREATE USER "${username}" SUPERUSER;
      CREATE TABLE seats (k text); ALTER SYSTEM SET ssl = on; SELECT pg_reload_conf();`);
  });

  const PSQL = join(dirname(PROGRAMS.postgres ?? ''), 'psql');

  test('declines optional TLS, and keeps the password file working', async () => {
    const env = { PSQL, SEATS_URL: locate('seller'), PGPASSFILE: 'passwords' };
    const { output } = await run(BOOK, env, {
      passwords: `127.0.0.1:${getPort()}:*:*:${PASSWORD}`,
    });
    expect(output).toMatch(RACE);
    expect(output).not.toContain('starting again');
  });

  test.each([
    ['server', 'admin'],
    ['client', `seller:${PASSWORD}`],
  ])('starts again without a crash if TLS is required by the %s', async (_, login) => {
    const client = login === 'admin' ? { PSQL } : { PGSSLMODE: 'no-verify' };
    const { code, output } = await run(PASS, { ...client, SEATS_URL: locate(login) });
    expect(code, output).toBe(0);
    expect(output).toContain('starting again, because api could not log in');
    expect(output).toContain('that use TLS');
  });

  test('never exports a value from .env, and names the variable to set', async () => {
    // The development database does not exist, so no call would succeed with its URL.
    const files = {
      '.env': `SEATS_URL=${locate(`seller:${PASSWORD}`)}_dev`,
      'package.json': '{ "scripts": { "dev": "node --env-file=.env app.cjs" } }',
    };
    const env = { PGUSER: 'seller', PGPASSWORD: PASSWORD, PGDATABASE: 'shop' };
    const command = `PGHOST=127.0.0.1 PGPORT=${getPort()} node app.cjs`;
    const { code, output } = await run(PASS, env, files, { command });
    expect(code, output).toBe(0);
    expect(output).not.toMatch(/starting again|shop_dev/);
    expect(/ weak .*/.exec(output)?.[0]).toContain(
      `env: { SEATS_URL: 'postgres://USER@localhost:${getPort()}/TEST_DATABASE' }`,
    );
  });

  test('follows an inherited variable', async () => {
    const inherited = { SEATS_URL: locate(`seller:${PASSWORD}`) };
    const { output } = await run(BOOK, {}, {}, { inherited });
    expect(output).toMatch(RACE);
    expect(output).toContain('SEATS_URL from your environment was rewritten');
  });

  test('does not repeat a setup without a teardown to follow a variable', async () => {
    const members = `setup: ({ http }) => http.post('/only-once'), ${PASS}`;
    const inherited = { SEATS_URL: locate(`seller:${PASSWORD}`) };
    const { code, output } = await run(members, {}, {}, { inherited });
    expect(code, output).toBe(0);
    expect(output).toContain('"setup" would have to run again');
  });

  test('relays a socket directory with peer authentication', async () => {
    const env = { PGHOST: server.dir, PGPORT: getPort(), PGUSER: username, PGDATABASE: 'shop' };
    expect((await run(BOOK, env)).output).toMatch(RACE);
  });

  test('gives all instances the same addresses of shards, and names what bypasses it', async () => {
    const inherited = { SEATS_URL: locate(`seller:${PASSWORD}`) };
    const files = { '.env.test': `SEATS_URL=${inherited.SEATS_URL}_test` };
    const shards = `postgres://localhost:${getPort()},postgres://remote`;
    const env = { PEER: shards, SQLITE: '$DATA_DIR/jobs' };
    const { code, output } = await run(PASS, env, files, { inherited });
    expect(code, output).toBe(0);
    expect(output).toContain(
      `not covered: api connects to 127.0.0.1:${getPort()} without the relay`,
    );
    expect(output).toMatch(
      /weak .*SEATS_URL was not rewritten, because .env.test has a conflicting value/,
    );
    expect(output).toContain('not covered: api uses the SQLite database jobs');
  });

  test('lets PostgreSQL use DATA_DIR, also under root', async () => {
    const asNobody = 'chown nobody $DATA_DIR && set -- setpriv --reuid nobody';
    const bin = dirname(PSQL);
    const command = `[ $(id -u) = 0 ] && ${asNobody}; "$@" ${bin}/initdb -N -U app $DATA_DIR && exec "$@" ${bin}/postgres -D $DATA_DIR -p $PORT -k $DATA_DIR`;
    const api = {
      command: `until ${PSQL} -c 'CREATE TABLE IF NOT EXISTS seats (k text)'; do sleep 1; done; node app.cjs`,
      instances: 2,
      env: { PGHOST: '$DATA_DIR/../db', PGPORT: '$DB_PORT', PGUSER: 'app', PGDATABASE: 'postgres' },
    };
    const processes = JSON.stringify({ db: { command }, api });
    expect(
      (await run(`...{ processes: ${processes} }, address: 'http://api*', ${BOOK}`, {})).output,
    ).toMatch(RACE);
  });
});
