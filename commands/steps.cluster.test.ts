/** A test file's run disturbs the application at each of its steps, through a relay in front of a real Redis. */
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { interruptAt, start } from '../src/cli/start.case.ts';
import { usePrivateStateDirectory } from '../src/cluster/lab.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import type { Results } from '../src/runner/run/results/results.ts';

const root = testDirectory();
const state = usePrivateStateDirectory();
afterAll(() => state.remove());

const PASSWORD = 'correct-horse-battery';

/** Each route counts its calls in a way that one kind of experiment breaks, unless `FIXED` is set. */
const APPLICATION = `
  const { Redis } = require(${JSON.stringify(createRequire(import.meta.url).resolve('ioredis'))});
  const { PORT, REDIS_URL, FIXED } = process.env;
  const redis = new Redis(REDIS_URL, { retryStrategy: () => 10 }).on('error', () => {});
  const routes = {
    race: async (key) => redis.set(key, Number(await redis.get(key)) + 1),
    resend: (key) => redis.incr(key),
    async crash(key, id) {
      if (FIXED) return redis.multi().sadd(key + ':a', id).sadd(key + ':b', id).exec();
      await redis.sadd(key + ':a', id);
      await redis.sadd(key + ':b', id);
    },
    async hang(key) {
      if (await redis.incr(key + ':entered') > 1) await new Promise(() => {});
    },
    local: () => {},
    // No schedule disturbs a call that follows so many others on its key.
    async busy(key, id) {
      await redis.sadd(key, id);
      if (await redis.scard(key) > 4) await routes.crash(key, id);
    },
    // The calls of the schedules have higher ids than those of the load.
    async overwrite(key, id) {
      if (id % 1e6 > 1e5) return redis.set(key, 1);
      await redis.multi().setnx(key, 1).incr(key).exec();
      await redis.decr(key);
    },
    async lease(key) {
      await redis.incr(key);
      setInterval(() => redis.pexpire(key, 600000), 250);
    },
    async repair(key, id) {
      await redis.multi().sadd(key + ':a', id).sadd('keys', key).exec();
      await redis.sadd(key + ':b', id);
    },
    count: async (key) => Number(await redis.get(key)),
    pair: async (key) => [await redis.scard(key + ':a'), await redis.scard(key + ':b')],
  };
  // Only the start after next completes the work that a crash has left.
  const completeEarlierWork = async () => {
    for (const key of await redis.smembers('earlier')) await redis.sunionstore(key + ':b', key + ':a');
    await redis.sunionstore('earlier', 'keys');
  };
  completeEarlierWork().then(() => require('node:http').createServer(async ({ url }, response) => {
    const [, route, ...rest] = url.split('/');
    response.end(JSON.stringify((await routes[route](...rest)) ?? null));
  }).listen(PORT));`;

const COUNTED = `
  observe: ({ http, key }) => http.get('/count/' + key),
  always: { counted: ({ ok, indeterminate, state }) => state >= ok.length && state <= ok.length + indeterminate.length }`;
const PAIRED = `observe: ({ http, key }) => http.get('/pair/' + key)`;
const IS_PAIRED = `{ paired: ({ state }) => state[0] === state[1] }`;

let projects = 0;

function save(route: string, members: string): string {
  const directory = join(root, String(++projects));
  mkdirSync(directory);
  const source = `import { defineTest, pause } from '${resolve('dist/src/api.js')}';
    export default defineTest({ ...{
      processes: {
        redis: { command: 'redis-server --bind 127.0.0.1 --port $PORT --save "" --requirepass ${PASSWORD}' },
        api: { command: 'exec node app.cjs', instances: 2, env: { REDIS_URL: 'redis://:${PASSWORD}@localhost:$REDIS_PORT' } },
      },
      settle: '200ms',
      actions: { add: ({ http, key, id }) => http.post('/${route}/' + key + '/' + id) } },
      ${members} });`;
  writeFileSync(join(directory, 'app.cjs'), APPLICATION);
  writeFileSync(join(directory, 'app.hermes.ts'), source);
  return directory;
}

async function run(directory: string, [command = '', ...flags]: string[], env = {}) {
  const store = join(directory, 'runs');
  const subject = command === 'replay' ? [] : [join(directory, 'app.hermes.ts'), '--seed', '1'];
  const { code, stdout, stderr } = await start(
    [command, ...subject, ...flags, '--store', store],
    env,
  ).ended;
  const stored =
    globSync(join(store, 'app', '2*'))
      .toSorted()
      .at(-1) ?? '';
  const read = (name: string): string => readFileSync(join(stored, name), 'utf8');
  const results = (): Results => JSON.parse(read('results.json')) as Results;
  return { code, summary: flatten(stdout), progress: flatten(stderr), stored, read, results };
}

