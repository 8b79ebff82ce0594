/** A weak pass of an application names a remedy. Each test applies one, and expects a plain pass. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, describe, expect, test } from 'vitest';
import { fuzz } from '../src/api.ts';
import type { Verdict } from '../src/checkers/verdict.ts';
import { start } from '../src/cli/start.case.ts';
import { usePrivateStateDirectory } from '../src/cluster/lab.case.ts';
import type { Test } from '../src/extensions/test-file/test.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const root = testDirectory();
const state = usePrivateStateDirectory();
afterAll(() => state.remove());

type Keyed = { readonly key: string };

describe('a test of a library', { timeout: 300_000 }, () => {
  const counts = new Map<string, number>();
  const count = (key: string): number => counts.get(key) ?? 0;
  const increment = (key: string): void => void counts.set(key, count(key) + 1);
  const add = ({ key }: Keyed): Promise<void> => sleep(1, key).then(increment);
  const log = ({ key }: Keyed): Promise<void> => add({ key: `${key} log` });
  const observe = ({ key }: Keyed) => ({ n: count(key) });
  const observeBoth = ({ key }: Keyed) => ({ n: count(key), logged: count(`${key} log`) });
  const toText = (context: Keyed) => ({
    ...observe(context),
    text: `${count(context.key)} at ${Math.random()}`,
  });
  const run = async (members: Partial<Test>): Promise<Verdict> => {
    const whole = { actions: { add }, observe, settle: '1ms', ...members } as Test;
    return (await fuzz(whole, { store: root, seed: 1 })).verdict;
  };

  /** An overlapping call has no effect, and `reject` reports that. */
  const addAlone =
    (reject: () => unknown) =>
    async ({ key }: Keyed) => {
      if ((await sleep(3, count(key))) !== count(key)) return reject();
      increment(key);
      return { tags: ['red'] };
    };
  const lateSecond = (context: Keyed): Promise<void> =>
    sleep(count(`${context.key} log`) > 0 ? 300 : 1, context).then(log);

  /** The members of a test that passes weakly, and those that the remedy replaces. */
  const REMEDIES: [string, Partial<Test>, Partial<Test>][] = [
    [
      "set atomic: { ignore: ['state.text'] }",
      { observe: toText },
      { atomic: { ignore: ['state.text'] } },
    ],
    [
      'return the part that they change as a member of its own',
      { observe: toText },
      { observe: (context) => ({ ...observe(context), at: Math.random() }) },
    ],
    [
      'return the data that each action changes',
      { actions: { add, log } },
      { observe: observeBoth },
    ],
    [
      'exempt one that only reads',
      { actions: { add, peek: () => sleep(1) } },
      { atomic: { except: ['peek'] } },
    ],
    [
      'the calls must be asynchronous',
      { actions: { add, now: ({ key }) => increment(key) } },
      { actions: { add, now: add } },
    ],
    [
      'check the request',
      { actions: { add, wrong: () => sleep(1, { error: 'no such route' }) } },
      { actions: { add, wrong: add } },
    ],
    [
      'leave random values out of observe',
      {
        actions: { add, log },
        observe: (context) => ({
          ...observeBoth(context),
          samples: Array(count(`${context.key} log`) && Number(/\d+$/.exec(context.key))).fill(0),
        }),
      },
      { observe: observeBoth },
    ],
    [
      'observe must return promptly, with null for missing data',
      {
        actions: { add, log },
        observe: (context) =>
          count(`${context.key} log`) === 2 && count(context.key) === 0
            ? Promise.reject(new Error('no such row'))
            : observeBoth(context),
      },
      { observe: observeBoth },
    ],
    [
      'make the action throw if it is rejected',
      { actions: { log, add: addAlone(() => ({ tags: ['blue'] })) }, observe: observeBoth },
      { actions: { log, add: addAlone(() => Promise.reject(new Error('conflict'))) } },
    ],
    [
      'the calls must get a response within "timeout"',
      {
        actions: { add, lateSecond },
        observe: observeBoth,
        timeout: '200ms',
        timeLimit: 40,
        ops: 10,
      },
      { timeout: '5s', timeLimit: 120 },
    ],
    [
      'compare the state with the calls',
      { ops: 40, always: { counted: () => true } },
      { always: { counted: ({ ok, state: seen }) => (seen as { n: number }).n === ok.length } },
    ],
  ];

  test.each(REMEDIES)('%s', async (remedy, members, changes) => {
    expect(await run(members)).toMatchObject({ weakReason: expect.stringContaining(remedy) });
    const verdict = await run({ ...members, ...changes });
    expect(verdict).not.toHaveProperty('weakReason');
    expect(verdict.valid).toBe(true);
  });

  test('raise "settle" for background work', async () => {
    let jobs = 0;
    const later = (context: Keyed): Promise<void> => {
      void sleep(++jobs % 3 === 0 ? 1 : 400, context).then(log);
      return sleep(1);
    };
    const members = {
      actions: { add, later },
      observe: ({ key }: Keyed) => ({ n: count(key), logged: Array(count(`${key} log`)).fill(0) }),
    };
    expect(await run({ ...members, settle: '50ms' })).toMatchObject({
      weakReason: expect.stringContaining('raise "settle" for background work'),
    });
    expect(await run({ ...members, settle: '1s' })).toMatchObject({
      valid: true,
      comparison: { unmet: [] },
    });
  });

  test('run the test again', async () => {
    let overlaps = 0;
    const rarelyLost = async ({ key }: Keyed): Promise<void> => {
      const isOverlapping = (await sleep(3, count(key))) !== count(key);
      if (!isOverlapping || ++overlaps > 1) increment(key);
    };
    expect(await run({ actions: { rarelyLost } })).toMatchObject({
      weakReason: expect.stringContaining('run the test again'),
    });
    expect(await run({ actions: { rarelyLost } })).toMatchObject({
      valid: true,
      comparison: { unmet: [] },
    });
  });

  test('raise --time-limit', async () => {
    const slow = (context: Keyed) => sleep(350, context).then(add);
    const members = { actions: { a: slow, b: slow } };
    expect(await run({ ...members, timeLimit: 10 })).toMatchObject({
      weakReason: expect.stringContaining('raise --time-limit'),
    });
    const verdict = await run({ ...members, timeLimit: 120, ops: 10 });
    expect([verdict.valid, 'weakReason' in verdict]).toEqual([true, false]);
  });
});

