/** A test file without assertions is compared with its serial runs, both through a relay and without one. */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, describe, expect, test } from 'vitest';
import { explain, fuzz } from '../src/api.ts';
import type { Verdict } from '../src/checkers/verdict.ts';
import { start } from '../src/cli/start.case.ts';
import { usePrivateStateDirectory } from '../src/cluster/lab.case.ts';
import type { Test } from '../src/extensions/test-file/test.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import type { Results } from '../src/runner/run/results/results.ts';

const root = testDirectory();
const state = usePrivateStateDirectory();
afterAll(() => state.remove());

const CONNECTION = `
  const { Redis } = require(${JSON.stringify(createRequire(import.meta.url).resolve('ioredis'))});
  const { PORT, REDIS_URL, FIXED } = process.env;
  const redis = new Redis(REDIS_URL).on('error', () => {});`;

const APPLICATION = `${CONNECTION}
  const routes = {
    add: async (key) => FIXED ? redis.hincrby(key, 'n', 1) : redis.hset(key, 'n', Number(await redis.hget(key, 'n')) + 1),
    async pair(key) {
      if (!FIXED) await redis.hset(key, 'left', 1);
      await redis.hset(key, { left: 1, right: 1, port: PORT, at: Date.now(), token: 'hush' + Math.random() });
    },
    enqueue: (key) => redis.rpush('jobs', key),
    get: (key) => redis.hgetall(key),
  };
  require('node:http').createServer(async ({ url }, response) => {
    const [, route, key] = url.split('/');
    response.end(JSON.stringify(await routes[route](key)));
  }).listen(PORT, 'localhost');`;

const SERVICE_TEST = `export default {
  processes: {
    redis: { command: 'redis-server --bind 127.0.0.1 --port $PORT --save ""' },
    api: { command: 'exec node app.cjs', instances: 2, env: { REDIS_URL: 'redis://localhost:$REDIS_PORT' } },
  },
  settle: '20ms',
  faults: ['kill'],
  actions: { add: ({ http, key }) => http.post('/add/' + key), pair: ({ http, key }) => http.post('/pair/' + key) },
  observe: ({ http, key }) => http.get('/get/' + key),
};`;

/** The worker pauses for longer than a call is usually watched, and a crash between its writes leaves the job half done. */
const WORKER = `${CONNECTION}
  (async () => {
    for (;;) {
      const [, key] = await redis.blpop('jobs', 0);
      await new Promise((resolve) => setTimeout(resolve, 800));
      await redis.hset(key, 'left', 1);
      await redis.hincrby(key, 'right', 1);
    }
  })();`;

const WORKER_TEST = `
  const env = { REDIS_URL: 'redis://localhost:$REDIS_PORT' };
  export default {
    processes: {
      redis: { command: 'redis-server --bind 127.0.0.1 --port $PORT --save ""' },
      api: { command: 'exec node app.cjs', env },
      worker: { command: 'exec node worker.cjs', listens: false, env },
    },
    settle: '1s',
    faults: ['kill'],
    actions: { enqueue: ({ http, key }) => http.post('/enqueue/' + key) },
    observe: ({ http, key }) => http.get('/get/' + key),
  };`;

/** A counter loses updates only once it has reached `from`. */
const writeLibraryTest = (from: number): string => `
  const counts = {};
  const increment = (name) => async ({ key }) => {
    const old = counts[key + name] ?? 0;
    await new Promise(setImmediate);
    counts[key + name] = 1 + (old >= ${from} ? old : (counts[key + name] ?? 0));
  };
  export default {
    settle: '1ms',
    actions: { a: increment('a'), b: increment('b') },
    observe: ({ key }) => ({ a: counts[key + 'a'], b: counts[key + 'b'] }),
  };`;

function save(source: string) {
  const directory = mkdtempSync(join(root, 'project-'));
  const file = join(directory, 'app.hermes.ts');
  writeFileSync(join(directory, 'app.cjs'), APPLICATION);
  writeFileSync(join(directory, 'worker.cjs'), WORKER);
  writeFileSync(file, source);
  const hermes = (line: string, env = {}) =>
    start([...line.split(' '), '--store', directory], env).ended;
  const read = (name: string): string => readFileSync(join(directory, 'latest', name), 'utf8');
  return { directory, file, hermes, read };
}

function listSubjects({ comparison }: Pick<Results, 'comparison'>): string[] | undefined {
  return comparison?.differences.map(({ subject }) => subject);
}

