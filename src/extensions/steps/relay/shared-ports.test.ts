import { expect, test } from 'vitest';
import { listMentions, type Variables } from './addresses.ts';
import { isOnlyDatabase } from './shared-ports.ts';

test.each<[Variables, boolean]>([
  [{ CACHE: 'redis://127.0.0.1:1', REDIS_PORT: '1', API_PORT: '2' }, true],
  [{ CACHE: 'redis://localhost:1', STORE: 'postgres://localhost:2/shop' }, true],
  [{ DB_HOST: 'localhost', DB_PORT: '1', REDIS_PORT: '2' }, true],
  [{ A: 'redis://localhost:1', B: 'rediss://localhost:2' }, false],
  [{ REDIS1_PORT: '1', REDIS2_PORT: '2' }, false],
  [{ REDIS_PORT: '1', SHARDS: 'localhost:1 localhost:2' }, false],
  [{ REDIS_SERVERS: 'localhost:1,remote:1' }, false],
  [{ CACHE_PORT: '1' }, false],
  [{ DB_PORT: '1', DB_URL: 'http://localhost:1' }, false],
])('with %j, an instance may have its own port for the first server: %s', (env, expected) => {
  const endpoint = { host: 'localhost', port: 1 };
  expect(isOnlyDatabase(endpoint, listMentions(env, [1, 2]), env)).toBe(expected);
});

test('a Unix socket in another variable is no second server', () => {
  const env = { REDIS_URL: 'redis://localhost:1', REDIS_SOCKET: '/tmp/redis.sock' };
  const mentions = listMentions(env, [1]);
  expect(mentions).toHaveLength(2);
  expect(isOnlyDatabase({ host: 'localhost', port: 1 }, mentions, env)).toBe(true);
});
