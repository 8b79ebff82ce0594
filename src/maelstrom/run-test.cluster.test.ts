/** Runs correct and buggy node programs under every workload. */
import { mkdtempSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, expect, test } from 'vitest';
import { testDirectory } from '../history/directory.case.ts';
import { analyze, readTest, replayTest, shrinkTest } from './command.ts';
import { type TestResult, runTest } from './run-test.ts';
import { type TestFlags, testOptions } from './test-flags.ts';

const dir = testDirectory();

const DEFAULTS: Omit<TestFlags, 'workload' | 'bin'> = {
  'node-count': 3,
  concurrency: '1n',
  'time-limit': 2,
  rate: '40',
  nemesis: [],
  'nemesis-interval': '10',
  latency: 0,
  'latency-dist': 'constant',
  topology: 'grid',
  'consistency-models': ['strict-serializable'],
  'key-count': 10,
  'max-txn-length': 4,
  'max-writes-per-key': 16,
  seed: '1',
};
const hooks = { signal: new AbortController().signal, note: () => {} };

/** Wraps an example node in a script that uses this test's Node, which the shell might not find. */
function program(name: string): string {
  const path = join(dir, name);
  const source = fileURLToPath(new URL(`../../examples/maelstrom/${name}.ts`, import.meta.url));
  writeFileSync(path, `#!/bin/sh\nexec '${process.execPath}' '${source}' "$@"\n`, { mode: 0o755 });
  return path;
}

function run(
  workload: string,
  name: string,
  more: Partial<TestFlags> = {},
  mistake?: string,
): Promise<TestResult> {
  const flags = { ...DEFAULTS, workload, bin: program(name), ...more };
  const { options } = testOptions(flags, mistake === undefined ? [] : [mistake]);
  const store = mkdtempSync(join(dir, 'store-'));
  return runTest({ test: options, store, quietMs: 1000 }, hooks);
}

test.concurrent.each<[workload: string, program: string, more?: Partial<TestFlags>]>([
  ['echo', 'echo', { 'node-count': 1 }],
  ['unique-ids', 'unique-ids', { availability: 'total' }],
  ['broadcast', 'broadcast', { nemesis: ['partition'], 'nemesis-interval': '0.3' }],
  ['g-set', 'broadcast'],
  ['g-counter', 'counter', { nemesis: ['partition'], 'nemesis-interval': '0.3' }],
  ['pn-counter', 'counter'],
  ['lin-kv', 'registers', { concurrency: '2n' }],
  ['txn-list-append', 'transactions'],
  ['txn-rw-register', 'transactions'],
  ['kafka', 'log', { rate: '20' }],
])('%s: passes a correct node', async (workload, name, more) => {
  const { valid, problems, document } = await run(workload, name, more);
  expect(problems).toEqual([]);
  expect(valid).toBe(true);
  expect(document['stats']).toMatchObject({ 'valid?': true });
});

test.concurrent.each<[string, string, string, string, Partial<TestFlags>?]>([
  ['echo', 'echo', 'wrong', 'echo'],
  ['echo', 'echo', 'chatty', 'never-ok'],
  ['unique-ids', 'unique-ids', 'wrong', 'duplicate-id'],
  [
    'broadcast',
    'broadcast',
    'no-retry',
    'lost',
    { nemesis: ['partition'], 'nemesis-interval': '0.3', rate: '100' },
  ],
  [
    'g-counter',
    'counter',
    'no-retry',
    'wrong-sum',
    { nemesis: ['partition'], 'nemesis-interval': '0.3', rate: '100', latency: 20 },
  ],
  ['lin-kv', 'registers', 'own-reads', 'not-linearizable', { concurrency: '4n', rate: '200' }],
  [
    'txn-list-append',
    'transactions',
    'no-compare',
    'incompatible-order',
    { rate: '200', latency: 5 },
  ],
  ['txn-rw-register', 'transactions', 'no-compare', 'lost-update', { rate: '200', latency: 5 }],
  [
    'kafka',
    'log',
    'no-compare',
    'inconsistent-offsets',
    { rate: '200', latency: 5, 'key-count': 1 },
  ],
])('%s: detects the bug %s %s', async (workload, name, mistake, kind, more) => {
  const { valid, problems } = await run(workload, name, more, mistake);
  expect(valid).toBe(false);
  expect(problems.map((problem) => problem.kind)).toContain(kind);
});

