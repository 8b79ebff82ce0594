import { expect, test } from 'vitest';
import { findSoleDatabase, listMentions, replaceEndpoints, type Variables } from './addresses.ts';
import { predictSockets } from './listeners.ts';
import { extendPasswords } from './password-file.ts';

function rewrite(env: Variables): Variables {
  return replaceEndpoints(env, [], ({ endpoint }) =>
    'path' in endpoint ? endpoint.path.replace('/run', '/relay') : '1',
  );
}

test.each([
  ['DB_SOCKET', '/run/mysqld/socket'],
  ['DB_HOST', 'localhost:/run/mysqld.sock'],
  ['PGHOST', '/run/postgresql'],
  ['DB', 'mysql:unix_socket=/run/mysqld.sock;dbname=shop'],
  ['DB', 'app:pw@unix(/run/mysqld.sock)/shop'],
  ['DB', 'redis+unix://:pw@/run/redis.sock?db=1'],
  ['DB', 'unix:///run/redis'],
  ['DB', 'postgres:///run?host=/run/postgresql&port=5433'],
  ['DB', 'postgres://app@%2Frun%2Fpostgresql/shop'],
  ['DB', "dbname=shop host='/run/postgresql'"],
])('replaces the socket in %s=%s', (name, value) => {
  expect(rewrite({ [name]: value })).toEqual({ [name]: value.replace(/run(?!\?)/, 'relay') });
});

test.each([
  ['TMPDIR', '/run/postgresql'],
  ['DB_PASSWORD', '/run/a.sock'],
  ['BIND', 'unix:/run/app.sock'],
  ['DOCKER_HOST', 'unix:///run/docker.sock'],
  ['DOCS', 'https://example.com/run/a.sock'],
  ['APP_URL', 'http://localhost:3000'],
  ['OIDC_ISSUER_URL', 'http://localhost:3000'],
])('keeps %s=%s', (name, value) => {
  expect(rewrite({ [name]: value })).toEqual({});
});

test('replaces the base URL of another service', () => {
  expect(rewrite({ BANK_BASE_URL: 'http://localhost:3000' })).toEqual({
    BANK_BASE_URL: 'http://localhost:1',
  });
});

test.each([
  ['/tmp/db.sock', 'mariadbd --socket=/tmp/db.sock', ['/tmp/db.sock']],
  ['/data/db/db.sock', 'sh db.sh', ['/data/db/db.sock']],
  ['/tmp', 'postgres -k /tmp', ['/tmp/.s.PGSQL.7101']],
  ['/tmp/own.sock', 'postgres -k /tmp', []],
])('predicts the sockets at %s of an earlier "%s"', (path, command, expected) => {
  const db = { name: 'db', service: 'db', port: 7101, command, env: { DATA_DIR: '/data/db' } };
  const api = { name: 'api', service: 'api', port: 7102, command: '', env: {} };
  expect(predictSockets(path, api, [db])).toEqual(expected.map((each) => [each, 'db']));
});

test.each<[Variables, number | undefined]>([
  [{ A: 'postgres://localhost:1', DB_PORT: '1', B: 'redis://localhost:2' }, 1],
  [{ A: 'mysql://localhost:1', B: 'mysql://localhost:2' }, undefined],
  [{ DB_PORT: '1', DB1_PORT: '1', DB2_PORT: '2' }, undefined],
])('finds the only SQL database in %j', (env, port) => {
  expect(findSoleDatabase(listMentions(env, [1, 2]), env)).toBe(port);
});

test('repeats the passwords of relayed endpoints before any later line can match', () => {
  const lines = [
    'localhost:5432:*:a:$&',
    String.raw`\:\:1:5432:*:b:y`,
    'localhost:54321:*:c:z',
    '*:*:*:*:w',
  ];
  const byPort = extendPasswords(lines.join('\n'), [[{ host: 'localhost', port: 5432 }, '1']]);
  expect(byPort.split('\n')).toEqual(
    lines.toSpliced(2, 0, String.raw`\:\:1:1:*:b:y`).toSpliced(1, 0, 'localhost:1:*:a:$&'),
  );
  expect(extendPasswords('localhost:*:*:a:x', [[{ path: '/run/postgresql' }, '/relay']])).toBe(
    'localhost:*:*:a:x\n/relay:*:*:a:x',
  );
});
