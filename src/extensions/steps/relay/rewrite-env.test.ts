import { expect, test } from 'vitest';
import { rewriteEnv } from './rewrite-env.ts';

const RELAYED = new Map([
  [5432, 1111],
  [6379, 2222],
]);

function rewrite(env: Record<string, string>, ownPorts: number[] = []): Record<string, string> {
  return rewriteEnv(env, ownPorts, (port) => RELAYED.get(port));
}

/** The port 1111 stands where the value has 5432, and 2222 where it has 6379. */
test.each([
  'localhost:1111',
  'LOCALHOST:1111',
  '[::1]:1111',
  '127.0.0.1:1111,db.example.com:5432,localhost:2222,localhost:9',
  'postgres://app:pw@localhost:1111/shop?sslmode=disable',
  'postgres://app:p@ss@127.0.0.1:1111',
  'postgres://app:localhost:5432@localhost:1111/shop',
  'postgresql+asyncpg://app@[::1]:1111/shop',
  'postgres://localhost/shop?port=1111',
  'postgres:///shop?host=localhost&port=1111',
  'jdbc:postgresql://localhost:1111/shop?user=a@b',
  'jdbc:sqlserver://localhost:1111;password=localhost:5432',
  'mongodb://localhost:1111,db.example.com:5432,localhost:2222/?replicaSet=a',
  'redis://:pw@localhost:2222/0',
  'redis://localhost:2222/0,redis://example.com:6379/0;redis://localhost:1111',
  'a=http://localhost:1111,b=http://localhost:2222',
  'app:pw@tcp(localhost:1111)/shop',
  'host=localhost port=1111 dbname=shop',
  "port = '1111' password='host=x port=5432' host = '127.0.0.1'",
  'Host=localhost;Port=1111;Password=localhost:5432',
  'Server=tcp:localhost,1111;Database=shop',
  'pgsql:host=localhost;port=1111',
  'localhost:2222,password=a@b,ssl=false',
  '--db=localhost:1111 --cache redis://localhost:2222',
  '{"db":"postgres://localhost:1111/a","cache":"localhost:2222","password":"localhost:5432"}',
])('rewrites a value to %s', (rewritten) => {
  const value = rewritten.replaceAll('1111', '5432').replaceAll('2222', '6379');
  expect(rewrite({ DB: value })).toEqual({ DB: rewritten });
});

test.each([
  ['postgres://app@localhost/shop', 'postgres://app@localhost:1111/shop'],
  ['redis://127.0.0.1', 'redis://127.0.0.1:2222'],
  ['jdbc:postgresql://[::1]?ssl=false', 'jdbc:postgresql://[::1]:1111?ssl=false'],
  ['mysql://localhost/shop', 'mysql://localhost/shop'],
])('adds the port to %s if the default port is relayed', (value, rewritten) => {
  expect(rewrite({ DB: value })).toEqual({ DB: rewritten });
});

test.each([
  'db.example.com:5432',
  'localhost.example.com:5432',
  'my-localhost:5432',
  'db.localhost:5432',
  '127.0.0.10:5432',
  '10.127.0.0.1:5432',
  '[2001:db8::1]:5432',
  'localhost:54321',
  'postgres://localhost.example.com/shop',
  'postgres://127.0.0.1.example.com:5432/shop',
  'postgres://localhost@db.example.com/shop',
  'postgres://localhost:5432@db.example.com/shop',
  'postgres://app:localhost:5432!x@db.example.com/shop',
  'postgres://app:a@localhost:5432@db.example.com/shop',
  'postgres://app:a/localhost:5432/b@db.example.com/shop',
  'postgres://db.example.com/shop?password=localhost:5432',
  'postgres://db.example.com?user=a@localhost',
  'postgres://db.example.com/shop?port=5432',
  'postgres://localhost:5432/shop?host=db.example.com',
  'postgres:///shop?port=5432',
  'https://example.com/login?next=http://localhost:5432/',
  'app:localhost:5432!@tcp(db.example.com:5432)/shop',
  'host=localhost.example.com port=5432',
  'host=localhost hostaddr=192.0.2.1 port=5432',
  'host=localhost,db.example.com port=5432',
  'host=db.example.com port=5432 password=localhost:5432',
  "password='a host=localhost b' port=5432",
  'Server=db.example.com;Port=5432;Password=localhost:5432',
])('keeps %s, and offers none of its ports for relaying', (DB) => {
  expect(rewrite({ DB })).toEqual({ DB });
  const offered: number[] = [];
  rewriteEnv({ DB }, [], (port) => void offered.push(port));
  expect(offered).not.toContain(5432);
});

test('takes linear time for a long value', () => {
  const env = { CERTIFICATE: 'A'.repeat(300_000) };
  expect(rewrite(env)).toEqual(env);
});

test('keeps a secret, but not the address of a store for secrets', () => {
  const address = 'localhost:5432';
  expect(rewrite({ DB_PASSWORD: address, SECRETS_URL: address })).toEqual({
    DB_PASSWORD: address,
    SECRETS_URL: 'localhost:1111',
  });
});

test.each([
  [{ DB_HOST: 'localhost', DB_PORT: '5432' }, [], true],
  [{ PGHOST: '::1', PGPORT: '5432' }, [], true],
  [{ db_server: '127.0.0.1', db_port: '5432' }, [], true],
  [{ DB_PORT: '5432' }, [5432], true],
  [{ DB_PORT: '5432' }, [], false],
  [{ PORT: '5432' }, [5432], false],
  [{ DB_HOST: 'localhost.example.com', DB_PORT: '5432' }, [5432], false],
  [{ DB_HOSTNAME: 'db.example.com', DB_PORT: '5432' }, [5432], false],
  [{ PGHOST: 'localhost', PGHOSTADDR: '192.0.2.1', PGPORT: '5432' }, [5432], false],
  [{ PGHOST: '/run/postgresql', PGPORT: '5432' }, [5432], false],
])('decides on the port in %j with the own ports %j', (env, ownPorts, isRewritten) => {
  expect(Object.values(rewrite(env, ownPorts)).at(-1)).toBe(isRewritten ? '1111' : '5432');
});

test.each([
  [{ A: '[::1]:1,127.0.0.1:1,LOCALHOST:1' }, ['::1', '127.0.0.1', 'localhost']],
  [{ A: 'redis://[::1]', B: 'postgres://127.0.0.1/shop?port=1' }, ['::1', '127.0.0.1']],
  [{ A: 'host=localhost hostaddr=::1 port=1' }, ['::1']],
  [{ A: 'Server=tcp:127.0.0.1,1' }, ['127.0.0.1']],
  [{ DB_HOST: '::1', DB_PORT: '1' }, ['::1']],
  [{ DB_HOST: '::1', DB_ADDR: '127.0.0.1', DB_PORT: '1' }, []],
])('finds the hosts of the ports in %j', (env, expected) => {
  const hosts: string[] = [];
  rewriteEnv(env, [], (_, host) => void hosts.push(host));
  expect(hosts).toEqual(expected);
});
