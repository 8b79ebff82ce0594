import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { createRunIn } from '../../history/store.ts';
import { usePrivateStateDirectory } from '../../cluster/lab.case.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import { prepareTest } from '../../extensions/extensions.ts';
import type { FuzzResult } from '../../runner/fuzz-types.ts';
import { RoundRunner } from './round-runner.ts';

const state = usePrivateStateDirectory();
const store = testDirectory();
const rounds = new RoundRunner();
afterEach(async () => {
  await rounds.close();
  expect([...rounds.left, ...readdirSync(store).filter((name) => name.startsWith('.'))]).toEqual(
    [],
  );
});
afterAll(() => state.remove());

const nemesis = join(store, 'kill.ts');
writeFileSync(
  nemesis,
  `export default { name: 'kill-once', schedule: (_, nodes) =>
    [{ id: 1, kind: 'kill', shape: 'all', nodes, links: [], params: {}, atNs: 1e8, forNs: 1e8 }] };`,
);
const KILL = { nemesis: [nemesis] };
const DURABLE = { isolatesRuns: true, survives: { data: 'disk' } };

let targets = 0;
function writeTarget(defect: string, members: object): string {
  const file = join(store, `target-${targets++}.ts`);
  const source = new URL('../../runner/run/fixtures/defective-target.case.ts', import.meta.url)
    .pathname;
  writeFileSync(
    file,
    `import { defectiveTarget } from ${JSON.stringify(source)};
    export default { ...defectiveTarget('${defect}'), ...${JSON.stringify(members)} };`,
  );
  return file;
}

async function perform(
  system: string,
  workloads: string[],
  flags: PlanRequest = {},
  ofOthers: PlanRequest = {},
) {
  const request = {
    system,
    runtime: 'process',
    keys: 2,
    ops: 60,
    rate: '100',
    nemesis: ['none'],
    ...flags,
  };
  const runs = workloads.map(async (workload, i) => ({
    setup: await prepareTest({ ...request, ...(i > 0 && ofOthers), workload }),
    directory: await createRunIn(store, { seed: 1, startedAt: new Date() }),
  }));
  const { signal } = new AbortController();
  return (await rounds.run(await Promise.all(runs), {
    seed: 1,
    store,
    keep: 'never',
    allowMissingFaults: false,
    interrupt: signal,
    abort: signal,
    check: { timeLimitS: undefined, memoryMb: undefined },
  })) as FuzzResult[];
}

test('runs share one fault and then the cluster, but no data', async () => {
  const target = writeTarget('none', DURABLE);
  const results = await perform(target, ['register', 'set'], KILL);
  expect(
    results.map(({ verdict, history }) => [verdict.valid, history.nemesis.map(({ f }) => f)]),
  ).toEqual(Array(2).fill([true, ['start kill', 'stop kill']]));
  const [later] = await perform(target, ['set']);
  expect([later?.verdict.valid, rounds.wasShared]).toEqual([true, true]);
  const log = readFileSync(join(later?.directory.nodes ?? '', 'n1.log'), 'utf8');
  expect(log.match(/^listening/gim)).toHaveLength(2);
  await perform(target, ['set'], { args: ['another setting'] });
  expect(rounds.wasShared).toBe(false);
});

test('the plan of every run has the faults of the first', async () => {
  const target = writeTarget('none', DURABLE);
  const results = await perform(target, ['register', 'set'], KILL, { nemesis: ['none'] });
  for (const {
    plan,
    results: { again },
  } of results) {
    expect(plan.faults).toMatchObject([{ kind: 'kill' }]);
    expect(again).toMatch(/^hermes fuzz /);
  }
});

test('a run with a store-wide operation starts on a new cluster', async () => {
  const target = writeTarget('none', { ...DURABLE, storeWide: ['write'] });
  await perform(target, ['set']);
  expect(rounds.isWarm).toBe(true);
  await perform(target, ['register']);
  expect(rounds.wasShared).toBe(false);
});

test('a crash fails every run of its round, each with the logs, and ends the cluster', async () => {
  const results = await perform(
    writeTarget('panics on restart', DURABLE),
    ['register', 'set'],
    KILL,
  );
  for (const { verdict, directory } of results) {
    expect(verdict).toMatchObject({ anomalies: [{ type: 'crash' }] });
    expect(readFileSync(join(directory.nodes, 'n1.log'), 'utf8')).toContain('corrupt WAL');
  }
  expect(rounds.isWarm).toBe(false);
});

test.each([
  ['the target does not isolate its runs', {}, {}],
  ['a kill may have lost data', { isolatesRuns: true }, KILL],
  ['an operation affected the whole store', { ...DURABLE, storeWide: ['write'] }, {}],
])('a cluster is not kept if %s', async (_, members, flags) => {
  const [result] = await perform(writeTarget('none', members), ['register'], flags);
  expect([result?.verdict.valid, rounds.isWarm]).toEqual([true, false]);
});
