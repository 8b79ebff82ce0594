/** A test file starts its own processes, keeps cookies, and tries its functions before the run. */
import { execSync } from 'node:child_process';
import { once } from 'node:events';
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { dirname, join, resolve } from 'node:path';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { waitUntil } from '../src/base/timers.ts';
import { start } from '../src/cli/start.case.ts';
import { usePrivateStateDirectory } from '../src/cluster/lab.case.ts';
import { processState, sendSignal } from '../src/cluster/local/node-process.ts';
import { freePorts, LOOPBACK } from '../src/cluster/ports.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import type { Results } from '../src/runner/run/results/results.ts';

const root = testDirectory();
const state = usePrivateStateDirectory();
afterAll(() => state.remove());

/** The server counts the posts to each key in a file, or in memory with `VOLATILE`, which it saves on SIGTERM. */
const COUNTER = `
  const fs = require('node:fs');
  const { PORT, DATA_DIR, VOLATILE, HOST = '127.0.0.1' } = process.env;
  const file = DATA_DIR + '/counts';
  const counts = fs.existsSync(file) ? JSON.parse(fs.readFileSync(file)) : {};
  const save = () => { fs.writeFileSync(file + '~', JSON.stringify(counts)); fs.renameSync(file + '~', file); };
  const server = require('node:http').createServer(({ method, url, headers }, response) => {
    if (!headers.host.startsWith('localhost:')) return response.writeHead(400).end('unknown host');
    if (url.startsWith('/admin')) return response.writeHead(401).end('<html><style>p{}</style><p>Log in</p>');
    if (url === '/hang') return;
    if (url === '/crash') throw new Error('a bug');
    if (method === 'POST') counts[url] = (counts[url] ?? 0) + 1;
    if (method === 'POST' && !VOLATILE) save();
    setTimeout(() => response.end(String(counts[url] ?? 0)), 5);
  }).listen(PORT, HOST);
  process.on('SIGTERM', () => {
    server.close().closeAllConnections();
    setTimeout(() => { save(); process.exit(); }, 200);
  });`;

const COUNTING = `
  settle: '200ms',
  actions: { add: ({ http, key }) => http.post('/' + key) },
  observe: ({ http, key }) => http.get('/' + key),
  always: { kept: ({ ok, state }) => state >= ok.length },`;

/** The first process of a container may never reap orphans. */
const orphan = Number(execSync('sleep 0.1 > /dev/null 2>&1 & echo $!'));
const hasReaper = await waitUntil(() => !sendSignal(orphan, 0), {
  intervalMs: 50,
  timeoutMs: 4000,
});

let projects = 0;