/** With `LOCK`, each request holds the lock of its session. Each login creates a user. */
const APPLICATION = `
  const { Redis } = require(${JSON.stringify(createRequire(import.meta.url).resolve('ioredis'))});
  const { PORT, REDIS_URL, LOCK } = process.env;
  const redis = new Redis(REDIS_URL ?? Number(require('node:fs').readFileSync('port'))).on('error', () => {});
  const locks = new Map();
  const routes = {
    login: async (response) => void response.setHeader('set-cookie', 'sid=' + await redis.incr('users') + '; Path=/'),
    add: (response, key, id, user) => redis.hset(key, id, user ?? 0).then(() => {}),
    log: (response, key, id) => redis.sadd(key + ':log', id).then(() => {}),
    enqueue: (response, key, id) => redis.rpush('jobs', key + '/' + id).then(() => {}),
    get: (response, key) => redis.hgetall(key).then((all) => Object.entries(all).map(([id, user]) => ({ id, user }))),
    logged: (response, key) => redis.scard(key + ':log'),
  };
  // A job stays in the queue until it is done, and begins too late for the schedules to reach it.
  if (process.env.WORKER) (async () => {
    for (;;) {
      const jobs = await redis.lrange('jobs', 0, -1);
      await new Promise((resolve) => setTimeout(resolve, jobs.length > 0 ? 3500 : 100));
      for (const job of jobs) {
        await routes.add(null, ...job.split('/'));
        await redis.lrem('jobs', 0, job);
      }
    }
  })();
  else require('node:http').createServer(async ({ url, headers }, response) => {
    const [, route, key, id] = url.split('/');
    const user = headers.cookie?.slice(4);
    const result = (LOCK && locks.get(user) || Promise.resolve()).then(() => routes[route](response, key, id, user));
    locks.set(user, result);
    response.end(JSON.stringify((await result) ?? null));
  }).listen(PORT, 'localhost');`;

