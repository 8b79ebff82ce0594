/** A weak pass of a service names a remedy. Each test applies one, and expects a plain pass. */
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { start } from '../src/cli/start.case.ts';
import { usePrivateStateDirectory } from '../src/cluster/lab.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import { generateCertificates } from '../targets/url/certificates.case.ts';

const root = testDirectory();
const state = usePrivateStateDirectory();
afterAll(() => state.remove());

/** With `LOCK`, each request holds the lock of its session. Each login creates a user. With `ACTIVE_PORT`, the other instances are standbys. */
const APPLICATION = `
  const { Redis } = require(${JSON.stringify(createRequire(import.meta.url).resolve('ioredis'))});
  const { PORT, REDIS_URL, LOCK, SQLITE, ACTIVE_PORT } = process.env;
  const redis = new Redis(REDIS_URL ?? Number(require('node:fs').readFileSync('port'))).on('error', () => {});
  if (SQLITE) (globalThis.db = new (require('node:sqlite').DatabaseSync)(SQLITE)).exec('CREATE TABLE IF NOT EXISTS t (k)');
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
    if (ACTIVE_PORT && ACTIVE_PORT !== PORT) return response.writeHead(503).end();
    const [, route, key, id] = url.split('/');
    const user = headers.cookie?.slice(4);
    const result = (LOCK && locks.get(user) || Promise.resolve()).then(() => routes[route](response, key, id, user));
    locks.set(user, result);
    response.end(JSON.stringify((await result) ?? null));
  }).listen(PORT, 'localhost');`;

const PROXY = `
  const http = require('node:http');
  http.createServer(({ url }, response) => {
    http.get(process.env.UPSTREAM + url, (reply) => reply.pipe(response.writeHead(reply.statusCode))).on('error', () => response.destroy());
  }).listen(process.env.PORT, 'localhost');`;

const REDIS = `redis: { command: 'redis-server --bind 127.0.0.1 --port $PORT --save ""' }`;
const ENV = `env: { REDIS_URL: 'redis://localhost:$REDIS_PORT' }`;
const LOGIN = `({ http }) => http.post('/login')`;
const ADD = `add: ({ http, key, id }) => http.post('/add/' + key + '/' + id)`;
/** Redis has no persistence here, so killing it would lose the writes. */
const MANY_WRITES = `faults: [{ kind: 'kill', services: 'api' }], always: { kept: ({ ok, state }) => state.length >= ok.length },
  actions: { async add({ http, key, id }) { for (let i = 0; i < 20; i++) await http.post('/add/' + key + '/' + id); } }`;

describe('a test of a service', { timeout: 300_000 }, () => {
  async function run(
    members: string,
    env = {},
    files: Record<string, string> = {},
  ): Promise<string> {
    const directory = mkdtempSync(join(root, 'project-'));
    const file = join(directory, 'app.hermes.ts');
    for (const [name, text] of Object.entries({
      'app.cjs': APPLICATION,
      'proxy.cjs': PROXY,
      ...files,
    }))
      writeFileSync(join(directory, name), text);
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

  /** A run of a few seconds needs this many clients to complete enough slow updates. */
  const BUSY = 'concurrency: 32, rate: 100, ops: 200';

  test('start the session in "connect"', async () => {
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

  test('--nemesis steps without --time-limit runs every experiment', async () => {
    expect(await run(`${MANY_WRITES}, timeLimit: 6, ${BUSY}`)).toContain(
      '--nemesis steps without --time-limit',
    );
    expect(await run(`${MANY_WRITES}, nemesis: ['steps']`)).toBe('');
  });

  test('a service is not called spare if the time ran out before an action was learned', async () => {
    const members = `faults: [{ kind: 'kill', services: 'api' }], always: { kept: ({ ok, state }) => state.length >= ok.length },
      actions: { add: ({ http, key, id }) => new Promise((resolve) => setTimeout(resolve, 700)).then(() => http.post('/add/' + key + '/' + id)) }`;
    const weakness = await run(`${members}, timeLimit: 2, ${BUSY}`);
    expect(weakness).toContain('the steps of add');
    expect(weakness).not.toContain('"spare"');
  });

  test('set a longer --time-limit if the run already has --nemesis steps', async () => {
    const members = `${MANY_WRITES}, nemesis: ['steps']`;
    expect(await run(`${members}, timeLimit: 2`)).toContain('set a longer --time-limit');
    expect(await run(`${members}, timeLimit: 200`)).toBe('');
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

  test('set a value for testing instead of that in .env', async () => {
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    await once(server.close(), 'close');
    const files = { '.env': `REDIS_URL=redis://localhost:${port}/1` };
    const declare = (env: string): string =>
      `processes: { ${REDIS.replace('{', `{ port: ${port},`)}, api: { command: 'exec node --env-file=.env app.cjs', ${env} } }`;
    const env = `env: { REDIS_URL: 'redis://localhost:${port}/TEST_DATABASE' }`;
    expect(await run(declare(''), {}, files)).toContain(
      `from .env; set a value for testing in ${env}`,
    );
    expect(await run(declare(env.replace('TEST_DATABASE', '2')), {}, files)).toBe('');
  });

  test('name a database server instead of SQLite', async () => {
    expect(await run('', { SQLITE: 'app.db' })).toContain(
      'if the application supports a database server, name one',
    );
    expect(await run('')).toBe('');
  });

  test('turn TLS off', async () => {
    const { ca, cert, key } = generateCertificates(root);
    const tls = `--port 0 --tls-port $PORT --tls-cert-file ${cert} --tls-key-file ${key} --tls-auth-clients no`;
    const processes = `processes: { ${REDIS}, api: { command: 'exec node app.cjs', ${ENV} } }`;
    const encrypted = processes.replace('--port $PORT', tls).replace('redis://', 'rediss://');
    expect(await run(encrypted, { NODE_EXTRA_CA_CERTS: ca })).toContain(
      'only the connections without TLS',
    );
    expect(await run(processes)).toBe('');
  });

  test('set "address" to a proxy if the other instances are standbys', async () => {
    const api = `api: { command: 'ACTIVE_PORT=$API1_PORT exec node app.cjs', instances: 2, ${ENV} }`;
    const proxy = `proxy: { command: 'exec node proxy.cjs', env: { UPSTREAM: 'http://localhost:$API1_PORT' } }`;
    const members = `faults: [{ kind: 'restart', services: 'redis', duration: '100ms' }], failover: 0.1,
      always: { bounded: ({ ok, indeterminate, state }) => state.length <= ok.length + indeterminate.length }`;
    expect(await run(`${members}, processes: { ${REDIS}, ${api} }`)).toContain(
      'set "address" to a proxy',
    );
    expect(
      await run(`${members}, processes: { ${REDIS}, ${api}, ${proxy} }, address: 'http://proxy'`),
    ).toBe('');
  });
});
