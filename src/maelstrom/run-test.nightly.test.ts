/** Runs correct and buggy node programs under every workload. */
import { mkdtempSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, expect, test } from 'vitest';
import { testDirectory } from '../history/directory.case.ts';
import { analyze, readTest, replayTest, shrinkTest } from './command.ts';
import type { PlannedFault } from './nemesis.ts';
import type { PlannedRequest } from './plan.ts';
import { type RunOptions, type TestResult, runTest } from './run-test.ts';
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
const SINGLE = { 'node-count': 1, 'time-limit': 1 };
const hooks = { signal: new AbortController().signal, note: () => {} };

/** Wraps an example node in a script that uses this test's Node, which the shell might not find. */
function program(name: string): string {
  const path = join(dir, name);
  const source = fileURLToPath(new URL(`../../examples/maelstrom/${name}.ts`, import.meta.url));
  writeFileSync(path, `#!/bin/sh\nexec '${process.execPath}' '${source}' "$@"\n`, { mode: 0o755 });
  return path;
}

function runOptions(
  workload: string,
  name: string,
  more: Partial<TestFlags> = {},
  bug?: string,
): RunOptions {
  const flags = { ...DEFAULTS, workload, bin: program(name), ...more };
  const { options } = testOptions(flags, bug === undefined ? [] : [bug]);
  return { test: options, store: mkdtempSync(join(dir, 'store-')), quietMs: 1000 };
}

function run(...args: Parameters<typeof runOptions>): Promise<TestResult> {
  return runTest(runOptions(...args), hooks);
}

test.each<[workload: string, program: string, more?: Partial<TestFlags>]>([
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

function expectProblem({ valid, problems }: TestResult, kind: string): void {
  expect(valid).toBe(false);
  expect(problems.map((problem) => problem.kind)).toContain(kind);
}

test.each([
  ['echo', 'wrong', 'echo', 1],
  ['echo', 'chatty', 'never-ok', 1],
  ['unique-ids', 'wrong', 'duplicate-id', 2],
])('%s: detects the bug %s', async (workload, bug, kind, nodes) => {
  expectProblem(await run(workload, workload, { 'node-count': nodes }, bug), kind);
});

// The remaining bugs need a particular order of events, which a random run may miss, so their tests use fixed plans.

const request = (client: number, f: string, value: unknown, at = 0): PlannedRequest => ({
  client,
  at,
  f,
  value,
});

const partition = (at: number, until: number): PlannedFault => ({
  fault: 'partition',
  kind: 'one',
  links: { n0: ['n1'], n1: ['n0'] },
  at,
  until,
});

test.each([
  ['broadcast', 'broadcast', 'broadcast', 'lost'],
  ['g-counter', 'counter', 'add', 'wrong-sum'],
])('%s: detects the bug no-retry', async (workload, name, f, kind) => {
  // A node sends an update to its peer before it responds, and the partition lasts until that response. The update is
  // therefore lost, and there is no later one that could repair the loss.
  const plan = { requests: [request(0, f, 1, 50)], faults: [partition(0, 100_000)] };
  const acknowledged = new AbortController();
  const result = await runTest(
    { ...runOptions(workload, name, { 'node-count': 2 }, 'no-retry'), plan },
    {
      ...hooks,
      signal: acknowledged.signal,
      progress: ({ ok }) => (ok > 0 ? acknowledged.abort() : undefined),
    },
  );
  expectProblem(result, kind);
});

test('lin-kv: detects the bug own-reads', async () => {
  // The node remembers its writes but not its compare-and-sets, so the read is stale.
  const requests = [
    request(0, 'write', [0, 1]),
    request(0, 'cas', [0, [1, 2]]),
    request(0, 'read', [0, null]),
  ];
  const flags = { 'node-count': 1, concurrency: '2n' };
  const options = runOptions('lin-kv', 'registers', flags, 'own-reads');
  const result = await runTest({ ...options, plan: { requests, faults: [] } }, hooks);
  expectProblem(result, 'not-linearizable');
});

const READ = ['r', 0, null];

test.each<[string, string, string, string, (value: number) => unknown]>([
  ['txn-list-append', 'transactions', 'incompatible-order', 'txn', (n) => [['append', 0, n], READ]],
  ['txn-rw-register', 'transactions', 'lost-update', 'txn', (n) => [READ, ['w', 0, n]]],
  ['kafka', 'log', 'inconsistent-offsets', 'send', (n) => [['send', '0', n]]],
])('%s: detects the bug no-compare', async (workload, name, kind, f, steps) => {
  // Both requests are queued on one node's stdin ahead of any response from lin-kv, so both read the initial state.
  const requests = [request(0, f, steps(1)), request(1, f, steps(2))];
  const options = runOptions(workload, name, { 'node-count': 1, concurrency: '2n' }, 'no-compare');
  expectProblem(await runTest({ ...options, plan: { requests, faults: [] } }, hooks), kind);
});

let lossy: TestResult;
beforeAll(async () => {
  const requests = Array.from({ length: 60 }, (_, i) => request(i % 2, 'broadcast', i, 20 * i));
  const plan = { requests, faults: [partition(10, 1000), partition(1100, 1300)] };
  const options = runOptions('broadcast', 'broadcast', { 'node-count': 2 }, 'no-retry');
  lossy = await runTest({ ...options, plan }, hooks);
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
  const echo = await run('echo', 'echo', SINGLE, 'wrong');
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

  // No search can reach this size, so the earlier result must be kept.
  writeFileSync(join(lossy.dir, 'shrunk/plan.json'), '{"requests": [], "faults": []}');
  const stop = new AbortController();
  const larger = await shrinkTest(stored, options, {
    ...hooks,
    signal: stop.signal,
    note: () => stop.abort(),
  });
  expect(larger?.smallest.dir).toBe(join(lossy.dir, 'shrunk-2'));
  expect(readTest(join(lossy.dir, 'shrunk')).plan.requests).toEqual([]);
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
  const { valid } = await run('echo', 'echo', { ...SINGLE, bin: path });
  expect(valid).toBe(true);
});

test('reports a node that is silent, writes garbage or exits, with its last output', async () => {
  const bad = (script: string): string => {
    const path = join(mkdtempSync(join(dir, 'bad-')), 'node');
    writeFileSync(path, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    return path;
  };
  const test = (script: string): Promise<TestResult> =>
    run('echo', 'echo', { ...SINGLE, bin: bad(script) });
  await expect(test('echo no config >&2; exit 3')).rejects.toThrow(
    /it terminated with exit status 3[^]*no config/,
  );
  const node = program('echo');
  const id = '{"src":"n0","dest":"nobody","body":{}}';
  const garbage = await test(`echo 'Hello!'; echo '${id}'; exec '${node}'`);
  expect(garbage.valid).toBe(false);
  expect(garbage.problems[0]?.why).toContain('printed Hello!');
  const path = join(dir, 'short');
  writeFileSync(path, EXITS_EARLY, { mode: 0o755 });
  const short = await run('echo', 'echo', { ...SINGLE, bin: path });
  expect(short.crashed[0]).toMatchObject({ how: 'with exit status 7', logged: ['done'] });
  await expect(run('echo', 'echo', { bin: '/nope' })).rejects.toThrow('no such file');
});
