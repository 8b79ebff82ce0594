/** A test file gets the right verdict on services that do not recover, sit behind a proxy or return secrets. */
import { once } from 'node:events';
import { globSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { afterAll, describe, expect, test } from 'vitest';
import { defineTest, explain, fuzz, type Test } from '../src/api.ts';
import { start } from '../src/cli/start.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const directory = testDirectory();
const API = resolve('dist/src/api.js');
/** The time scale shortens the wait for a recovery to 3 s. */
const SHORT = { timeLimit: 2, timeScale: 0.3, store: directory, seed: 1 };
const servers: ReturnType<typeof createServer>[] = [];
afterAll(() => servers.forEach((server) => server.close().closeAllConnections()));

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  servers.push(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function save(name: string, content: string): string {
  writeFileSync(join(directory, name), content);
  return join(directory, name);
}

const unwrap = (output: string): string => output.replaceAll(/\s+/g, ' ');

/** The service counts the posts to each key. From a `PUT` on, `whenBroken` handles them, if it returns true. */
function serveCounter(whenBroken: (...args: Parameters<RequestListener>) => unknown) {
  const counts = new Map<string, number>();
  let isBroken = false;
  return serve(async (request, response) => {
    const [, key = '', action] = (request.url as string).split('/');
    // On a busy machine, the fault may be due before the first call has arrived.
    while (request.method === 'PUT' && counts.size === 0) await sleep(10);
    isBroken ||= request.method === 'PUT';
    if (request.method === 'POST' && isBroken && whenBroken(request, response)) return;
    if (action === 'confirm' && !counts.has(key)) return void response.writeHead(500).end();
    if (request.method === 'POST' && action !== 'confirm')
      counts.set(key, (counts.get(key) ?? 0) + 1);
    await sleep(3);
    response.end(String(counts.get(key) ?? 0));
  });
}

function count(address: string, members: Partial<Test> = {}): Test {
  return defineTest({
    address,
    actions: { add: ({ http, key }) => http.post(`/${key}`) },
    observe: ({ http, key }) => http.get(`/${key}`),
    always: {
      kept: ({ ok, state }) => state >= ok.filter(({ action }) => action === 'add').length,
    },
    faults: [{ name: 'break', duration: '100ms', start: ({ http }) => http.put('/') }],
    settle: '300ms',
    ...members,
  });
}

describe('the recovery', () => {
  test('makes a run invalid, quotes the responses, and is checked again from the history', async () => {
    const address = await serveCounter((_, response) => response.writeHead(500).end('NOSCRIPT'));
    const file = save(
      'stuck.hermes.ts',
      `import { defineTest } from '${API}';
      export default defineTest({
        address: '${address}', settle: '300ms',
        actions: { add: ({ http, key }) => http.post('/' + key) },
        observe: ({ http, key }) => http.get('/' + key),
        always: { kept: ({ ok, state }) => state >= ok.length },
        faults: [{ name: 'break', duration: '100ms', start: ({ http }) => http.put('/') }],
      });`,
    );
    const flags = ['--time-limit', '2', '--time-scale', '0.3', '--store', directory];
    const { code, stdout } = await start(['fuzz', file, ...flags]).ended;
    expect(code).toBe(1);
    const [recorded = ''] = globSync(join(directory, 'stuck', '2*'));
    for (const output of [stdout, (await start(['check', recorded]).ended).stdout]) {
      expect(output).toContain('the system did not recover from the faults');
      expect(unwrap(output)).toMatch(/\d+ × HTTP 500: NOSCRIPT/);
    }
  });

  test('leaves a run unknown if the service only rejects the calls', async () => {
    const address = await serveCounter((_, response) => response.writeHead(409).end());
    const { verdict } = await fuzz(count(address), SHORT);
    expect(verdict, explain(verdict)).toMatchObject({ reason: 'not-recovered' });
  });

  test('covers each action, and also a test that has only a checker', async () => {
    const address = await serveCounter(
      ({ url }, response) => url?.endsWith('/write') && response.writeHead(503).end(),
    );
    const { verdict, dir } = await fuzz(
      count(address, {
        actions: { read: () => null, write: ({ http, key }) => http.post(`/${key}/write`) },
        always: {},
        model: 'register',
      }),
      SHORT,
    );
    expect(explain(verdict)).toMatch(/^invalid: no-recovery\n {2}The action write succeeded/);
    expect((await start(['check', dir]).ended).code).toBe(1);
  });

  test('may take a while, and ignores an action that needs another one first', async () => {
    let failures = 0;
    const address = await serveCounter(
      (_, response) => Date.now() < healedAt && ++failures && response.writeHead(503).end(),
    );
    let healedAt = 0;
    const { actions } = count(address);
    const subject = count(address, {
      actions: { ...actions, confirm: ({ http, key }) => http.post(`/${key}/confirm`) },
      faults: [
        {
          name: 'break',
          duration: '5s',
          start: ({ http }) => http.put('/'),
          stop: async () => (healedAt = Date.now() + 3000),
        },
      ],
    });
    const { verdict } = await fuzz(subject, { ...SHORT, timeScale: 1 });
    expect(verdict, explain(verdict)).toMatchObject({ valid: true });
    expect(failures).toBeGreaterThan(0);
  });
});

test('a test with a target races first, and its pass lists the faults that it left out', async () => {
  const file = save(
    'target.hermes.ts',
    `import { defineTest } from '${API}';
    export default defineTest({
      target: '${resolve('examples/counter/target.ts')}', nodes: 2, settle: '300ms',
      actions: { increment: ({ http, key }) => http.post('/' + key) },
      always: { positive: ({ ok }) => ok.length >= 0 },
    });`,
  );
  const { faults } = JSON.parse(
    (await start(['fuzz', file, '--print-plan', '--json']).ended).stdout,
  );
  expect(faults[0].atNs).toBeGreaterThanOrEqual(2.5e9);
  const flags = ['--nemesis', 'none', '--ops', '100', '--store', directory];
  const { stdout } = await start(['fuzz', file, ...flags]).ended;
  expect(stdout).toMatch(/not tested .*pause, kill/);
});

describe('an assertion in the code of a test', () => {
  const run = async (name: string, members: string) => {
    const file = save(
      `${name}.hermes.ts`,
      `import assert from 'node:assert'; import { defineTest } from '${API}'; import { expect } from 'vitest';
      export default defineTest({
        ${members}
        address: '${await serveCounter(() => false)}', settle: '300ms',
        always: { counted: ({ ok }) => ok.length <= 10 },
      });`,
    );
    return start(['fuzz', file, '-v', '--time-limit', '1', '--store', directory]).ended;
  };
  symlinkSync(resolve('node_modules'), join(directory, 'node_modules'));

  test.for([
    [
      'action',
      `actions: { add: async ({ http, key }) => assert.equal(await http.post('/' + key), 1) },`,
    ],
    [
      'expect',
      `actions: { add: async ({ http, key }) => void expect(await http.post('/' + key)).toBe(1) },`,
    ],
    [
      'observe',
      `actions: { add: ({ http, key }) => http.post('/' + key) }, observe: () => assert(false),`,
    ],
  ] as const)('is a violation with its line: %s', async ([name, members]) => {
    const { code, stdout } = await run(name, members);
    expect(code, stdout).toBe(1);
    expect(unwrap(stdout)).toMatch(
      new RegExp(`the assertion at \\S*${name}\\.hermes\\.ts:3 failed`),
    );
  });

  test("is none if it is a library's", async () => {
    const { code, stdout } = await run(
      'library',
      `actions: { async add({ http, key, id }) {
        if (id % 5 === 0) await (await import('${join(directory, 'lib/node_modules/strict.mjs')}')).query();
        await http.post('/' + key);
      } },`,
    );
    expect(code, stdout).toBe(0);
    expect(stdout).toContain('not connected');
  });
  mkdirSync(join(directory, 'lib/node_modules'), { recursive: true });
  save(
    'lib/node_modules/strict.mjs',
    `import assert from 'node:assert'; export const query = () => assert(false, 'not connected');`,
  );
});

describe("fuzz() passes on the user's uncaught errors", () => {
  const script = async (wrap: (call: string) => string) => `import { fuzz } from '${API}';
    ${wrap(`await fuzz({
      address: '${await serveCounter(() => false)}',
      actions: { async add({ http, key, id }) {
        await http.post('/' + key);
        if (id % 10 === 1) void Promise.reject(new Error('sold twice'));
      } },
      always: { counted: ({ ok }) => ok.length <= 10 },
    }, { timeLimit: 1, store: '${directory}' });`)}`;

  test('to vitest', async () => {
    const wrap = (call: string) =>
      `import { test } from 'vitest'; test('a', { timeout: 60_000 }, async () => { ${call} });`;
    save('stray.test.js', await script(wrap));
    const options = { cwd: directory, all: true, reject: false } as const;
    const { exitCode, all } = await execa(resolve('node_modules/.bin/vitest'), ['run'], options);
    expect(exitCode, all).toBe(1);
    expect(all).toMatch(/Unhandled Rejection.*sold twice/s);
  });

  test('to a plain script, after the run', async () => {
    const file = save('stray.mjs', await script((call) => call));
    const { exitCode, stderr } = await execa(process.execPath, [file], { reject: false });
    expect(exitCode).toBe(1);
    expect(stderr).toContain('sold twice');
  });
});

describe('http', () => {
  test('counts a rejection as indeterminate if it may be that of a duplicate, and 499 always', async () => {
    const address = await serve(({ url = '' }, response) => {
      const [, status, server = 'none'] = url.split('/');
      response.writeHead(Number(status) || 200, { server }).end();
    });
    const outcomes = new Set<string>();
    const subject = defineTest({
      address,
      actions: {
        proxiedPut: ({ http }) => http.put('/409/nginx'),
        proxiedPost: ({ http }) => http.post('/409/nginx'),
        directPut: ({ http }) => http.put('/409'),
        cancelled: ({ http }) => http.post('/499'),
      },
      faults: [{ name: 'wait', duration: '5s', start: async () => true }],
      always: {
        collect({ failed, indeterminate }) {
          for (const [type, calls] of Object.entries({ failed, indeterminate }))
            for (const { action } of calls) outcomes.add(`${action} ${type}`);
          return false;
        },
      },
    });
    // Without fresh keys there is no preflight, which would end a run whose actions all fail.
    const options = { timeLimit: 4, timeScale: 1, stopOnViolation: false, opsPerKey: 0 };
    await fuzz(subject, { ...SHORT, ...options });
    expect([...outcomes].toSorted()).toEqual([
      'cancelled indeterminate',
      'directPut failed',
      'proxiedPost failed',
      'proxiedPut failed',
      'proxiedPut indeterminate',
    ]);
  });

  test('keeps 64-bit integers exact', async () => {
    let next = 2n ** 60n;
    const address = await serve((_, response) => response.end(`{"id":${next++},"share":1e30}`));
    const { verdict } = await fuzz(
      defineTest({
        address,
        actions: { create: ({ http }) => http.post('/') },
        always: {
          unique: ({ ok }) => new Set(ok.map(({ result }) => result.id)).size === ok.length,
          numeric: ({ ok }) => ok.every(({ result }) => result.share === 1e30),
        },
      }),
      SHORT,
    );
    expect(verdict, explain(verdict)).toMatchObject({ valid: true });
  });
});

describe('masking', () => {
  function serveRegister(isStale = false): Promise<string> {
    const values = new Map<unknown, string>();
    return serve(async (request, response) => {
      const body = await text(request);
      if (body !== '' && !(isStale && values.has(request.url))) values.set(request.url, body);
      response.end(values.get(request.url));
    });
  }

  const register = (address: string, members: Partial<Test> = {}): Test =>
    defineTest({
      address,
      inputs: { write: (random) => ({ token: `lease-${random.below(1e9)}` }) },
      actions: {
        read: ({ http, key }) => http.get(`/${key}`),
        write: async ({ http, key, input }) => {
          await http.put(`/${key}`, input);
        },
      },
      model: 'register',
      ...members,
    });

  test.for([true, false])('keeps the verdict %s of a register of tokens', async (valid) => {
    // On a busy machine, a time limit would leave too few updates for a pass.
    const options = { ops: 300, store: directory, seed: 1 };
    const { verdict, dir } = await fuzz(register(await serveRegister(!valid)), options);
    expect(verdict, explain(verdict)).toMatchObject({ valid });
    expect(explain(verdict) + readFileSync(join(dir, 'history.jsonl'), 'utf8')).not.toContain(
      'lease-',
    );
  });

  test('shows the real values to a custom checker, but not in its evidence', async () => {
    const quote = {
      name: 'quote',
      check: ({ events }: { events: readonly { value: unknown }[] }) => {
        const found = JSON.stringify(events).match(/lease-\d+/);
        return {
          valid: false as const,
          anomalies: [{ type: found ? 'quote' : 'absent', why: `Saw ${found}.`, operations: [] }],
        };
      },
    };
    const { verdict } = await fuzz(register(await serveRegister(), { checks: [quote] }), SHORT);
    expect(explain(verdict)).toMatch(/Saw \*{3}\d+\./);
  });

  test("reaches a server's log, the reports and earlier events", async () => {
    const secrets = ['key-9f8e7d6c', 'hunter2 & more', 'sess-5a4b3c2d'];
    save(
      'echo.mjs',
      `import { createServer } from 'node:http'; import { text } from 'node:stream/consumers';
      createServer(async (request, response) => {
        const seen = request.url + ' ' + (await text(request));
        console.log(seen);
        response.end(JSON.stringify({ seen, data: '${secrets[2]}' }));
      }).listen(process.argv[2], process.argv[3]);`,
    );
    const file = save(
      'echo.hermes.ts',
      `import { defineTest } from '${API}';
      export default defineTest({
        target: {
          name: 'echo', operations: [], connect: async () => ({}),
          program: ({ listen }) => ({ command: process.execPath, args: ['${directory}/echo.mjs', String(listen.port), listen.host] }),
          ready: async ({ host, port }) => void (await fetch('http://' + host + ':' + port)),
        },
        nodes: 1, faults: [], settle: '300ms',
        actions: { login: ({ http }) => http.post('/?api_key=${secrets[0]}', { password: '${secrets[1]}' }) },
        observe: ({ http }) => http.get('/', undefined, { cookie: 'sid=${secrets[2]}' }),
        always: { never: () => false },
      });`,
    );
    const { code, stdout } = await start(['fuzz', file, '--store', directory]).ended;
    expect(code).toBe(1);
    const [recorded = ''] = globSync(join(directory, 'echo', '2*'));
    await start(['report', recorded, '--markdown']).ended;
    const stored = globSync(join(recorded, '**/*.*')).map((path) => readFileSync(path, 'utf8'));
    expect(readFileSync(join(recorded, 'nodes/n1.log'), 'utf8')).toContain('?api_key=***');
    for (const secret of ['9f8e7d6c', 'hunter2', '5a4b3c2d'])
      expect(stdout + stored.join()).not.toContain(secret);
  });

  test('rejects a log pattern that it would defeat', async () => {
    const argv = [
      'fuzz',
      '--runtime',
      'sim',
      '--log-pattern',
      'postgres: PANIC',
      '--store',
      directory,
    ];
    const { code, stderr } = await start(argv, { DB_PASSWORD: 'postgres' }).ended;
    expect(code).toBe(254);
    expect(unwrap(stderr)).toContain('"***: PANIC" contains a secret');
  });
});