let lossy: TestResult;
beforeAll(async () => {
  const more = { nemesis: ['partition'], 'nemesis-interval': '0.3', rate: '60' };
  lossy = await run('broadcast', 'broadcast', more, 'no-retry');
});

test("writes Maelstrom's files and can check the test again from them", async () => {
  const files = ['history.edn', 'history.txt', 'jepsen.log', 'node-logs', 'results.edn'];
  expect(readdirSync(lossy.dir)).toEqual(expect.arrayContaining(files));
  const latest = join(lossy.dir, '..', '..', 'latest', 'results.edn');
  expect(readFileSync(latest, 'utf8').trim()).toMatch(/:valid\? false}$/);
  const again = await analyze(readTest(lossy.dir));
  expect(again.document).toEqual(lossy.document);
});

test('replay reproduces the recorded responses and detects a different program', async () => {
  const stored = readTest(lossy.dir);
  const same = await replayTest(stored, undefined, hooks);
  expect(same).toMatchObject({ different: 0, first: undefined, missing: 0, valid: false });
  expect(same.answers).toBeGreaterThan(50);
  const echo = await run('echo', 'echo', {}, 'wrong');
  const fixed = await replayTest(
    { ...readTest(echo.dir), test: { ...readTest(echo.dir).test, args: [] } },
    undefined,
    hooks,
  );
  expect(fixed.valid).toBe(true);
  expect(fixed.first).toMatchObject({ recorded: { echo: 'what?' } });
});

test('shrinks a message lost in a partition to one request and one fault', async () => {
  const stored = readTest(lossy.dir);
  const options = { bin: undefined, tries: 1, timeLimitS: 60, problems: lossy.problems };
  const shrunk = await shrinkTest(stored, options, hooks);
  expect(shrunk?.smallest.plan.requests).toHaveLength(1);
  expect(shrunk?.smallest.plan.faults).toHaveLength(1);
  expect(shrunk?.smallest.problems[0]?.kind).toBe('lost');
});

/** Returns the source of a minimal node that runs the given code for each message. */
const nodeSource = (response: string): string => `#!${process.execPath}
const lines = require('node:readline').createInterface({ input: process.stdin });
const say = (src, dest, body) => console.log(JSON.stringify({ src, dest, body }));
let init;
lines.on('line', (line) => {
  const { src, dest, body } = JSON.parse(line);
  ${response}
});`;

/** A node that responds to `init` only after a service has responded to it. */
const CALLS_SERVICE_FIRST = nodeSource(`
  if (body.type === 'init') {
    init = { src, id: body.msg_id };
    say(dest, 'lin-kv', { type: 'write', key: 1, value: 1, msg_id: 9 });
  } else if (body.type === 'write_ok') say(dest, init.src, { type: 'init_ok', in_reply_to: init.id });
  else say(dest, src, { type: 'echo_ok', echo: body.echo, in_reply_to: body.msg_id });`);

/** A node that exits on its first request. */
const EXITS_EARLY = nodeSource(`
  if (body.type === 'init') return say(dest, src, { type: 'init_ok', in_reply_to: body.msg_id });
  console.error('done');
  process.exit(7);`);

test('lets a node send requests before it responds to init', async () => {
  const path = join(dir, 'asks-first');
  writeFileSync(path, CALLS_SERVICE_FIRST, { mode: 0o755 });
  const { valid } = await run('echo', 'echo', { bin: path });
  expect(valid).toBe(true);
});

test('reports a node that is silent, writes garbage or exits, with its last output', async () => {
  const bad = (script: string): string => {
    const path = join(mkdtempSync(join(dir, 'bad-')), 'node');
    writeFileSync(path, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    return path;
  };
  const test = (script: string): Promise<TestResult> => run('echo', 'echo', { bin: bad(script) });
  await expect(test('echo no config >&2; exit 3')).rejects.toThrow(
    /it terminated with exit status 3[^]*no config/,
  );
  const [node, id] = [program('echo'), '{"src":"n0","dest":"nobody","body":{}}'];
  const garbage = await test(`echo 'Hello!'; echo '${id}'; exec '${node}'`);
  expect(garbage.valid).toBe(false);
  expect(garbage.problems[0]?.why).toContain('printed Hello!');
  const path = join(dir, 'short');
  writeFileSync(path, EXITS_EARLY, { mode: 0o755 });
  const short = await run('echo', 'echo', { bin: path });
  expect(short.crashed[0]).toMatchObject({ how: 'with exit status 7', logged: ['done'] });
  await expect(run('echo', 'echo', { bin: '/nope' })).rejects.toThrow('no such file');
});
