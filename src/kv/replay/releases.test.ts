/**
 * Opens the runs of the built-in store that each release has recorded. The traces of 953d43a and ab916fc are reduced to
 * their boot, input and output records, and the former to its first 6.2 s.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { extract } from 'tar';
import { expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { fuzzRun } from '../../runner/fuzz-run.ts';
import { prepareTest } from '../../extensions/extensions.ts';
import { readRun } from '../../runner/run/results/read-run.ts';
import { diagramRun } from './diagram-run.ts';
import { replayTrace } from './replay-trace.ts';

const store = testDirectory();
const DEV = fileURLToPath(new URL('../../../bin/dev.js', import.meta.url));

async function unpack(release: string): Promise<string> {
  const cwd = join(store, release);
  mkdirSync(cwd, { recursive: true });
  const file = fileURLToPath(new URL(`recorded/${release}.tar.gz`, import.meta.url));
  await extract({ file, cwd });
  return cwd;
}

function hermes(...args: string[]): { status: number | null; stdout: string } {
  return spawnSync(process.execPath, [DEV, ...args], { encoding: 'utf8' });
}

function replay(...args: string[]): ReturnType<typeof hermes> {
  return hermes('replay', ...args, '--store', store);
}

function rewrite(file: string, from: string | RegExp, to: string): void {
  writeFileSync(file, readFileSync(file, 'utf8').replaceAll(from, to));
}

test.each([
  ['953d43a', '.', 0, 'are linearizable'],
  ['055db73', '.', 0, 'are linearizable'],
  ['ab916fc', 'raft', 0, 'n1 (term 1), n3 (term 3)'],
  ['ab916fc', 'stale', 1, 'at the read of key 0 (event 238)'],
])(
  'the run of %s in %s keeps its verdict and gets a report',
  async (release, name, code, text) => {
    const run = join(await unpack(release), name);
    expect(hermes('check', run).status).toBe(code);
    hermes('report', run);
    expect(readFileSync(join(run, 'report.html'), 'utf8')).toContain(text);
  },
  60_000,
);

test("the plan and the results of the first release have today's fields", async () => {
  const { plan, results } = await readRun(await unpack('953d43a'), store);
  expect(plan.revision).toBe(0);
  expect(results).toMatchObject({ finalReads: 0, onlineViolation: null, deferredChecks: [] });
  expect(results).not.toHaveProperty('judgedLate');
  expect(Object.keys(results?.longestFaultMs ?? {})).toEqual([
    ...new Set(results?.faults.flatMap(({ kind, bitten }) => (bitten ? kind : []))),
  ]);
});

test.each([
  [['simulated-1.json', 'simulated-2.json'], true],
  [['real-1.json', 'real-2.json'], true],
  [['hunt.json'], 'unknown'],
])(
  '%j of ab916fc can be merged',
  async (names, valid) => {
    const dir = await unpack('ab916fc');
    const { stdout } = hermes('merge', ...names.map((name) => join(dir, name)), '--json');
    expect(JSON.parse(stdout)).toMatchObject({ valid });
    expect(stdout).not.toContain('judgedLate');
  },
  60_000,
);

test('a simulated run of ab916fc fails again', async () => {
  expect(replay(join(await unpack('ab916fc'), 'stale')).status).toBe(1);
}, 60_000);

test.for([
  { release: 'ab916fc', name: 'traced', recorded: 8 },
  { release: '055db73', name: '', recorded: 0 },
  { release: '953d43a', name: '', recorded: 0 },
])('a trace of $release deviates under older rules', async ({ release, name, recorded }) => {
  const { valid, deviations } = await replayTrace(join(await unpack(release), name), store);
  expect(valid).toBe('unknown');
  // The first heartbeat of each incarnation now has further fields.
  for (const deviation of deviations)
    expect(deviation).toMatchObject({ step: 0, revision: { recorded } });
});

test('the verification of an older trace exits with 2', async () => {
  const { status, stdout } = replay(await unpack('953d43a'), '--verify-trace');
  expect(stdout).toContain('recorded under older rules');
  expect(status).toBe(2);
}, 60_000);

test('the same deviation under the current revision is invalid', async () => {
  const run = await unpack('953d43a');
  const { deviations } = await replayTrace(run, store);
  const current = `"type":"boot","revision":${deviations[0]?.revision?.current}`;
  rewrite(join(run, 'trace.jsonl'), '"type":"boot"', current);
  expect(await replayTrace(run, store)).toMatchObject({ valid: false });
});

test('a simulated run from another version is unknown if its replay diverges', async () => {
  const setup = await prepareTest({ runtime: 'sim', nodes: 3, ops: 20, nemesis: ['none'] });
  const never = new AbortController().signal;
  const check = { timeLimitS: undefined, memoryMb: undefined };
  const { directory, results } = await fuzzRun(
    setup,
    1,
    { store, keep: 'never', allowMissingFaults: true, check, interrupt: never, abort: never },
    {},
  );
  rewrite(directory.results, results.traceHash as string, '0'.repeat(16));
  rewrite(directory.plan, /"version": "[^"]*"/g, '"version": "0.0.1"');
  const { status, stdout } = replay(directory.dir);
  expect(stdout).toContain('another version');
  expect(status).toBe(2);
}, 60_000);

test('the replay of a traced run can be drawn', async () => {
  const flags = 'fuzz --runtime sim --nodes 3 --ops 20 --nemesis none --seed 2 --trace'.split(' ');
  spawnSync(process.execPath, [DEV, ...flags, '--store', store]);
  expect(replay().stdout).toContain('identical');
  expect((await diagramRun({ run: undefined, store })).text).toContain('INV');
}, 60_000);
