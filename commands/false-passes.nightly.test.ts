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
  routes[route](key).then((result) => response.end(JSON.stringify(result ?? null)), (error) => response.writeHead(error.status ?? 500).end());
}).listen(process.env.PORT, 'localhost');`;

/** Returns the arguments that run the test of an application. */
function save(application: string, members: string, flags: readonly string[]): string[] {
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
  return ['fuzz', file, ...flags, '-v', '--seed', '1', '--store', directory];
}

/** Expects the bug's exit code and text, and a plain pass of the fix. */
async function check(
  application: string,
  members: string,
  code: number,
  text: RegExp,
  flags = ['--nemesis', 'steps'],
) {
  const args = save(application, members, flags);
  const buggy = await start(args).ended;
  expect(buggy.stdout.replaceAll(/\s+/g, ' ')).toMatch(text);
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

const REDIS = `const redis = new (${load('ioredis')}.Redis)(process.env.REDIS_URL).on('error', () => {});`;
const WITH_REDIS = `settle: '1s', processes: {
  redis: { command: 'redis-server --bind 127.0.0.1 --port $PORT --save ""' },
  api: { command: 'exec node app.cjs', env: { REDIS_URL: 'redis://localhost:$REDIS_PORT' } },
}`;

describe('a stock of five items', { timeout: 600_000 }, () => {
  const application = `${REDIS}
    const take = "if tonumber(redis.call('GET', KEYS[1]) or 0) < 5 then return redis.call('INCR', KEYS[1]) end";
    const routes = {
      async add(key) {
        const sold = process.env.FIXED
          ? await redis.eval(take, 1, key)
          : (await redis.get(key)) < 5 && (await redis.incr(key));
        if (!sold) throw { status: 409 };
      },
      get: async (key) => Number(await redis.get(key)),
    };`;

  test.each([
    ['an assertion', 'always: { stocked: ({ state }) => state <= 5 }', 1],
    ['the comparison', 'name: "stock"', 2],
  ])('is oversold in a race for the last one, which %s shows', (_, member, code) =>
    check(
      application,
      `${WITH_REDIS}, faults: ['kill'], ${member}`,
      code,
      /! E is held[^]*F is ok/,
    ),
  );
});

test('a download ends early, from a process with any name', { timeout: 600_000 }, () => {
  const application = `
    const lengths = new Map();
    const download = (key) => new Promise((resolve, reject) => {
      require('node:http').get('http://' + process.env.ORIGIN_ADDRESS + '/text/' + key, (response) => {
        let length = 0;
        response.on('data', (chunk) => (length += chunk.length)).on('error', () => {});
        response.on('close', () => (process.env.FIXED && !response.complete ? reject({}) : resolve(length)));
      }).on('error', reject);
    });
    const routes = {
      add: async (key) => void lengths.set(key, await download(key)),
      get: async (key) => lengths.get(key) ?? 0,
      text: async () => 'x'.repeat(98),
    };`;
  const members = `address: 'http://api', faults: ['disconnect'], processes: {
    origin: { command: 'exec node app.cjs' },
    api: { command: 'exec node app.cjs', env: { ORIGIN_ADDRESS: 'localhost:$ORIGIN_PORT' } },
  }, always: { whole: ({ state }) => state === 0 || state === 100 }`;
  return check(application, members, 1, /closed in the middle of that reply/);
});

test('a process exits while its dependency is slow', { timeout: 600_000 }, () => {
  const application = `${REDIS}
    const routes = {
      async add(key) {
        const timer = setTimeout(() => {
          if (!process.env.FIXED) throw new Error('the deadline has passed');
        }, 2000);
        await redis.incr(key).finally(() => clearTimeout(timer));
      },
      get: async (key) => Number(await redis.get(key)),
    };`;
  const members = `${WITH_REDIS}, timeLimit: 6, faults: [{ kind: 'pause', services: 'redis' }],
    always: { counted: ({ ok, state }) => state >= ok.length }`;
  const text = / weak .*api exited during the pause of redis.*"Error: the deadline has passed"/;
  return check(application, members, 0, text, []);
});

test('a process that may exit loses its lease in a race', { timeout: 600_000 }, async () => {
  const application = `${REDIS}
    const routes = {
      async add(key) {
        const lease = setTimeout(() => process.exit(1), 2500);
        await redis.incr(key);
        await new Promise((done) => setTimeout(done, 1500));
        clearTimeout(lease);
      },
      get: async (key) => Number(await redis.get(key)),
    };`;
  const members = `${WITH_REDIS.replace("app.cjs',", "app.cjs', instances: 2,")}, mayExit: ['api*'], faults: [],
    always: { counted: ({ ok, state }) => state >= ok.length }`;
  const { code, stdout } = await start(save(application, members, ['--nemesis', 'steps'])).ended;
  expect(stdout.replaceAll(/\s+/g, ' ')).toMatch(/api\d exited during a race, and was restarted/);
  expect(code, stdout).not.toBe(1);
});

test('a sale goes wrong only late in a fault', { timeout: 600_000 }, () => {
  const application = `${REDIS}
    const tickets = new Map();
    let contactMs = Date.now();
    setInterval(() => redis.ping().then(() => (contactMs = Date.now()), () => {}), 100);
    const routes = {
      async add(key) {
        if (tickets.has(key)) throw { status: 409 };
        tickets.set(key, !process.env.FIXED && Date.now() - contactMs > 3000 ? 2 : 1);
        redis.set(key, 'sold').catch(() => {});
      },
      get: async (key) => tickets.get(key) ?? 0,
    };`;
  const members = `${WITH_REDIS}, timeLimit: 9, faults: [{ kind: 'pause', services: 'redis', duration: '7s' }],
    always: { single: ({ state }) => state <= 1 }`;
  return check(application, members, 1, /invalid .*"single"/, []);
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
      let isIdle = false;
      const pause = async (ms) => {
        isIdle = true;
        await sleep(ms);
        isIdle = false;
      };
      slot.onBreak = () => {
        slot.client = undefined;
        if (process.env.FIXED || !isOwned || !isIdle) return;
        free.unshift(slot);
        isOwned = false;
      };
      try {
        if (!slot.client) {
          const client = new Client(process.env.DATABASE_URL).on('error', () => slot.client === client && slot.onBreak());
          await client.connect();
          slot.client = client;
        }
        const { client } = slot;
        return await work((...args) => client.query(...args), pause).catch(async (error) => {
          await slot.client?.query('ROLLBACK');
          throw error;
        });
      } finally {
        if (isOwned) free.push(slot);
      }
    }
    const routes = {
      add: (key) => use(async (query, pause) => {
        await query('BEGIN');
        await query('INSERT INTO entries VALUES ($1, -10)', [key]);
        await pause(400);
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