describe('the command', () => {
  test('reports a race and a partial call in every format, and passes their replay after the fix', async () => {
    const { directory, file, hermes, read } = save(SERVICE_TEST);
    const junit = join(directory, 'junit.xml');
    const { code, stdout, stderr } = await hermes(`fuzz ${file} --junit ${junit}`);
    expect(code).toBe(2);
    expect(stdout).toContain("atomic: { except: ['add + add', 'interrupted pair'] },");
    await hermes('report --markdown');
    for (const text of [
      stdout,
      stderr,
      readFileSync(junit, 'utf8'),
      read('report.html'),
      read('report.md'),
    ])
      expect(text).toMatch(/state\.n is .*1.*\. In either serial order, it is .*2/);
    expect(read('report.md')).not.toContain('HSET KEY');
    expect(read('history.jsonl')).not.toContain('hush');
    // The first race precedes the serial runs of the single calls.
    const executions = read('history.jsonl')
      .split('\n')
      .filter((line) => line.includes('"f":"execution"'));
    expect(JSON.parse(executions[2]!).value.schedule).toMatchObject({ kind: 'race' });
    const links = [...read('report.html').matchAll(/href="#(key-\d+)"/g)];
    expect(links).toHaveLength(6);
    for (const [, id] of links) expect(read('report.html')).toContain(`id="${id}"`);

    const { comparison } = JSON.parse(read('results.json')) as Results;
    expect(comparison?.masked).toEqual(['state.at', 'state.port', 'state.token']);
    expect(JSON.parse((await hermes('check --json')).stdout)).toMatchObject({ comparison });
    const replay = await hermes('replay', { FIXED: '1' });
    expect(replay.stdout).toMatch(/✔ valid[^]*2 of 2 pairs[^]*state\.port/);
  });

  test('divides the pairs among shards, and merges all of their differences', async () => {
    const { directory, file, hermes } = save(writeLibraryTest(0));
    const files = [1, 3].map((part) => join(directory, `${part}.json`));
    for (const [i, subject] of ['a + a', 'b + b'].entries()) {
      const { stdout } = await hermes(`fuzz ${file} --shard ${2 * i + 1}/3 --json`);
      expect((JSON.parse(stdout).results as Results[]).map(listSubjects)).toEqual([[subject]]);
      writeFileSync(files[i]!, stdout);
    }
    const { stdout } = await start(['merge', ...files]).ended;
    expect(stdout).toMatch(/state\.a is 1[^]*state\.b is 1[^]*1 shard missing: 2\/3/);
  });

  test('kills a slow worker between its writes (nightly)', async () => {
    const { file, hermes } = save(WORKER_TEST);
    const { code, stdout } = await hermes(`fuzz ${file}`);
    expect(stdout).toContain('interrupted enqueue');
    // The worker is killed when it gets the job and before each of its writes. Two optional crashes may follow.
    expect(stdout).toMatch(/([3-5]) of \1 crashes/);
    expect(code).toBe(2);
  }, 400_000);

  test('hunts from other prepared states (nightly)', async () => {
    const { file, hermes } = save(writeLibraryTest(2));
    expect((await hermes(`fuzz ${file} --nemesis steps`)).code).toBe(0);
    const { code, stdout } = await hermes(`hunt ${file} --for 30s --seed 1`);
    expect(stdout).toContain('not-atomic: state of a + a');
    expect(code).toBe(2);
  });
});