const REDIS = `redis: { command: 'redis-server --bind 127.0.0.1 --port $PORT --save ""' }`;
const ENV = `env: { REDIS_URL: 'redis://localhost:$REDIS_PORT' }`;
const LOGIN = `({ http }) => http.post('/login')`;
const ADD = `add: ({ http, key, id }) => http.post('/add/' + key + '/' + id)`;

describe('a test of a service', { timeout: 300_000 }, () => {
  async function run(members: string, env = {}): Promise<string> {
    const directory = mkdtempSync(join(root, 'project-'));
    const file = join(directory, 'app.hermes.ts');
    writeFileSync(join(directory, 'app.cjs'), APPLICATION);
    writeFileSync(
      file,
      `export default { ...{
        processes: { ${REDIS}, api: { command: 'exec node app.cjs', ${ENV} } },
        settle: '20ms', faults: [], ops: 40,
        actions: { ${ADD} },
        observe: ({ http, key }) => http.get('/get/' + key),
      }, ${members} };`,
    );
    const { code, stdout, stderr } = await start(['fuzz', file, '--store', directory], env).ended;
    expect(code, stdout + stderr).toBe(0);
    return / weak .*/.exec(stdout.replaceAll(/\s+/g, ' '))?.[0] ?? '';
  }

  test('start the session in "connect", although the state then has the user of each client', async () => {
    expect(await run(`setup: ${LOGIN}`, { LOCK: '1' })).toContain('start the session in "connect"');
    expect(await run(`connect: ${LOGIN}`, { LOCK: '1' })).toBe('');
  });

  test('a shared cookie needs no remedy if the calls have interleaved', async () => {
    expect(await run(`setup: ${LOGIN}`)).toBe('');
  });

  test('return the data that they change', async () => {
    const actions = `actions: { ${ADD}, log: ({ http, key, id }) => http.post('/log/' + key + '/' + id) }`;
    const observe = `observe: async ({ http, key }) => ({ rows: await http.get('/get/' + key), logged: await http.get('/logged/' + key) })`;
    expect(await run(actions)).toContain('return the data that they change');
    expect(await run(`${actions}, ${observe}`)).toBe('');
  });

  test('list a service that no action uses in "spare"', async () => {
    const processes = `processes: { ${REDIS}, ${REDIS.replace('redis:', 'cache:')}, api: { command: 'exec node app.cjs', ${ENV} } }`;
    expect(await run(processes)).toContain('list a service that no action uses in "spare"');
    expect(await run(`${processes}, spare: ['cache']`)).toBe('');
  });

  test('--nemesis steps without a time limit runs every schedule', async () => {
    const members = `faults: ['kill'], always: { kept: ({ ok, state }) => state.length >= ok.length },
      actions: { async add({ http, key, id }) { for (let i = 0; i < 20; i++) await http.post('/add/' + key + '/' + id); } }`;
    expect(await run(`${members}, timeLimit: 2, nemesis: ['steps']`)).toContain(
      '--nemesis steps without a time limit',
    );
    expect(await run(`${members}, nemesis: ['steps']`)).toBe('');
  });

  test(
    'crashes in background work need an "eventually" assertion',
    { timeout: 900_000 },
    async () => {
      const members = `faults: ['kill'], nemesis: ['steps'], settle: '10s',
      processes: { ${REDIS}, api: { command: 'exec node app.cjs', ${ENV} }, worker: { command: 'WORKER=1 exec node app.cjs', listens: false, ${ENV} } },
      actions: { enqueue: ({ http, key, id }) => http.post('/enqueue/' + key + '/' + id) }`;
      expect(await run(members)).toContain('need an "eventually" assertion');
      expect(
        await run(`${members}, eventually: { done: ({ ok, state }) => state.length >= ok.length }`),
      ).toBe('');
    },
  );

  test('pass the address in a variable', async () => {
    const redis = REDIS.replace("'redis-server", "'echo $PORT > port; exec redis-server");
    const direct = `processes: { ${redis}, api: { command: 'sleep 1; exec node app.cjs' } }`;
    const named = `processes: { ${REDIS}, api: { command: 'REDIS_URL=redis://$REDIS_ADDRESS exec node app.cjs', env: { REDIS_ADDRESS: 'localhost:$REDIS_PORT' } } }`;
    expect(await run(direct)).toContain("env: { REDIS_ADDRESS: 'localhost:$REDIS_PORT' }");
    expect(await run(named)).toBe('');
  });
});
