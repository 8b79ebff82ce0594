/** A test file runs against a service that is already running, through the built command and the library. */
import { once } from 'node:events';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join, resolve } from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Definite, defineTest, explain, fuzz, type HttpResponse, type Test } from '../src/api.ts';
import { type Ended, start } from '../src/cli/start.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const directory = testDirectory();
const TOKEN = 'c2VjcmV0LXRva2VuLTQ3MTE';
const SHORT = { timeLimit: 1, store: directory, seed: 1 };

/** Each key has a list. `/racy` appends to a stale copy, `/late` appends after a delay, and `/lossy` may drop the element. */
const lists = new Map<string, number[]>();
let isDropping = false;

async function handle(request: IncomingMessage): Promise<[number, unknown]> {
  const [, route, key = ''] = (request.url as string).split(/[/?]/);
  if (route === 'drop') return [200, (isDropping = request.method === 'PUT')];
  if (route === 'echo') return [200, `signed in with ${request.headers.authorization}`];
  if (route === 'conflict') return [409, 'conflict'];
  if (request.method === 'GET') return lists.has(key) ? [200, lists.get(key)] : [404, 'missing'];
  if (request.method === 'DELETE') return [200, lists.delete(key)];
  const id = (await json(request)) as number;
  const append = (list = lists.get(key) ?? []): unknown => lists.set(key, [...list, id]);
  const stale = lists.get(key) ?? [];
  await sleep(3);
  if (route === 'late') setTimeout(append, 1500);
  else if (route === 'racy') append(stale);
  else if (route !== 'lossy' || !isDropping) append();
  return [200, null];
}

const server = createServer(async (request, response) => {
  const [status, body] = await handle(request).catch(() => [500, null] as const);
  response.writeHead(status, { 'X-Method': request.method }).end(JSON.stringify(body));
});
let address = '';
beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterAll(() => void server.close());

const COMPLETE = `({ ok, state }) => ok.every(({ id }) => state?.includes(id) === true)`;

function save(name: string, members: string): string {
  const file = join(directory, `${name}.hermes.ts`);
  const text = `import { defineTest } from '${resolve('dist/src/api.js')}';
export default defineTest({
  ${members}
  address: '${address}',
  observe: ({ http, key }) => http.get('/lists/' + key),
});`;
  writeFileSync(file, text);
  return file;
}

function run(file: string, ...flags: string[]): Promise<Ended> {
  return start(['fuzz', file, '--seed', '1', '--store', directory, ...flags]).ended;
}

function findRun(name: string): string {
  return globSync(join(directory, name, '2*')).toSorted()[0] as string;
}

const unwrap = (text: string): string => text.replaceAll(/\s+/g, ' ');

function appendTo(route: string, members: Partial<Test> = {}): Test {
  return defineTest({
    address,
    actions: { append: ({ http, key, id }) => http.post(`/${route}/${key}`, id) },
    observe: ({ http, key }) => http.get(`/lists/${key}`),
    always: {
      complete: ({ ok, state }) =>
        ok.every(({ action, id }) => action !== 'append' || state?.includes(id) === true),
    },
    settle: '600ms',
    ...members,
  });
}