function flatten(text: string): string {
  return text.replaceAll(/\s+/g, ' ');
}

describe('the experiments', { timeout: 300_000 }, () => {
  test('find a race without flags, and every report shows its statements', async () => {
    const directory = save('race', COUNTED);
    const junit = join(directory, 'junit.xml');
    const { code, summary, stored, read } = await run(directory, ['fuzz', '--junit', junit]);
    const held = '! A is held before this reaches redis: SET KEY 1';
    expect(code, summary).toBe(1);
    expect(summary).toContain(`${held} B calls add on api2`);
    expect(summary).toContain('replayed 5 of 5 times with the same result');
    expect(flatten(readFileSync(junit, 'utf8'))).toContain(held);
    expect(flatten((await start(['check', stored]).ended).stdout)).toContain(held);
    expect(JSON.parse(read('plan.json')).faults).not.toEqual([]);
    expect(JSON.parse(read('replay-plan.json')).faults).toEqual([]);
    expect(read('report.html')).toMatch(/class="sequence"[^]*class="fault[^]*SET KEY 1/);
    await start(['report', stored, '--markdown']).ended;
    expect(read('report.md')).toMatch(/is held before this reaches redis: SET \?/);
    for (const file of globSync(join(stored, '**', '*.*')))
      expect(readFileSync(file, 'utf8'), file).not.toContain(PASSWORD);
  });

  test('find a command that is sent again after its reply was lost', async () => {
    const { code, summary } = await run(save('resend', COUNTED), ['fuzz', '--nemesis', 'steps']);
    expect(code, summary).toBe(1);
    expect(summary).toContain(
      'INCR KEY ⇒ 1 ! A the connection of api1 is reset before that reply arrives A api1 → redis INCR KEY ⇒ 2',
    );
  });

  test('find a crash between two writes, which a replay repeats on the current code (nightly)', async () => {
    const directory = save('crash', `${PAIRED}, always: ${IS_PAIRED}`);
    const { code, summary, stored } = await run(directory, ['fuzz']);
    expect(code, summary).toBe(1);
    expect(summary).toContain('! A api1 is killed before this reaches redis: SADD KEY:b');
    expect((await start(['shrink', stored]).ended).stderr).toContain('cannot be made smaller');
    expect((await run(directory, ['replay', stored])).code).toBe(1);
    // The fix has other steps, so all of those are tried instead.
    const fixed = await run(directory, ['replay', stored], { FIXED: '1' });
    expect(fixed.code, fixed.summary).toBe(0);
    const { schedules = {} } = fixed.results().steps ?? {};
    expect(Object.keys(schedules).toSorted()).toEqual(['kill', 'race', 'reset']);
    for (const { covered, total } of Object.values(schedules)) expect(covered).toBe(total);
  });

  test('show a key that does not settle as a suspect, before it becomes a violation (nightly)', async () => {
    const directory = save('crash', `${PAIRED}, eventually: ${IS_PAIRED}, settle: '1s'`);
    const { code, summary, progress } = await run(directory, ['fuzz']);
    expect(progress).toContain('? suspect: "paired" is false');
    expect([code, summary]).toEqual([1, expect.stringContaining('api1 is killed before')]);
  });

  test('replay a suspect that a later restart has repaired (nightly)', async () => {
    const directory = save(
      'repair',
      `${PAIRED}, eventually: ${IS_PAIRED}, faults: ['kill'], settle: '1s'`,
    );
    const { code, summary } = await run(directory, ['fuzz', '--nemesis', 'steps']);
    expect([code, summary]).toEqual([1, expect.stringContaining('replayed 1 of 1 time')]);
  });

  test.each([
    [`faults: [pause('api*', '10ms')]`, ['race', 'stall']],
    [`faults: ['kill'], spare: ['api*'], nemesis: 'steps'`, undefined],
  ])('inject only what %s allows', async (member, kinds) => {
    const directory = save('crash', `${PAIRED}, always: ${IS_PAIRED}, ${member}`);
    const { stdout } = await start([
      'fuzz',
      join(directory, 'app.hermes.ts'),
      '--print-plan',
      '--json',
    ]).ended;
    const { steps } = JSON.parse(stdout);
    const allowed =
      steps && Object.keys(steps.services).filter((kind) => steps.services[kind].length > 0);
    expect(allowed).toEqual(kinds);
  });

  test('do not count if a call that they have not disturbed times out (nightly)', async () => {
    const directory = save(
      'hang',
      `${COUNTED}, always: { fine: ({ state }) => state === 0 }, timeout: '2s', faults: []`,
    );
    const { code, summary } = await run(directory, ['fuzz', '--nemesis', 'steps']);
    expect([code, summary]).toEqual([2, expect.stringMatching(/steps 0 of 1 race,/)]);
  });

  test('cannot pass if the action takes no step', async () => {
    const directory = save('local', `${PAIRED}, always: ${IS_PAIRED}`);
    const { code, summary } = await run(directory, ['fuzz', '--nemesis', 'steps']);
    expect([code, summary]).toEqual([
      2,
      expect.stringContaining('add sent nothing through the relay'),
    ]);
  });

  test('end although the application keeps renewing its keys (nightly)', async () => {
    const directory = save('lease', `${COUNTED}, faults: []`);
    const flags = ['--time-limit', '6', '--failover', '2.345'];
    const { code, summary, results, read } = await run(directory, ['fuzz', ...flags]);
    expect(code, summary).toBe(0);
    expect(results().steps?.isAlone).toBe(false);
    expect(JSON.parse(read('plan.json')).steps.stallMs).toBe(3518);
  });

  test('explain a failure in a hunt', async () => {
    const directory = save('race', COUNTED);
    const hunt = start([
      'hunt',
      join(directory, 'app.hermes.ts'),
      '--store',
      directory,
      '--jobs',
      '1',
    ]);
    const { code, stdout } = await interruptAt(hunt, /✘ new/);
    const summary = flatten(stdout);
    expect([code, summary]).toEqual([1, expect.stringContaining('! A is held before')]);
    expect(summary).toMatch(/steps \d+ of \d+ race/);
  });
});

test('a trigger finds a crash on a path that only the load takes, and a replay repeats it alone (nightly)', async () => {
  const directory = save(
    'busy',
    `${PAIRED}, always: ${IS_PAIRED}, faults: ['kill'], concurrency: 1, keys: 2`,
  );
  const { code, summary, stored, read } = await run(directory, ['fuzz', '--nemesis', 'steps']);
  expect(code, summary).toBe(1);
  expect(summary).toMatch(/api[12] is killed before this reaches redis: .*SADD KEY:b /);
  expect(summary).toMatch(/trigger a crash before "api → redis SADD \?:b/);
  expect(JSON.parse(read('replay-plan.json')).steps.traps.only.at(-1).kind).toBe('kill');
  const replayed = await run(directory, ['replay', stored]);
  expect([replayed.code, replayed.results().steps?.schedules]).toEqual([1, {}]);
});

test('a failure that a model finds shows its trigger, which the replay includes (nightly)', async () => {
  const directory = save(
    'overwrite',
    `model: 'cas-register', faults: ['kill'], spare: ['redis'], concurrency: 1, inputs: { write: () => 1 },
    actions: {
      write: ({ http, key, id }) => http.post('/overwrite/' + key + '/' + id),
      read: async ({ http, key }) => (await http.get('/count/' + key)) || null,
    }`,
  );
  const { code, summary, read } = await run(directory, ['fuzz']);
  expect(code, summary).toBe(1);
  expect(summary).toMatch(/api[12] is killed before this reaches redis: DECR KEY/);
  expect(JSON.parse(read('replay-plan.json')).steps.traps).toBeDefined();
});

test('triggers follow a comparison with serial runs, even with a time limit (nightly)', async () => {
  const directory = save('crash', `${PAIRED}, faults: ['disconnect']`);
  const { code, summary, results } = await run(directory, ['fuzz', '--time-limit', '10'], {
    FIXED: '1',
  });
  expect(code, summary).toBe(0);
  expect(results().steps?.traps?.resets).toBeGreaterThan(0);
});

test('a violation in the random phase is shown with the steps on its key', async () => {
  // The calls of the experiments have higher ids than those of the load.
  const few = '({ ok }) => ok.filter(({ id }) => id % 1e6 < 1e5).length < 5';
  const directory = save('resend', `${COUNTED}, always: { few: ${few} }, faults: []`);
  const { code, summary } = await run(directory, ['fuzz', '--time-limit', '3']);
  expect(code, summary).toBe(1);
  expect(summary).toMatch(/These steps concerned the key: [\d.]+ s api[12] → redis .*INCR KEY/);
});
