/** Runs hunts with real worker processes. Each is stopped at an event, so that the machine's speed does not matter. */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { HUNT_WORKER } from '../src/cli/hunt/hunt-session.ts';
import { WorkerPool } from '../src/search/hunt/worker-pool.ts';
import { start } from '../src/cli/start.case.ts';
import type { Recipe } from '../src/search/diagnosis/recipe.ts';
import { describeUntested } from '../src/search/hunt/declarations.ts';
import type { HuntResult } from '../src/search/hunt/hunt-result.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const dir = testDirectory();
const store = join(dir, 'histories');
const env = { CI: '1', HERMES_STATE: join(dir, 'state') };
const hermes = (...argv: string[]) => start(argv, env).ended;
const BUGGY =
  '--runtime sim --protocol abd --bug blind-timestamp --workload register --nodes 3 --ops 150 --time-limit 3 --jobs 1'.split(
    ' ',
  );

const SIGNATURES = ['nonlinearizable: lost write', 'nonlinearizable: stale read'];

function writeTarget(name: string, members: string): string {
  const source = new URL('../src/runner/run/fixtures/defective-target.case.ts', import.meta.url)
    .pathname;
  const imports = `import { defectiveTarget } from ${JSON.stringify(source)};`;
  writeFileSync(join(dir, name), `${imports} export default { ${members} };`);
  return join(dir, name);
}

/** Presses Ctrl-C after this many runs of one class. */
async function huntUntil(runClass: string, count: number, ...flags: string[]) {
  const { child, ended } = start(
    ['hunt', '--seed', '1', '--store', store, '--json', '-v', ...flags],
    env,
  );
  let progress = '';
  child.stderr.on('data', (text: string) => {
    progress += text;
    if (!child.killed && progress.split(new RegExp(`^${runClass}`, 'm')).length > count)
      child.kill('SIGINT');
  });
  const { code, stdout } = await ended;
  return { code, stdout, result: JSON.parse(stdout) as HuntResult };
}

test('fuzz accepts the file of --known, and fails only on other signatures', async () => {
  const known = join(dir, 'fuzz-known.txt');
  const junit = join(dir, 'fuzz-known.xml');
  const flags = [...BUGGY.slice(0, -2), '--allow-missing-faults', '--store', join(dir, 'fuzz')];
  const fuzz = (...seeds: string[]) =>
    hermes('fuzz', ...flags, ...seeds, '--known', known, '--junit', junit);
  writeFileSync(known, 'crash\n');
  const failed = await fuzz('--seeds', '1..6', '--json');
  const seed = String(JSON.parse(failed.stdout).results.at(-1).seed);
  expect([failed.code, (await fuzz('--seed', seed)).code]).toEqual([1, 1]);
  writeFileSync(known, `# reported\n${SIGNATURES.join('\n')}\n`);
  for (const seeds of [
    ['--seed', seed],
    ['--seeds', '1..6'],
  ]) {
    const { code, stdout } = await fuzz(...seeds);
    expect([code, stdout]).toEqual([0, expect.stringMatching(/known +nonlinearizable: /)]);
    expect(readFileSync(junit, 'utf8')).toMatch(/failures="0" errors="0"[^]*<skipped/);
  }
  expect(readFileSync(junit, 'utf8')).toContain('name="seed 6"');
});

test('a run with --known continues after a violation', async () => {
  const known = join(dir, 'stale-read.txt');
  writeFileSync(known, 'nonlinearizable: stale read\n');
  const { stdout } = await hermes(
    ...'fuzz --runtime sim --protocol raft --bug read-from-leader --nodes 3 --ops 200'.split(' '),
    ...'--seed 5 --stop-on-violation --json'.split(' '),
    `--known=${known}`,
    `--store=${join(dir, 'fuzz')}`,
  );
  expect(JSON.parse(stdout).onlineViolation).toMatchObject({ stopped: false });
});

