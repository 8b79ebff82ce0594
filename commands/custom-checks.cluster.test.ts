/** A user's checkers and models decide the verdict wherever a workload runs, and `hermes check` never loads them. */
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { describe, expect, test } from 'vitest';
import counter from '../examples/counter/target.ts';
import { type Checker, type Fault, fuzz, type FuzzOptions, type Model } from '../src/api.ts';
import { checkArgument } from '../src/checkers/analyze/check-argument.ts';
import { start } from '../src/cli/start.case.ts';
import { surveySystem } from '../src/search/hunt/search-space.ts';
import { makePlan } from '../src/runner/plan/make-plan.ts';
import { prepareTest } from '../src/extensions/extensions.ts';
import { readRun } from '../src/runner/run/results/read-run.ts';
import { restoreSetup } from '../src/extensions/extensions.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import { simulatePlan } from '../src/kv/simulate/simulate-plan.ts';
import { type CheckFlags, toCheckJob } from '../src/report/check-flags.ts';
import register from '../workloads/register.ts';

const store = testDirectory();
const marker = join(store, 'loaded');
mkdirSync(join(store, 'code'));

function save(name: string, text: string): string {
  writeFileSync(join(store, 'code', name), text);
  return join(store, 'code', name);
}

save(
  'never.mjs',
  `import { writeFileSync } from 'node:fs';
  writeFileSync(${JSON.stringify(marker)}, '');
  export default {
    name: 'never',
    check: ({ events }) => ({ valid: false, anomalies: [{ why: 'No.', operations: events.slice(0, 1).map((e) => e.index) }] }),
  };`,
);

const FINE = `{ name: 'fine', check: () => ({ valid: true }) }`;
const REGISTER = `{
  name: 'mine', init: null, key: String,
  step: (s, { f, value }, result) => f === 'write' ? value : result.type !== 'ok' || result.value === s ? s : undefined,
}`;

function workload(name: string, members: string): string {
  const text = `export default {
    name: 'mine', needs: ['read', 'write'], checks: ['linearizable'], mix: {}, init: () => ({ n: 0 }),
    next: (s, { key }) => (++s.n % 2 ? { f: 'write', key, value: s.n } : { f: 'read', key, value: null }),
    ${members}
  };`;
  return save(`${name}.mjs`, text);
}

const failing = workload('failing', `checks: ['linearizable', './never.mjs']`);
const passing = workload('passing', `checks: ['linearizable', ${FINE}], model: ${REGISTER}`);

function simulate(options: FuzzOptions): ReturnType<typeof fuzz> {
  return fuzz({
    runtime: 'sim',
    nodes: 3,
    ops: 100,
    nemesis: ['none'],
    seed: 1,
    store,
    ...options,
  });
}

async function hermes(...args: string[]) {
  const { stdout, stderr, code } = await start([...args, '--store', store, '--json']).ended;
  expect(stdout, stderr).not.toBe('');
  return { ...JSON.parse(stdout), code };
}

async function check(run: string, flags: Partial<CheckFlags> = {}) {
  const job = toCheckJob({ algorithm: 'auto', ...flags });
  const limits = { timeLimitS: 60, memoryMb: undefined };
  return (await checkArgument(run, { ...job, store, limits })).document;
}

const SIM = ['--runtime', 'sim', '--nodes', '3', '--ops', '50', '--nemesis', 'none'];
const NEVER = { valid: false, anomalies: [{ type: 'never' }] };

describe('a checker that always fails', () => {
  test('makes a run on real processes invalid', async () => {
    const options = { runtime: 'process', nodes: 1, workload: failing };
    expect((await simulate(options)).verdict).toMatchObject(NEVER);
  });

  test('fails a batch, a replay and a shrunk plan', async () => {
    const batch = await hermes('fuzz', ...SIM, '--workload', failing, '--seeds', '1..2');
    expect(batch).toMatchObject({ valid: false, code: 1 });
    const { dir } = await simulate({ workload: failing });
    expect(await hermes('replay', dir)).toMatchObject({ ...NEVER, replay: { same: true } });
    expect(await hermes('shrink', dir)).toMatchObject({ anomaly: 'never', after: { faults: 0 } });
  });

  test('is not loaded by hermes check, which keeps its finding', async () => {
    const { dir } = await simulate({ workload: failing });
    rmSync(marker, { force: true });
    expect(await hermes('check', dir)).toMatchObject({ ...NEVER, evidence: [{ index: 0 }, {}] });
    rmSync(join(dir, 'results.json'));
    expect(await hermes('check', dir)).toMatchObject({ reason: 'skipped-check', code: 2 });
    expect(existsSync(marker)).toBe(false);
  });
});