describe('the command', () => {
  test('finds a race, and check and replay repeat the verdict', async () => {
    const file = save(
      'racy',
      `actions: { append: ({ http, key, id }) => http.post('/racy/' + key, id) },
       always: { 'no <element> is lost': ${COMPLETE} }, settle: '100ms',`,
    );
    const junit = join(directory, 'racy.xml');
    const { code, stdout, stderr } = await run(file, '--junit', junit);
    expect(code).toBe(1);
    expect(unwrap(stdout)).toMatch(/"no <element> is lost" was false for \d+ keys?\. These calls/);
    expect(unwrap(stdout + stderr)).toContain('will remain in the service');
    expect(readFileSync(junit, 'utf8')).toContain('no &lt;element&gt; is lost');
    const recorded = findRun('racy');
    expect(readFileSync(join(recorded, 'report.html'), 'utf8')).not.toContain('<element>');
    for (const command of ['check', 'replay']) {
      const repeated = await start([command, recorded]).ended;
      expect(repeated.stdout).toContain('no <element> is lost');
    }
  });

  test('heals a custom fault, blames it, and removes the data', async () => {
    const file = save(
      'lossy',
      `actions: { append: ({ http, key, id }) => http.post('/lossy/' + key, id) },
       always: { complete: ${COMPLETE} },
       faults: [{ name: 'drop writes', duration: '20s',
         start: ({ http }) => http.put('/drop'), stop: ({ http }) => http.delete('/drop') }],
       teardown: ({ http, keys }) => Promise.all(keys.map((key) => http.delete('/lists/' + key))),`,
    );
    const { code, stdout } = await run(file, '--no-report');
    expect(code).toBe(1);
    expect(unwrap(stdout)).toContain('and the violation, there was "drop writes"');
    expect(isDropping).toBe(false);
    const [, prefix] = /\((\S+)-\d+\)/.exec(stdout) as string[];
    expect([...lists.keys()].filter((key) => key.startsWith(prefix as string))).toEqual([]);
  });

  test('ends at a programming error, and names its line', async () => {
    const file = save('typo', `actions: { append: ({ key }) => htp.post(key) },`);
    const { code, stderr } = await run(file);
    expect(code).toBe(254);
    expect(unwrap(stderr)).toMatch(/typo\.hermes\.ts:3\b/);
    expect(stderr).toContain('htp is not defined');
  });

  test('outlives actions that hang, throw a string or leave handles open', async () => {
    const file = save(
      'unruly',
      `timeout: '1s', settle: '600ms',
       connect: () => void setInterval(() => {}, 1000),
       actions: { async append({ http, key, id }) {
         if (id % 10 === 1) await new Promise(() => {});
         if (id % 10 === 2) throw 'text';
         if (id % 10 === 3) void Promise.reject(new Error('stray'));
         await http.post('/safe/' + key, id);
       } },
       always: { complete: ${COMPLETE} },`,
    );
    const { code, stdout } = await run(file, '--ops', '100', '--json', '--no-report');
    expect(code, stdout).toBe(0);
    expect(JSON.parse(stdout).outcomes.info).toBeGreaterThan(1);
  });

  test('rejects a misspelled member', async () => {
    const { code, stderr } = await run(save('member', `actions: { a() {} }, allways: {},`));
    expect(code).toBe(254);
    expect(unwrap(stderr)).toContain('a test has no member "allways". Did you mean always?');
  });
});

