import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { testDirectory } from '../../../history/directory.case.ts';
import { listExempt, omitAmbiguous, replaceEndpoints, type Variables } from './addresses.ts';
import { describeConnection } from './bypass.ts';
import { predictSockets } from './listeners.ts';
import { extendPasswords, PasswordFiles } from './password-file.ts';

const HOME = testDirectory();

function rewrite(env: Variables, ownPorts: readonly number[] = []): Variables {
  return replaceEndpoints(env, ownPorts, ({ endpoint }) =>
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

test.each(['files', 'origin', 'frontend', 'public-api', 'callback', 'token'])(
  'replaces the variable that the advice proposes for a process named %s',
  (peer) => {
    const endpoint = { host: '127.0.0.1', port: 3000 };
    const { remedy } = describeConnection({ service: 'api', endpoint, peer });
    const [, variable = '', port = ''] = /(\w+): 'localhost:\$(\w+)'/.exec(remedy) ?? [];
    expect(rewrite({ [variable]: 'localhost:3000', [port]: '3000' }, [3000])).toMatchObject({
      [variable]: 'localhost:1',
    });
  },
);

test.each(['LISTEN', 'PUBLIC', 'ADVERTISED'])('keeps %s_ADDRESS if it names no process', (name) => {
  const env = { [`${name}_ADDRESS`]: 'localhost:9090', [`${name}_PORT`]: '9090' };
  expect(rewrite(env, [3000])).toEqual({});
});

test('the advice names a variable that is kept because of its name', () => {
  const env = { ORIGIN_URL: 'http://localhost:3000', FILES_URL: 'http://localhost:3001' };
  const exempt = listExempt({ ...env, ORIGIN_PORT: '3000' }).map(({ variable }) => variable);
  const endpoint = { host: '127.0.0.1', port: 3000 };
  expect(exempt).toEqual(['ORIGIN_URL']);
  expect(describeConnection({ service: 'api', endpoint, exempt: exempt[0] }).remedy).toMatch(
    /^ORIGIN_URL was not rewritten, because its name/,
  );
});

test('the advice proposes no socket once the sockets are no longer relayed', () => {
  const endpoint = { path: '/run/postgresql/.s.PGSQL.5432' };
  const { remedy } = describeConnection({ service: 'api', endpoint, keepsSockets: true });
  expect(remedy).toContain('name a port');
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

test('omits a URL whose port may come from PGPORT', () => {
  const explicit = { A: 'postgres://a:b@localhost:1/shop', B: 'postgres://localhost/shop?port=1' };
  const env = { ...explicit, C: 'postgresql://a:b@localhost/shop' };
  expect(omitAmbiguous(env, { PGPORT: '5433' })).toEqual(explicit);
  expect(omitAmbiguous(env, {})).toEqual(env);
});

test.runIf(process.platform === 'linux')('leaves no copy of the passwords in a directory', () => {
  writeFileSync(join(HOME, '.pgpass'), 'localhost:1:*:a:x\nremote:2:*:a:y', { mode: 0o600 });
  const files = new PasswordFiles();
  onTestFinished(() => files.close());
  const copy = (port: number): Variables =>
    files.copy({ HOME }, HOME, [[{ host: 'localhost', port }, '3']], join(HOME, 'copy'));
  expect(copy(2)).toEqual({});
  expect(readFileSync(copy(1)['PGPASSFILE'] ?? '', 'utf8')).toContain('localhost:3:*:a:x');
  expect(readdirSync(HOME)).toEqual(['.pgpass']);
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
