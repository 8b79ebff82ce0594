/** Runs the command on a replicated store in which one replica may diverge. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { interruptAt, start } from '../../../cli/start.case.ts';
import { netnsSkipReason, usePrivateStateDirectory } from '../../../cluster/lab.case.ts';
import { testDirectory } from '../../../history/directory.case.ts';
import type { RunDirectory } from '../../../history/store.ts';
import type { HuntResult } from '../../../search/hunt/hunt-result.ts';
import type { Plan } from '../../plan/plan.ts';
import type { Results } from '../results/results.ts';

const state = usePrivateStateDirectory();
const store = testDirectory();
afterAll(() => state.remove());

const FUZZ =
  'fuzz --target src/runner/run/fixtures/quorum-store.case.ts --nemesis partition --time-limit 6 --keys 1 --ops-per-key 10 --ops 150 --concurrency 6 --seed 1';

async function fuzz(...flags: string[]) {
  const { stdout } = await start([...FUZZ.split(' '), '--store', store, '--json', ...flags]).ended;
  return JSON.parse(stdout) as Results & { files: RunDirectory };
}

describe.skipIf((await netnsSkipReason()) !== undefined)('the final partitions', () => {
  test('alone reads a replica that has diverged', async () => {
    const { valid, files, faults, finalTour } = await fuzz('--arg', 'evicts');
    expect([valid, finalTour?.partitions]).toEqual([false, 3]);
    const { tour = [] } = (JSON.parse(readFileSync(files.plan, 'utf8')) as Plan).final;
    expect(faults.slice(-3)).toMatchObject(tour.map(({ id, nodes }) => ({ id, nodes })));
    const lines = readFileSync(files.history, 'utf8').trimEnd().split('\n');
    const first = lines.findIndex((line) => JSON.parse(line).value?.id === tour[0]?.id);
    const before = join(store, 'before-the-tour.jsonl');
    writeFileSync(before, `${lines.slice(0, first).join('\n')}\n`);
    expect((await start(['check', before]).ended).code).toBe(0);
  }, 120_000);

  test('ends the plain round of a hunt, also on a cluster that runs may share (nightly)', async () => {
    const target = join(store, 'shared.ts');
    const source = JSON.stringify(
      new URL('../fixtures/quorum-store.case.ts', import.meta.url).pathname,
    );
    writeFileSync(
      target,
      `import target from ${source}; export default { ...target, isolatesRuns: true };`,
    );
    const load = FUZZ.replace(/^fuzz --target \S+/, '--arg evicts');
    const hunt = `hunt --target ${target} ${load} --jobs 1 --no-shrink --store ${store} --json -v`;
    const { stdout } = await interruptAt(
      start(hunt.split(' ')),
      /^(?:passed|failed|suspect|wasted)/m,
    );
    const { groups } = JSON.parse(stdout) as HuntResult;
    const results = readFileSync(join(groups[0]?.examples[0]?.dir ?? '', 'results.json'), 'utf8');
    expect((JSON.parse(results) as Results).finalTour?.partitions).toBe(3);
  }, 120_000);

  test('passes on correct replicas, also in a replay (nightly)', async () => {
    const { valid, files, finalTour } = await fuzz();
    expect([valid, finalTour]).toEqual([true, { partitions: 3, served: 3 }]);
    const { stdout } = await start(['replay', files.dir, '--store', store, '-v']).ended;
    expect(stdout).toContain('3 of 3 majorities served every key');
  }, 240_000);
});