test('hermes check says valid only with all custom checks of the run', async () => {
  const { verdict, dir } = await simulate({ workload: passing });
  expect(verdict).toMatchObject({ valid: true, keys: 10, properties: [{ name: 'fine' }] });
  expect((await check(dir)).why).toMatch(/"fine".*"mine".*--checker FILE and --model FILE/);
  const partial: Partial<CheckFlags>[] = [
    { checker: [passing] },
    { model: passing },
    { checker: ['linearizable'], model: 'register' },
    { checker: ['stats', passing], model: passing },
  ];
  for (const flags of partial) expect((await check(dir, flags)).reason).toBe('skipped-check');
  expect((await check(dir, { checker: [passing], model: passing })).valid).toBe(true);
});

describe('a custom model', () => {
  test.each([
    ['rejects a correct store', `{ ...${REGISTER}, init: 7 }`, false],
    [
      'shares its state if it has one partition',
      `{ ...${REGISTER}, partition: () => 'all' }`,
      false,
    ],
    ['may be a file', `'${save('register.mjs', `export default ${REGISTER}`)}'`, true],
  ])('%s', async (name, model, valid) => {
    const file = workload(name.replaceAll(' ', '-'), `model: ${model}`);
    expect((await simulate({ workload: file })).verdict.valid).toBe(valid);
  });

  test('replaces the built-in one, also in the online check', async () => {
    const anything = `{ name: 'any', init: 0, key: String, nondeterministic: true, step: () => [0] }`;
    const run = async (name: string, members: string) => {
      const file = workload(name, `initial: 7, ${members}`);
      return (await simulate({ workload: file, stopOnViolation: true })).verdict.valid;
    };
    expect(await run('built-in', '')).toBe(false);
    expect(await run('anything', `model: ${anything}`)).toBe(true);
  });
});

test('a checker that throws or never returns makes the run unknown', async () => {
  const throwing = workload('throwing', `checks: [{ name: 'x', check: () => missing }]`);
  const endless = workload('endless', `checks: [{ name: 'x', check() { for (;;); } }]`);
  expect((await simulate({ workload: throwing })).verdict).toMatchObject({
    reason: 'crashed-check',
    why: expect.stringContaining('throwing.mjs:4'),
  });
  const { verdict } = await simulate({ workload: endless, checkTimeLimitS: 0.1 });
  expect(verdict).toMatchObject({ valid: 'unknown', reason: 'time' });
});

test.each(
  [
    ["checks: [{ name: 'x' }]", /the checker has no function check\(\)/],
    ['checks: [() => true]', /a checker must be a name, a path or an object/],
    ["checks: ['./absent.mjs']", /code.absent\.mjs cannot be read/],
    [`checks: [${FINE}, ${FINE}]`, /two checkers are named "fine"/],
    [`checks: ['stats'], model: ${REGISTER}`, /no checker would apply the model "mine"/],
  ].map((row, i) => [...row, i] as [string, RegExp, number]),
)('rejects %s', async (members, message, i) => {
  await expect(simulate({ workload: workload(`bad${i}`, members) })).rejects.toThrow(message);
});