test('finds a bug, keeps three runs of it, and prints commands that repeat it', async () => {
  const junit = join(dir, 'hunt.xml');
  const { code, result } = await huntUntil('failed', 5, ...BUGGY, '--junit', junit);
  expect([code, result.valid, result.interrupted]).toEqual([1, false, true]);
  const signatures = result.groups.map(({ signature }) => signature);
  expect(signatures).toContain(SIGNATURES[0]);
  expect(SIGNATURES).toEqual(expect.arrayContaining(signatures));
  expect(JSON.parse(readFileSync(result.files['result'] as string, 'utf8'))).toEqual(result);
  expect(Math.max(...result.groups.map(({ examples }) => examples.length))).toBe(3);
  const kept = new Set(result.groups.flatMap(({ examples }) => examples.map(({ seed }) => seed)));
  expect(readdirSync(result.files['dir'] as string)).toHaveLength(kept.size + 2);
  expect(readFileSync(junit, 'utf8')).toContain('<failure');
  const [example] = result.groups[0]?.examples ?? [];
  const repeated = await hermes(
    ...(example?.again.split(' ').slice(1) ?? []),
    '--store',
    store,
    '--json',
  );
  expect(repeated.code).toBe(1);
  expect(JSON.parse(repeated.stdout).anomalies).toContainEqual(
    expect.objectContaining({ why: example?.why }),
  );

  await using pool = new WorkerPool(HUNT_WORKER);
  const request = { runtime: 'sim', protocol: 'abd' };
  const task = {
    kind: 'shrink',
    request,
    dir: example?.dir ?? '',
    signature: 'nonlinearizable',
    timeLimitS: 60,
  } as const;
  const shrunk = await pool.perform(task, new AbortController().signal);
  expect(shrunk).toMatchObject({ size: { operations: expect.toSatisfy((count) => count < 10) } });
  expect((await hermes('replay', join(task.dir, 'shrunk'), '--store', store)).code).toBe(1);
});

test('a worker reports why a trial could not be prepared, and remains usable', async () => {
  await using pool = new WorkerPool(HUNT_WORKER);
  const recipe = {} as Recipe;
  const task = {
    kind: 'trial',
    request: { system: './missing.ts' },
    recipe,
    seed: 1,
    store,
  } as const;
  const { signal } = new AbortController();
  await expect(pool.perform(task, signal)).rejects.toThrow('missing.ts');
  await expect(pool.perform({ kind: 'close' }, signal)).resolves.toEqual([]);
});

test('known signatures pass, and shards merge', async () => {
  writeFileSync(join(dir, 'known'), 'nonlinearizable\nfixed long ago\n');
  const flags = [...BUGGY, '--known', join(dir, 'known')];
  const shards = await Promise.all(
    [1, 2].map((part) => huntUntil('failed', 5, ...flags, '--shard', `${part}/2`)),
  );
  const files = shards.map(
    ({ stdout }, i) => (writeFileSync(join(dir, `${i}.json`), stdout), join(dir, `${i}.json`)),
  );
  const [a, b] = shards.map(({ result }) =>
    result.groups.find(({ signature }) => signature === SIGNATURES[0]),
  );
  expect(a?.examples[0]?.seed).not.toBe(b?.examples[0]?.seed);
  const merged = await hermes('merge', ...files, '--json');
  expect([merged.code, JSON.parse(merged.stdout)]).toMatchObject([
    0,
    {
      groups: expect.arrayContaining([
        expect.objectContaining({
          signature: SIGNATURES[0],
          status: 'known',
          count: (a?.count ?? 0) + (b?.count ?? 0),
        }),
      ]),
      knownNotSeen: ['fixed long ago'],
    },
  ]);
});

test('the first run has the extreme server settings, and the result names what the hunt has not tested', async () => {
  const target = writeTarget(
    'knobs.ts',
    `...defectiveTarget('none'), knobs: () => ({ compaction: [{ args: ['every=10'] }, { args: ['every=2000'] }] })`,
  );
  const flags = '--runtime process --time-limit 2 --jobs 1 --no-shrink --log-pattern every=10';
  const anyClass = '(?:passed|failed|suspect|wasted)';
  const { result } = await huntUntil(anyClass, 1, '--target', target, ...flags.split(' '));
  expect(result.groups).toMatchObject([{ status: 'new', shared: { knob: ['every=10'] } }]);
  expect(describeUntested(result.coverage)).toEqual([expect.stringMatching(/^the workloads /)]);
});

test("finds the panic of a user's durable system, and Ctrl-C leaves no cluster (nightly)", async () => {
  const target = writeTarget(
    'target.ts',
    `...defectiveTarget('panics on restart'), survives: { data: 'disk' }, failoverMs: 300`,
  );
  const flags = [
    '--target',
    target,
    '--runtime',
    'process',
    '--workload',
    'register',
    '--nemesis',
    'fitted,kill',
  ];
  const { code, result } = await huntUntil('failed', 1, ...flags, '--jobs', '2');
  expect([code, result.groups[0]?.signature]).toEqual([1, 'crash: panic: corrupt WAL']);
  expect(existsSync(join(result.groups[0]?.examples[0]?.dir ?? '', 'report.html'))).toBe(true);
  const { failures, recipes = [] } = result.diagnosis ?? {};
  expect(failures).toBeGreaterThan(0);
  expect(readdirSync(result.files['dir'] as string)).toHaveLength(
    2 + (result.groups[0]?.examples.length ?? 0) + recipes.length,
  );
  expect(
    readdirSync(env.HERMES_STATE, { recursive: true, encoding: 'utf8' }).filter((name) =>
      name.includes('fuzz-'),
    ),
  ).toEqual([]);
});