describe('fuzz()', () => {
  const counts = new Map<string, number>();
  const count = ({ key }: { key: string }): number => counts.get(key) ?? 0;
  const increment = (context: { key: string }): void =>
    void counts.set(context.key, count(context) + 1);
  const safe = (context: { key: string }): Promise<void> => sleep(1, context).then(increment);
  const racy = async (context: { key: string }): Promise<void> =>
    void counts.set(context.key, await sleep(3, count(context) + 1));
  const run = async (members: Test): Promise<Verdict> =>
    (await fuzz({ observe: count, settle: '1ms', ops: 40, ...members }, { store: root, seed: 1 }))
      .verdict;

  test('explains a difference, which atomic makes invalid even beside an assertion', async () => {
    expect(explain(await run({ actions: { racy } }))).toMatch(
      /not-atomic[^]*state is 1\. In either serial order, it is 2/,
    );
    const asserted: Test = { actions: { racy }, always: { positive: (seen) => seen.state >= 0 } };
    expect(await run(asserted)).not.toHaveProperty('comparison');
    const { untested } = JSON.parse(readFileSync(join(root, 'latest', 'results.json'), 'utf8'));
    expect(untested).toContain('the comparison with serial runs (needs "atomic: true")');
    expect(await run({ ...asserted, atomic: true })).toMatchObject({
      anomalies: [{ form: 'state of racy + racy' }],
    });
  });

  test('passes with exemptions, in spite of a rate limit', async () => {
    let calls = 0;
    const limited = (context: { key: string }) =>
      ++calls === 4 ? Promise.reject(new Error('HTTP 429')) : safe(context);
    const atomic = { except: ['racy + racy', 'racy + limited'] };
    expect(await run({ actions: { limited, racy }, atomic })).toMatchObject({
      valid: true,
      comparison: { unmet: [] },
    });
  });

  test('does not pass synchronous calls, which cannot overlap', async () => {
    expect(await run({ actions: { increment } })).toMatchObject({ reason: 'nothing-to-check' });
  });

  test('races an action from the state that it needs', async () => {
    const update = (context: { key: string }) =>
      count(context) > 0 ? racy(context) : Promise.reject(new Error('not found'));
    expect(listSubjects(await run({ actions: { create: safe, update } }))).toContain(
      'update + update',
    );
  });

  test('races an action from the state in which it has an effect (nightly)', async () => {
    const update = (context: { key: string }) => (count(context) > 0 ? racy(context) : sleep(1));
    expect(listSubjects(await run({ actions: { create: safe, update } }))).toContain(
      'update + update',
    );
  });

  test('allows an abort that the action returns', async () => {
    const optimistic = async (context: { key: string }) =>
      (await sleep(3, count(context))) === count(context)
        ? increment(context)
        : { errors: [{ message: 'conflict' }] };
    expect(await run({ actions: { optimistic } })).toMatchObject({ valid: true });
  });

  test('finds a seat that is sold twice by an action that returns its rejection', async () => {
    const book = async (context: { key: string }) => {
      const ok = await sleep(3, count(context) === 0);
      counts.set(context.key, 1);
      return { ok };
    };
    expect(listSubjects(await run({ actions: { book } }))).toEqual(['book + book']);
  });

  test('does not report a state that depends on the order of the ids', async () => {
    const rows = new Map<string, { last: number; max: number }>();
    const write =
      (delayMs: number): Test['actions'][string] =>
      async ({ key, id }) => {
        await sleep(delayMs);
        rows.set(key, { last: id, max: Math.max(id, rows.get(key)?.max ?? 0) });
      };
    const actions = { slow: write(5), fast: write(1) };
    expect(listSubjects(await run({ actions, observe: ({ key }) => rows.get(key) }))).toEqual([]);
  });

  test('does not compare a test whose assertions are inline', async () => {
    const observe = (context: { key: string }): void => {
      expect(count(context)).toBeLessThan(99);
    };
    expect(await run({ actions: { safe }, observe })).not.toHaveProperty('comparison');
  });

  test('finds a lost update in a tuple whose other element varies (nightly)', async () => {
    let receipts = 1000;
    const observe = (context: { key: string }) => [count(context), receipts++];
    expect(explain(await run({ actions: { racy }, observe }))).toContain('state[] lacks 2');
  });

  test('masks the credentials in the inputs', async () => {
    let drawn = 0;
    const inputs = { racy: () => ({ password: `hush-hush-${drawn++ === 3 ? 1 : 2}` }) };
    const verdict = await run({ actions: { racy }, inputs } as Test);
    expect(listSubjects(verdict)).toEqual(['racy + racy']);
    expect(readFileSync(join(root, 'latest', 'history.jsonl'), 'utf8')).not.toContain('hush');
  });

  test.each<[unknown, string]>([
    ['yes', 'must be a boolean or an object'],
    [{ exept: [] }, 'has no member "exept"'],
    [{ except: 'safe' }, 'must be a list of strings'],
    [{ except: ['safe + save'] }, '"safe + save" in "atomic.except" is not an action'],
    [{ ignore: ['state.items[0].id'] }, 'is not the path of a member'],
    [{ ignore: ['state'] }, 'is not the path of a member'],
  ])('rejects atomic: %j', async (atomic, message) => {
    await expect(run({ actions: { safe }, atomic: atomic as true })).rejects.toThrow(message);
  });
});