describe('--checker and --model', () => {
  const never = relative('.', join(store, 'code', 'never.mjs'));

  test('are stored in the plan with hashes, and apply to a shrunk plan', async () => {
    const model = save('flag.mjs', `export default ${REGISTER}`);
    const flags = [
      '--workload',
      'register',
      '--checker',
      `linearizable,${never}`,
      '--model',
      model,
    ];
    const { files, anomalies, again } = await hermes('fuzz', ...SIM, ...flags);
    expect({ anomalies, again }).toMatchObject({
      anomalies: NEVER.anomalies,
      again: expect.stringContaining(never),
    });
    const { plan } = await readRun(files.dir, store);
    const sha256 = expect.stringMatching(/^[\da-f]{64}$/);
    expect(plan.checkFlags).toEqual({ checkers: ['linearizable', resolve(never)], model });
    expect(plan.checkFiles).toEqual([
      { path: resolve(never), sha256 },
      { path: model, sha256 },
    ]);
    expect((await simulatePlan(plan)).verdict).toMatchObject(NEVER);
    const { context } = await restoreSetup(plan, undefined);
    expect(context.workload).toMatchObject({
      checks: ['linearizable', { name: 'never' }],
      model: { name: 'mine' },
    });
  });

  test('restrict a hunt to one workload', async () => {
    const { space } = await surveySystem(await prepareTest({ runtime: 'sim', checkers: [never] }));
    expect(space.workloads.map(({ name }) => name)).toEqual(['rmw']);
  });

  test('apply even if the mode promises less, with a caveat', async () => {
    const request = {
      runtime: 'sim',
      protocol: 'zab',
      workload: 'register',
      checkers: ['linearizable'],
    };
    const { context } = await prepareTest(request);
    const mode = context.modes.find(({ promises }) => !promises.includes('linearizable'))?.name;
    expect(makePlan({ ...request, mode }, 1, context)).toMatchObject({
      checks: ['linearizable'],
      caveat: expect.stringContaining('--checker asks for linearizable'),
    });
  });

  test.each<[FuzzOptions, RegExp]>([
    [{ checker: 'linearisable' }, /--checker: unknown checker "linearisable"/],
    [{ checker: 'elle' }, /none of the checkers elle applies/],
    [{ model: 'counter', checker: 'stats' }, /none of the checkers stats applies/],
  ])('reject %j', async (options, message) => {
    await expect(simulate(options)).rejects.toThrow(message);
  });
});

describe('fuzz() with objects', () => {
  const never: Checker = { name: 'never', check: () => ({ valid: false, anomalies: [] }) };

  test('runs them, and says that the run cannot be replayed', async () => {
    const pause = { kind: 'pause', atNs: 0, forNs: 1e8, nodes: ['n2'] } as Partial<Fault> as Fault;
    const model: Model<number> = { name: 'any', init: 0, step: () => 0, key: String };
    const { verdict, dir } = await simulate({
      workload: register,
      nemesis: { name: 'once', schedule: () => [pause] },
      checker: ['linearizable', never, { ...never, name: 'again' }],
      model,
    });
    expect(verdict).toMatchObject({ anomalies: [{ type: 'never' }, { type: 'again' }] });
    const { plan, results } = await readRun(dir, store);
    expect(plan.faults).toMatchObject([pause]);
    const cause = /cannot be replayed, because.*\(workload, nemesis, checker, model\)/;
    expect(results?.again).toMatch(cause);
    for (const command of ['replay', 'shrink']) {
      const { stderr, code } = await start([command, dir]).ended;
      expect(stderr.replaceAll(/\s+/g, ' ')).toMatch(cause);
      expect(code).toBe(254);
    }
  });

  test('starts the nodes of a target', async () => {
    const { verdict, dir } = await simulate({
      runtime: 'process',
      nodes: 1,
      ops: 100,
      keys: 1,
      concurrency: 1,
      target: counter,
    });
    expect(verdict.valid).toBe(true);
    expect((await readRun(dir, store)).plan).toMatchObject({
      system: counter.name,
      objects: ['target'],
    });
  });

  test.each<[object, RegExp]>([
    [{ target: { name: 'x' } }, /fuzz\(\): the target has no "operations"/],
    [{ workload: { ...register, mix: [] } }, /"mix" of the workload must be/],
    [
      { workload: { ...register, next: () => JSON.parse('{') } },
      /test\.ts:\d+: the workload's next/,
    ],
    [{ nemesis: [{ name: 'x' }] }, /the nemesis has no function schedule/],
    [{ model: { name: 'x' } }, /the model has no "init"/],
    [{ checker: never, exact: true }, /can load only files/],
  ])('rejects mistake %#', async (options, message) => {
    await expect(simulate(options)).rejects.toThrow(message);
  });
});
