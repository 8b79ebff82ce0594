/** Neither the load of hermes nor its relay may be reported as a failure of the application, and neither may hide one. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join, resolve } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { fuzzTestFile } from '../src/cli/start.case.ts';
import { usePrivateStateDirectory } from '../src/cluster/lab.case.ts';
import { portOf } from '../src/cluster/ports.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const root = testDirectory();
const state = usePrivateStateDirectory();
afterAll(() => state.remove());

const CALL = `actions: { call: ({ http, key }) => http.post('/' + key) },
  always: { accepted: ({ failed }) => failed.length === 0 }`;
const SHORT = `faults: [], timeLimit: 2, ${CALL}`;

async function run(members: string, files: Record<string, string>) {
  const directory = mkdtempSync(join(root, 'app-'));
  const file = join(directory, 'app.hermes.ts');
  writeFileSync(
    file,
    `import { defineTest, pause } from '${resolve('dist/src/api.js')}';
    export default defineTest({ ${members} });`,
  );
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
  const { code, stdout, stderr } = await fuzzTestFile(file);
  const [summary, output] = [stdout, stderr + stdout].map((text) => text.replaceAll(/\s+/g, ' '));
  return { code, summary, output };
}

function serve(handler: string, before = ''): string {
  return `import { createServer } from 'node:http';
    ${before}
    createServer(${handler}).listen(process.env.PORT);`;
}

describe('a service with one worker', { timeout: 600_000 }, () => {
  const server = serve(
    `({ url }, response) => void (queue = queue
      .then(() => new Promise((done) => setTimeout(done, url === '/slow' ? process.env.SLOW_MS : 10)))
      .then(() => response.end('done')))`,
    'let queue = Promise.resolve();',
  );
  const describeApi = (slowMs: number): string =>
    `processes: { api: { command: 'node api.mjs', env: { SLOW_MS: '${slowMs}' } } }`;

  test('recovers although it cannot prepare the keys of all actions at once', async () => {
    const { code, output } = await run(
      `${describeApi(800)}, concurrency: 2, timeLimit: 30, faults: [pause('api', '1s')], timeout: '5s', settle: '1s',
      prepare: ({ http }) => http.post('/slow'),
      actions: Object.fromEntries([...'abcdefgh'].map((name) => [name, ({ http }) => http.post('/' + name)])),
      always: { done: ({ ok }) => ok.every(({ result }) => result === 'done') }`,
      { 'api.mjs': server },
    );
    expect(code, output).toBe(0);
  });

  test('recovers although the observers keep it busy, and gets a longer timeout', async () => {
    const { code, output } = await run(
      `${describeApi(2000)}, timeLimit: 20, faults: [pause('api', '3s')], settle: '1s',
      actions: { write: ({ http, key }) => http.post('/' + key) },
      observe: ({ http }) => http.get('/slow'),
      always: { done: ({ state }) => state === 'done' }`,
      { 'api.mjs': server },
    );
    expect(code, output).toBe(0);
    expect(output).toMatch(/each may take [\d.]+ s under the load; "timeout"/);
  });
});

describe('a start that fails', { timeout: 300_000 }, () => {
  const processes = `processes: {
    idp: { command: 'node idp.mjs' },
    api: { command: 'node api.mjs', env: { LOGIN_URL: 'http://localhost:$IDP_PORT' } },
  }, address: 'http://api'`;
  const idp = serve(`(_, response) => response.end('http://localhost:' + process.env.PORT)`);
  const runApi = (api: string) => run(`${processes}, ${SHORT}`, { 'idp.mjs': idp, 'api.mjs': api });
  const RESPOND = '(_, response) => setTimeout(() => response.end(), 5)';

  test('only with rewritten addresses is repeated with the original ones', async () => {
    const check = `const { LOGIN_URL } = process.env;
      if ((await (await fetch(LOGIN_URL)).text()) !== LOGIN_URL) throw new Error('wrong issuer');`;
    const { code, summary, output } = await runApi(serve(RESPOND, check));
    expect(code, output).toBe(0);
    expect(summary).toMatch(/started only with the original address in [^.;]*LOGIN_URL/);
  });

  test('with the original addresses too is not blamed on the relay', async () => {
    const { code, summary, output } = await runApi(
      serve('(_, response) => response.writeHead(403).end()'),
    );
    expect(code, output).toBe(2);
    expect(summary).toContain('HTTP 403');
    expect(summary).not.toMatch(/relay|LOGIN_URL|"env"/);
  });

  test('only once does not cost the steps', async () => {
    const failOnce = `import { existsSync, writeFileSync } from 'node:fs';
      if (!existsSync('cache')) process.exit(writeFileSync('cache', '') ?? 1);`;
    const handler = `({ url }, response) => fetch(process.env.LOGIN_URL + url, { method: 'POST' })
      .catch(() => (response.statusCode = 500)).then(() => response.end())`;
    const { code, summary, output } = await runApi(serve(handler, failOnce));
    expect(code, output).toBe(0);
    expect(summary).toContain('an earlier start failed');
    expect(summary).not.toContain('no experiment could run');
  });
});

test.runIf(process.platform === 'linux')('names a connection to another address', async () => {
  const outside = createServer((socket) => socket.on('error', () => {}).unref());
  await new Promise<void>((done) => outside.listen(0, '127.0.0.2', done));
  const port = portOf(outside);
  const connect = `(await import('node:net')).connect(${port}, '127.0.0.2');`;
  const { summary } = await run(`processes: { api: { command: 'node api.mjs' } }, ${SHORT}`, {
    'api.mjs': serve('(_, response) => setTimeout(() => response.end(), 5)', connect),
  }).finally(() => outside.close());
  expect(summary).toContain(`api connects to 127.0.0.2:${port} without the relay`);
});

test('gives each instance its own port for its only database', async () => {
  const { code, output } = await run(
    `processes: {
      redis: { command: 'redis-server --bind 127.0.0.1 --port $PORT --dir $DATA_DIR' },
      api: { command: 'node api.mjs', instances: 2, env: { CACHE: 'redis://localhost:$REDIS_PORT' } },
    }, faults: [], timeLimit: 2,
    actions: { call: ({ http }) => http.post('/') },
    always: { few: ({ ok }) => new Set(ok.map(({ result }) => result)).size <= 2 },
    sometimes: { several: ({ ok }) => new Set(ok.map(({ result }) => result)).size === 2 }`,
    { 'api.mjs': serve('(_, response) => setTimeout(() => response.end(process.env.CACHE), 5)') },
  );
  expect(code, output).toBe(0);
});
