/** Each dependency is away once for longer than clients retry, and a correct application survives that in its own way. */
import { globSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { start } from '../src/cli/start.case.ts';
import { usePrivateStateDirectory } from '../src/cluster/lab.case.ts';
import { freePorts, LOOPBACK } from '../src/cluster/ports.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import type { Plan } from '../src/runner/plan/plan.ts';

const root = testDirectory();
const state = usePrivateStateDirectory();
afterAll(() => state.remove());

/** `MODE` says what a service does once Redis has been away for 6 s. A job stays in the queue until it is done. */
const APPLICATION = `
  const { Redis } = require(${JSON.stringify(createRequire(import.meta.url).resolve('ioredis'))});
  const { PORT, REDIS_URL, MODE } = process.env;
  const isWorker = process.argv[2] === 'worker';
  let lostMs;
  let workedMs = 0;
  function retryStrategy() {
    lostMs ??= Date.now();
    if (Date.now() - lostMs < 6000) return 10;
    if (MODE === 'stuck' && lostMs - workedMs > 250) return 2 ** 30;
    if (MODE === 'backoff') return isWorker ? 13_000 : 18_000;
    if (MODE === 'exit') process.exit(1);
    if (MODE === 'late-exit') return setTimeout(() => process.exit(1), 8000), 2 ** 30;
    if (MODE === 'crash') undefined.reconnect();
    return 10;
  }
  const redis = new Redis(REDIS_URL, { retryStrategy, maxRetriesPerRequest: null });
  redis.on('error', () => {}).on('ready', () => (lostMs = undefined));
  async function work() {
    for (;;) {
      const job = await redis.brpoplpush('jobs', 'jobs', 0);
      await redis.sadd(...job.split('/'));
      await redis.lrem('jobs', 0, job);
      workedMs = Date.now();
    }
  }
  async function serve({ method, url }, response) {
    const name = url.slice(1);
    response.end(JSON.stringify(await (method === 'GET' ? redis.smembers(name) : redis.lpush('jobs', name))));
  }
  if (isWorker) work();
  else require('node:http').createServer(serve).listen(PORT);`;

const REDIS = 'redis-server --bind 127.0.0.1 --port $PORT';
const PERSISTENT = `${REDIS} --dir $DATA_DIR`;
const VOLATILE = `${REDIS} --save ""`;
const VIOLATION = '"every job runs" was violated';

interface Options {
  /** The command that starts Redis, or the port of one that is already running. */
  readonly redis?: string | number;
  readonly api?: string;
  readonly worker?: string;
  readonly members?: string;
}

async function hermes(directory: string, ...argv: string[]) {
  const { code, stdout, stderr } = await start([...argv, '--store', directory]).ended;
  return { code, directory, summary: (stdout || stderr).replaceAll(/\s+/g, ' ') };
}

function fuzz(application: string, members: string) {
  const directory = mkdtempSync(join(root, 'run'));
  const file = join(directory, 'app.hermes.ts');
  writeFileSync(join(directory, 'app.cjs'), application);
  writeFileSync(
    file,
    `import { defineTest, restart } from '${resolve('dist/src/api.js')}';
    export default defineTest({ failover: 0.345, ${members} });`,
  );
  return hermes(directory, 'fuzz', file, '-v', '--seed', '1');
}

function fuzzQueue({ redis = PERSISTENT, api = '', worker = '', members = '' }: Options) {
  const isStarted = typeof redis === 'string';
  const REDIS_URL = `redis://127.0.0.1:${isStarted ? '$REDIS_PORT' : redis}`;
  const processes = {
    ...(isStarted && { redis: { command: redis } }),
    api: { command: 'exec node app.cjs', env: { REDIS_URL, MODE: api } },
    worker: {
      command: 'exec node app.cjs worker',
      listens: false,
      env: { REDIS_URL, MODE: worker },
    },
  };
  return fuzz(
    APPLICATION,
    `processes: ${JSON.stringify(processes)},
    settle: '5s',
    rate: 10,
    actions: { add: ({ http, key, id }) => http.post('/' + key + '/' + id) },
    observe: ({ http, key }) => http.get('/' + key),
    eventually: { 'every job runs': ({ ok, state }) => ok.every(({ id }) => state.includes(String(id))) },
    ${members}`,
  );
}

function findRun(directory: string): string {
  return globSync(join(directory, 'app', '2*'))[0] as string;
}

const LISTED = `faults: [restart('redis', '10s')]`;
/** The load ends with the outage, so the final checks have to allow for it. */
const LAST = `${LISTED}, timeLimit: 13`;

describe(
  'a worker that never resumes after an outage that began while it was idle',
  { timeout: 300_000 },
  () => {
    test.for([
      ['the default faults', ''],
      ['a listed restart', LISTED],
    ] as const)('is found by %s', async ([, members]) => {
      const { code, summary } = await fuzzQueue({ worker: 'stuck', members });
      expect(code, summary).toBe(1);
      expect(summary).toContain(VIOLATION);
      expect(summary).toContain('did not settle after the long outage of redis');
    });

    test('is found at the relay if hermes did not start the dependency, also by a replay with fixed calls', async () => {
      const [port = 0] = await freePorts(LOOPBACK, 1);
      const flags = ['--bind', LOOPBACK, '--port', String(port), '--save', ''];
      const redis = execa('redis-server', flags, { reject: false });
      onTestFinished(async () => {
        redis.kill();
        await redis;
      });
      await execa('sh', ['-c', `until redis-cli -p ${port} ping; do sleep 0.1; done`]);
      const { code, summary, directory } = await fuzzQueue({ redis: port, worker: 'stuck' });
      expect(code, summary).toBe(1);
      expect(summary).toContain(`did not settle after the long outage of localhost:${port}`);

      // The shrinker writes plans of this form.
      const [file = ''] = globSync(join(findRun(directory), 'replay*.json'));
      const plan = JSON.parse(readFileSync(file, 'utf8')) as Plan;
      const faults = plan.faults
        .filter(({ shape }) => shape === 'relay')
        .map((fault) => ({ ...fault, atNs: 1e9 }));
      const operations = [0.1e9, 13e9, 20e9].map((atNs, key) => {
        return { client: 0, atNs, f: 'add', key, value: null, id: key + 1 };
      });
      writeFileSync(file, JSON.stringify({ ...plan, faults, operations }));
      const replayed = await hermes(directory, 'replay', findRun(directory));
      expect(replayed.code, replayed.summary).toBe(1);
      expect(replayed.summary).toContain(VIOLATION);
    });
  },
);

describe('a correct application', { timeout: 300_000 }, () => {
  test('keeps the data of a dependency that is not persistent', async () => {
    const { code, summary } = await fuzzQueue({ redis: VOLATILE, worker: 'backoff' });
    expect(code, summary).toBe(0);
    expect(summary).toMatch(/took effect: .*disconnect/);
    expect(summary).not.toMatch(/long outage|weak/);
  });

  test.for([
    ['its API', { api: 'backoff', members: LAST }],
    ['its worker, at the end of the run', { worker: 'backoff', members: LAST }],
  ] as const)('may back off for longer than the settling time in %s', async ([, options]) => {
    const { code, summary } = await fuzzQueue(options);
    expect(code, summary).toBe(0);
  });

  test('is restarted if it exits during the outage, or before it has reconnected', async () => {
    const { code, summary } = await fuzzQueue({
      api: 'exit',
      worker: 'late-exit',
      redis: VOLATILE,
    });
    expect(code, summary).toBe(0);
    for (const service of ['api', 'worker'])
      expect(summary).toContain(
        `${service} exited during the long outage of redis, and was restarted`,
      );
  });

  test('passes with the outage listed as not tested if its time limit is too short', async () => {
    const { code, summary } = await fuzzQueue({ members: 'timeLimit: 3' });
    expect(code, summary).toBe(0);
    expect(summary).toMatch(/not tested .*a long outage of redis/);
  });

  test('has no background work if only "observe" runs another script', async () => {
    const application = `
      ${APPLICATION.slice(0, APPLICATION.indexOf('const isWorker'))}
      const redis = new Redis(REDIS_URL).on('error', () => {});
      const scripts = { GET: "return redis.call('EXISTS', KEYS[1])", POST: "return redis.call('SET', KEYS[1], 1)" };
      require('node:http').createServer(async ({ method, url }, response) => {
        response.end(JSON.stringify(await redis.eval(scripts[method], 1, url)));
      }).listen(PORT);`;
    const { code, summary } = await fuzz(
      application,
      `processes: {
        redis: { command: '${PERSISTENT}' },
        api: { command: 'exec node app.cjs', env: { REDIS_URL: 'redis://127.0.0.1:$REDIS_PORT' } },
      },
      settle: '200ms',
      actions: { set: ({ http, key }) => http.post('/' + key) },
      observe: ({ http, key }) => http.get('/' + key)`,
    );
    expect(code, summary).toBe(0);
    expect(summary).not.toContain('weak');
  });
});

test('a programming error during the outage is a crash', async () => {
  const { code, summary } = await fuzzQueue({ worker: 'crash', members: LAST });
  expect(code, summary).toBe(1);
  expect(summary).toMatch(/worker crashed .*TypeError/);
});
