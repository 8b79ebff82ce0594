/** Each application has a bug that leaves only a faint sign, and is correct if `FIXED` is set. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { start } from '../src/cli/start.case.ts';
import { usePrivateStateDirectory } from '../src/cluster/lab.case.ts';
import { PROGRAMS, useServer } from '../src/extensions/sql/servers.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const root = testDirectory();
const state = usePrivateStateDirectory();
afterAll(() => state.remove());

const load = (name: string): string =>
  `require(${JSON.stringify(createRequire(import.meta.url).resolve(name))})`;

const SERVER = `require('node:http').createServer(({ url }, response) => {
  const [, route, key] = url.split('/');
  routes[route](key).then((result) => response.end(JSON.stringify(result ?? null)), () => response.writeHead(500).end());
}).listen(process.env.PORT, 'localhost');`;

/** Expects the bug's exit code and text, and a plain pass of the fix. */
async function check(application: string, members: string, code: number, text: RegExp) {
  const directory = mkdtempSync(join(root, 'project-'));
  const file = join(directory, 'app.hermes.ts');
  writeFileSync(join(directory, 'app.cjs'), application + SERVER);
  writeFileSync(
    file,
    `export default { ${members},
      actions: { add: ({ http, key }) => http.post('/add/' + key) },
      observe: ({ http, key }) => http.get('/get/' + key),
    };`,
  );
  const args = ['fuzz', file, '--nemesis', 'steps', '--seed', '1', '--store', directory];
  const buggy = await start(args).ended;
  expect(buggy.stdout).toMatch(text);
  expect(buggy.code).toBe(code);
  const fixed = await start(args, { FIXED: '1' }).ended;
  expect(fixed.stdout).not.toMatch(/^ {2}weak /m);
  expect(fixed.code, fixed.stdout).toBe(0);
}

describe('a counter with a lifetime', { timeout: 600_000 }, () => {
  const application = `
    const redis = new (${load('ioredis')}.Redis)(process.env.REDIS_URL).on('error', () => {});
    const routes = {
      async add(key) {
        if (process.env.FIXED) return void await redis.multi().incr(key).expire(key, 3600).exec();
        await redis.incr(key);
        await redis.expire(key, 3600);
      },
      get: async (key) => ({ used: Number(await redis.get(key)), ttl: await redis.pttl(key) }),
    };`;
  const members = `settle: '1s', faults: ['kill'], processes: {
    redis: { command: 'redis-server --bind 127.0.0.1 --port $PORT --save ""' },
    api: { command: 'exec node app.cjs', env: { REDIS_URL: 'redis://localhost:$REDIS_PORT' } },
  }`;

  test('differs from its serial runs if a crash has lost the lifetime', () =>
    check(
      application,
      members,
      2,
      /state\.ttl is -1\. If the call runs undisturbed, it is about 35\d{5}/,
    ));

  test('violates an assertion, although the other keys keep counting down', () => {
    const expires = `eventually: { expires: ({ state }) => state.used === 0 || state.ttl > 0 }`;
    return check(application, `${members}, ${expires}`, 1, /invalid .*"expires"/);
  });
});

describe.runIf(PROGRAMS.postgres)(
  'a connection that breaks while it is idle in a transaction',
  { timeout: 600_000 },
  () => {
    const server = useServer('postgres');
    /** A slot of the pool is freed when its connection breaks, and the next user reconnects it. The old one then rolls back. */
    const application = `
    const { Client } = ${load('pg')};
    const { setTimeout: sleep } = require('node:timers/promises');
    const free = Array.from({ length: 5 }, () => ({}));
    async function use(work) {
      while (free.length === 0) await sleep(5);
      const slot = free.pop();
      let isOwned = true;
      slot.onBreak = () => {
        slot.client = undefined;
        if (isOwned && !process.env.FIXED) free.unshift(slot);
        isOwned &&= Boolean(process.env.FIXED);
      };
      try {
        if (!slot.client) {
          const client = new Client(process.env.DATABASE_URL).on('error', () => slot.client === client && slot.onBreak());
          await client.connect();
          slot.client = client;
        }
        const { client } = slot;
        return await work((...args) => client.query(...args)).catch(async (error) => {
          await slot.client?.query('ROLLBACK');
          throw error;
        });
      } finally {
        if (isOwned) free.push(slot);
      }
    }
    const routes = {
      add: (key) => use(async (query) => {
        await query('BEGIN');
        await query('INSERT INTO entries VALUES ($1, -10)', [key]);
        await sleep(400);
        await query('INSERT INTO entries VALUES ($1, 10)', [key]);
        await query('COMMIT');
      }),
      get: (key) => use(async (query) => (await query('SELECT amount FROM entries WHERE k = $1', [key])).rows),
    };`;

    test.each([
      [
        'an assertion',
        'always: { balanced: ({ state }) => state.reduce((sum, { amount }) => sum + amount, 0) === 0 }',
        1,
      ],
      ['the comparison', 'atomic: true', 1],
    ])('damages another call, which %s shows', async (_, member, code) => {
      await server.query('CREATE TABLE IF NOT EXISTS entries (k text, amount int)');
      const api = { command: 'exec node app.cjs', env: { DATABASE_URL: server.url('admin') } };
      const members = `settle: '100ms', faults: ['disconnect'], processes: ${JSON.stringify({ api })}, ${member}`;
      await check(application, members, code, /a call on another key is open[^]*ROLLBACK/);
    });
  },
);