function save(members: string, files: Record<string, string> = {}) {
  const directory = join(root, String(++projects));
  const source = `import { defineTest, Definite, kill, pause, restart } from '${resolve('dist/src/api.js')}';
    export default defineTest({ ...{ ${COUNTING} }, ${members} });`;
  const all = { 'counter.cjs': COUNTER, 'app.hermes.ts': source, ...files };
  for (const [name, text] of Object.entries(all)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
  const flags = ['--seed', '1', '--time-limit', '4', '--store', join(directory, 'runs')];
  return { directory, argv: ['fuzz', join(directory, 'app.hermes.ts'), ...flags] };
}

async function run(members: string, files?: Record<string, string>) {
  const { directory, argv } = save(members, files);
  const { code, stdout, stderr } = await start(argv).ended;
  const [stored = ''] = globSync(join(directory, 'runs', 'app', '2*'));
  const read = (name: string): string => readFileSync(join(stored, name), 'utf8');
  const results = (): Results => JSON.parse(read('results.json')) as Results;
  return { code, output: (stdout + stderr).replaceAll(/\s+/g, ' '), stored, read, results };
}

describe('processes', () => {
  test('lose their memory in a kill, which a replay shows again', async () => {
    const { code, output, stored } = await run(`
      processes: { api: { command: 'node counter.cjs', env: { VOLATILE: '1' } } },
      faults: [kill('api', '100ms')]`);
    expect(code, output).toBe(1);
    expect(output).toContain('there was a kill of api');
    expect(output).not.toMatch(/\b(?:n1|node(?! bin)s?|replicas?|targets?|cluster|127\.0\.0\.1)\b/);
    expect((await start(['replay', stored]).ended).code).toBe(1);
  });

  test('keep what they save during a graceful restart, also on IPv6 alone', async () => {
    const { code, output, results } = await run(`
      processes: { api: { command: 'sh -c "node counter.cjs; true"', env: { VOLATILE: '1', HOST: 'localhost' } } },
      faults: [restart('api', '100ms')]`);
    expect(code, output).toBe(0);
    expect(results().faults[0]).toMatchObject({ kind: 'restart', counters: { restarted: 1 } });
  });

  test.skipIf(!hasReaper)('restart only once the pid in their lock file is unused', async () => {
    const server = `
      [ -f $DATA_DIR/pid ] && kill -0 $(cat $DATA_DIR/pid) && exit 1
      echo $$ > $DATA_DIR/pid
      exec node counter.cjs`;
    const { code, output } = await run(
      `processes: { api: { command: 'sh server.sh' } }, faults: [kill('api', '1ms')]`,
      { 'server.sh': server },
    );
    expect(code, output).toBe(0);
  });

  test('start in order, and find each other by their ports', async () => {
    const proxy = `
      fetch(process.env.STORE + '/').then(() => require('node:http').createServer(async ({ method, url }, response) =>
        response.end(await (await fetch(process.env.STORE + url, { method })).text()),
      ).listen(process.env.PORT));`;
    const { code, output, read } = await run(
      `processes: {
        store: { command: 'sleep 0.5; node counter.cjs', ready: '/admin' },
        api: { command: 'node proxy.cjs', instances: 2, env: { STORE: 'http://localhost:$STORE_PORT' } },
        worker: { command: 'echo "$API2_PORT in $PWD"; sleep 60', listens: false },
      },
      address: 'http://api*',
      observe: ({ http, key }) => http.get('http://store/' + key),
      faults: [{ name: 'list', duration: '1s', start: ({ exec }) => exec('store', 'ls "$DATA_DIR"') }]`,
      { 'proxy.cjs': proxy },
    );
    expect(code, output).toBe(0);
    expect(read('nodes/worker.log')).toMatch(new RegExp(`^\\d+ in ${root}`));
    expect(read('history.jsonl')).toContain('"node":"api2"');
    expect(read('history.jsonl')).toContain('counts');
  });

  test("reset the clients' connections, even if there is only one", async () => {
    const { code, output, results } = await run(
      `processes: { api: { command: 'node counter.cjs' } }, faults: ['disconnect']`,
    );
    expect(code, output).toBe(0);
    expect(results().faults[0]?.counters['connectionsReset']).toBeGreaterThan(0);
  });

  test('do not survive a SIGKILL of hermes, even as paused daemons', async ({ expect }) => {
    const { directory, argv } = save(`
      processes: { api: { command: '(setsid sleep 60 & echo $! > daemon); node counter.cjs' } },
      faults: [pause('api', '1m')]`);
    const running = start(argv.with(argv.indexOf('--time-limit') + 1, '10'));
    const readState = (): Promise<string> =>
      processState(Number(readFileSync(join(directory, 'daemon'), 'utf8')));
    await expect.poll(async () => readState(), { timeout: 60_000 }).toBe('T');
    running.child.kill('SIGKILL');
    await expect.poll(readState, { timeout: 30_000 }).toMatch(/^Z?$/);
  });

  test('report an exit at start-up with its last lines, and no flags', async () => {
    const { code, output } = await run(`keys: 3, processes: {
      api: { command: 'node counter.cjs' },
      worker: { command: 'echo no such queue; exit 3', listens: false } }`);
    expect(code).toBe(254);
    expect(output).toMatch(/worker exited before it was ready \(code 3\): no such queue $/);
  });

  test('get no NODE_ENV that the user has not set', async () => {
    const { argv } = save(`processes: { api: { command: 'echo "mode=$NODE_ENV."; exit 1' } }`);
    const { stderr } = await start(argv, { NODE_ENV: undefined }).ended;
    expect(stderr).toContain('mode=.');
  });

  test('must stay in the foreground', async () => {
    const { output } = await run(`processes: { api: { command: 'sleep 60 &' } }`);
    expect(output).toMatch(/\(code 0\)\. Its command must stay in the foreground\. $/);
  });

  test('get a hint if they listen on another port, and more time', async ({ expect }) => {
    const [port] = await freePorts(LOOPBACK, 1);
    const command = `command: 'PORT=${port} node counter.cjs'`;
    const slow = `PORT=${port} node counter.cjs & until [ -e go ]; do sleep 0.2; done; node counter.cjs`;
    const { directory, argv } = save(`processes: { api: { command: '${slow}' } }, faults: []`);
    const { child } = start(argv);
    let stderr = '';
    child.stderr?.on('data', (chunk: Buffer) => (stderr += String(chunk)));
    await expect
      .poll(() => stderr, { timeout: 60_000 })
      .toContain(`api listens on port ${port}, but not on $PORT`);
    writeFileSync(join(directory, 'go'), '');
    expect(await once(child, 'exit')).toEqual([0, null]);
    const fixed = await run(
      `processes: { api: { ${command}, port: ${port} } }, address: 'http://localhost:${port}', faults: []`,
    );
    expect(fixed.code, fixed.output).toBe(0);
  });
});

test('another program on a fixed port receives no request', async () => {
  let received = '';
  const server = createServer((socket) => socket.on('data', (data) => (received += String(data))));
  onTestFinished(() => void server.close());
  await once(server.listen(0, LOOPBACK), 'listening');
  const { port } = server.address() as AddressInfo;
  const { output } = await run(`processes: { api: { command: 'sleep 60', port: ${port} } }`);
  expect(output).toContain(`the port ${port} of api is already in use`);
  expect(received).toBe('');
});

describe('the preflight', () => {
  const API = `processes: { api: { command: 'node counter.cjs' } }, faults: []`;

  test('ends a run in which prepare never works', async () => {
    const { code, output, stored, read } = await run(
      `${API}, prepare: ({ http }) => http.post('/admin')`,
    );
    const reason = 'prepare never succeeded (POST /admin: HTTP 401: Log in)';
    expect([code, output]).toEqual([2, expect.stringContaining(reason)]);
    expect(output).not.toContain('✔ kept');
    expect(read('history.jsonl')).not.toContain('"invoke"');
    const { stdout } = await start(['check', stored]).ended;
    expect(stdout.replaceAll(/\s+/g, ' ')).toContain(reason);
  });

  test.each([
    [`actions: { add: ({ http }) => http.post('/admin') }`, 1, 'POST /admin: HTTP 401: Log in'],
    [`processes: { api: { command: 'echo no such table; exit 1' } }`, 2, 'no such table'],
  ])('ends a hunt with %s', async (member, wasted, reason) => {
    const { argv } = save(`${API}, ${member}`);
    const { code, stdout } = await start([...argv.with(0, 'hunt'), '--json']).ended;
    expect([code, JSON.parse(stdout)]).toMatchObject([2, { runs: { passed: 0, wasted } }]);
    expect(stdout).toContain(reason);
  });

  test('names the request that timed out', async () => {
    const { output } = await run(
      `${API}, timeout: '500ms', actions: { add: ({ http }) => http.post('/hang') }`,
    );
    expect(output).toContain('the action add never succeeded (POST /hang: timeout)');
    expect(output).toContain('raise "timeout"');
  });

  test('does not hide a crash that it causes', async () => {
    const { code, output } = await run(
      `${API}, actions: { add: ({ http }) => http.post('/crash') }`,
    );
    expect([code, output]).toEqual([1, expect.stringContaining('a bug')]);
  });

  test('rejects the headers of a GET in place of its body', async () => {
    const { code, output } = await run(`${API}, observe: ({ http }) => http.get('/', { a: 'b' })`);
    expect([code, output]).toEqual([254, expect.stringContaining('http.get(path, undefined, {')]);
  });
});

test('a library needs no system', async () => {
  const lock = (wait: string): string => `
    setup: () => new Set(),
    observe: undefined,
    actions: { async lock({ key, setup }) {
      if (setup.has(key)) throw new Definite('held');
      ${wait};
      setup.add(key);
      await new Promise((resolve) => setTimeout(resolve, 5));
    } },
    always: { exclusive: ({ ok }) => ok.length <= 1 }`;
  const runs = await Promise.all([run(lock('')), run(lock('await new Promise(setImmediate)'))]);
  expect(runs.map(({ code }) => code)).toEqual([0, 1]);
  expect(runs[0].output).toContain('a library, app test');
});

test("each key has its own cookies and token, starts with the set-up's, and none is stored", async () => {
  const server = `
    require('node:http').createServer(({ url, headers }, response) => {
      const [, route, user = ''] = url.split('/');
      const sign = (text) => Buffer.from('secret ' + text).toString('hex');
      console.log(headers.cookie, headers.authorization);
      if (route === 'site') return response.setHeader('set-cookie', 'site=' + sign('') + '; Domain=example.com; Secure').end();
      if (route === 'login') return response.writeHead(303, { location: '/', 'set-cookie': 'sid=' + sign(user) + '; Path=/' }).end();
      if (route === 'token') return response.end(JSON.stringify({ token: sign('token') }));
      if (route === 'explicit') return response.end(headers.cookie);
      const isKnown = headers.cookie === 'site=' + sign('') + '; sid=' + sign(user) && headers.authorization === sign('token');
      setTimeout(() => response.writeHead(isKnown ? 200 : 401).end(headers.cookie), 5);
    }).listen(process.env.PORT);`;
  const { code, output, stored } = await run(
    `processes: { api: { command: 'node server.cjs', instances: 2 } }, faults: [],
    setup: async ({ http }) => { await http.post('/site'); return (await http.get('/token')).token; },
    prepare: async ({ http, key, setup }) => { await http.request('POST', '/login/' + key); return { authorization: setup }; },
    actions: { add: ({ http, key, prepared }) => http.post('/me/' + key, {}, prepared) },
    observe: ({ http }) => http.get('/explicit', undefined, { Cookie: 'a=b' }),
    always: { known: ({ failed, state }) => failed.length === 0 && state === 'a=b' }`,
    { 'server.cjs': server },
  );
  expect(code, output).toBe(0);
  expect(output).toContain('all calls on a key shared the cookies site and sid');
  const secret = Buffer.from('secret ').toString('hex');
  for (const file of globSync(join(stored, '**', '*.*')))
    expect(readFileSync(file, 'utf8'), file).not.toContain(secret);
});

test('stores no secret from the .env of a working directory, and none in base64', async () => {
  const server = `
    const { MAIL_API_KEY, SMS_AUTH_TOKEN } = process.env;
    const encode = (text) => Buffer.from(text).toString('base64');
    console.log('sending', MAIL_API_KEY, SMS_AUTH_TOKEN, encode('shop:' + SMS_AUTH_TOKEN), 'done');
    require('node:http').createServer((_, response) => setTimeout(() => response.end(), 5)).listen(process.env.PORT);`;
  const { code, output, stored } = await run(
    `processes: { api: { command: 'sh start.sh' } }, faults: [],
    actions: { add: ({ http, key }) => http.post('/' + key) },
    always: { accepted: ({ failed }) => failed.length === 0 }`,
    {
      'start.sh': 'cd packages/api && exec node --env-file=.env --env-file=../.env server.cjs',
      'packages/.env': 'SMS_AUTH_TOKEN=made-up-basic-93b1',
      'packages/api/.env': 'MAIL_API_KEY=made-up-bearer-4f9a',
      'packages/api/server.cjs': server,
    },
  );
  expect(code, output).toBe(0);
  const [log = ''] = globSync(join(stored, '**', 'api.log'));
  expect(readFileSync(log, 'utf8')).toMatch(/sending \*{3} \*{3} \w{7}\*{3}\S{0,3} done/);
});