describe('the library', () => {
  test('passes a correct service, and stores no credential', async () => {
    const signIn = { authorization: `Bearer ${TOKEN}` };
    const { actions } = appendTo('safe');
    const { verdict, dir } = await fuzz(
      appendTo('safe', {
        actions: { ...actions, signIn: ({ http }) => http.post('/echo', {}, signIn) },
      }),
      { ...SHORT, ops: 200, timeLimit: 60 },
    );
    expect(verdict, explain(verdict)).toMatchObject({ valid: true });
    expect(verdict).not.toHaveProperty('weak', true);
    expect(readFileSync(join(dir, 'history.jsonl'), 'utf8')).toContain('signed in with Bearer');
    for (const file of globSync(join(dir, '*.*')))
      expect(readFileSync(file, 'utf8')).not.toContain(TOKEN);
    const replay = await start(['replay', dir]).ended;
    expect(unwrap(replay.stderr)).toContain('cannot be replayed');
  });

  test('replays a test that is the export of its file, with the options that differ', async () => {
    const file = save(
      'exported',
      `actions: { append: ({ http, key, id }) => http.post('/racy/' + key, id) },
       always: { complete: ${COMPLETE} }, concurrency: 6, keys: 2,`,
    );
    const { default: exported } = await import(file);
    const { verdict, dir } = await fuzz({ ...exported, keys: 3 }, SHORT);
    expect(explain(verdict)).toMatch(/^ {2}id \d+, append: ok\n(?:.*\n)* {2}state of \S+: \[\d/m);
    const { again } = JSON.parse(readFileSync(join(dir, 'results.json'), 'utf8'));
    expect(again).toBe(`hermes fuzz ${file} --keys 3 --time-limit 1 --seed 1`);
  });

  test('gives the status and headers of a response and of an error', async () => {
    const seen = new Set<string>();
    const describeResponse = ({ status, headers }: HttpResponse) =>
      `${status} ${headers['x-method']}`;
    const subject = appendTo('safe', {
      async prepare({ http }) {
        seen.add(describeResponse(await http.request('head', '/echo')));
        seen.add(await http.post('/conflict').catch(describeResponse));
      },
    });
    await fuzz(subject, SHORT);
    expect([...seen]).toEqual(['200 HEAD', '409 POST']);
  });

  test('counts an HTTP error as a failure only if the action did nothing else', async () => {
    const outcomes = new Set<string>();
    const { actions } = appendTo('safe');
    const subject = appendTo('safe', {
      actions: {
        ...actions,
        alone: ({ http }) => http.post('/conflict'),
        afterRead: ({ http }) => http.get('/echo').then(() => http.post('/conflict')),
        afterWrite: ({ http }) => http.post('/echo').then(() => http.post('/conflict')),
        withClient: ({ http, client }) => http.post('/conflict', client),
        declared: ({ http }) => http.post('/echo').then(() => Promise.reject(new Definite('no'))),
      },
      always: {
        collect({ failed, indeterminate }) {
          for (const [type, calls] of Object.entries({ failed, indeterminate }))
            for (const { action } of calls) outcomes.add(`${action} ${type}`);
          // Altered copies are evaluated only for an assertion that holds.
          return false;
        },
      },
    });
    await fuzz(subject, { ...SHORT, stopOnViolation: false });
    expect([...outcomes].toSorted()).toEqual([
      'afterRead failed',
      'afterWrite indeterminate',
      'alone failed',
      'declared failed',
      'withClient indeterminate',
    ]);
  });

  test('waits for a late effect', async () => {
    const { always: eventually = {} } = appendTo('late');
    const { verdict } = await fuzz(
      appendTo('late', { settle: '3s', always: {}, eventually }),
      SHORT,
    );
    expect(verdict, explain(verdict)).toMatchObject({ valid: true });
  });

  test('says how long it waited for an effect that never came', async () => {
    const { always: eventually = {} } = appendTo('safe');
    const subject = appendTo('safe', { observe: () => [], always: {}, eventually });
    const { verdict } = await fuzz(subject, SHORT);
    expect(explain(verdict)).toMatch(/^invalid.*had waited [\d.]+ m?s .* needs a longer "settle"/s);
  });

  test.for<[string, Partial<Test>, string]>([
    ['checks nothing', { always: {}, atomic: false }, 'nothing-to-check'],
    ['has one client', { concurrency: 1 }, 'nothing-to-check'],
    ['never reaches a situation', { sometimes: { never: () => false } }, 'nothing-to-check'],
    ['has an assertion that throws', { always: { a: ({ state }) => state.x.y } }, 'crashed-check'],
    [
      'observes a state that keeps changing',
      { observe: () => Math.random(), always: { a: ({ state }) => state < 1 } },
      'not-settled',
    ],
    [
      'has an action that never succeeds',
      { actions: { a: ({ http }) => http.post('/conflict') } },
      'no-response',
    ],
    [
      'has a fault without effect',
      { faults: [{ name: 'idle', duration: '10ms', start: async () => {} }] },
      'fault-not-applied',
    ],
  ])('is unknown if the test %s', async ([, members, reason]) => {
    const { verdict } = await fuzz(appendTo('safe', members), SHORT);
    expect(verdict, explain(verdict)).toMatchObject({ valid: 'unknown', reason });
  });

  test('marks the pass of an assertion that cannot fail as weak', async () => {
    const { verdict } = await fuzz(appendTo('safe', { always: { trivial: () => true } }), SHORT);
    expect(verdict).toMatchObject({ valid: true, weak: true });
  });

  test('applies a checker beside the assertions', async () => {
    const checker = {
      name: 'mine',
      check: () => ({
        valid: false as const,
        anomalies: [{ type: 'mine', why: 'It says so.', operations: [] }],
      }),
    };
    const { verdict } = await fuzz(appendTo('safe', { checks: [checker] }), SHORT);
    expect(verdict.valid).toBe(false);
    expect(verdict.properties).toContainEqual(
      expect.objectContaining({ name: 'complete', valid: true }),
    );
  });
});
