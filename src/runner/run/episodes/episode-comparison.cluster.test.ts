/** Runs the command on a store in which one replica is killed in two episodes. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { start } from '../../../cli/start.case.ts';
import { usePrivateStateDirectory } from '../../../cluster/lab.case.ts';
import { testDirectory } from '../../../history/directory.case.ts';
import type { Results } from '../results/results.ts';

const state = usePrivateStateDirectory();
afterAll(() => state.remove());

const TIMEOUT_MS = 120_000;
const TARGET = join(import.meta.dirname, '../fixtures/log-store.case.ts');
const FLAGS = '--runtime process --keys 2 --rate 60 --time-limit 16 --time-scale 0.2 --seed 1';
const KILLS = [1, 2].map((number) => ({
  id: number,
  kind: 'kill',
  shape: 'one',
  atNs: (8 * number - 7) * 1e9,
  forNs: 2e9,
  nodes: ['n2'],
  links: [],
  params: {},
  episode: { number, action: 'kill' },
}));

async function fuzz(defect: string) {
  const store = testDirectory();
  const nemesis = join(store, 'kills.mjs');
  writeFileSync(
    nemesis,
    `export default { name: 'kills', schedule: () => ${JSON.stringify(KILLS)} };`,
  );
  const files = ['--target', TARGET, '--nemesis', nemesis, '--store', store];
  const { code, stdout } = await start(['fuzz', ...files, ...FLAGS.split(' '), '--arg', defect])
    .ended;
  const read = (file: string): string => readFileSync(join(store, 'latest', file), 'utf8');
  const results = JSON.parse(read('results.json')) as Results;
  return { code, stdout, results, read, history: join(store, 'latest', 'history.jsonl') };
}

test(
  'a loss that a later snapshot repairs is found, also by a check of the history',
  async () => {
    const { code, stdout, results, history } = await fuzz('loses');
    expect(code).toBe(1);
    expect(stdout).toMatch(/key \d+: the replicas differed after episode 1/);
    // The comparison at the end finds nothing.
    expect(results.anomalies).toMatchObject([{ type: 'divergent', detail: { episode: 1 } }]);
    const checked = await start(['check', history]).ended;
    expect(checked.code).toBe(1);
    expect(checked.stdout).toContain('the replicas differed after episode 1');
  },
  TIMEOUT_MS,
);

test(
  'a replica that lags for longer than the deadline has not diverged',
  async () => {
    const { results, read } = await fuzz('lags');
    expect([results.valid, results.anomalies]).toEqual([true, []]);
    expect(read('events.jsonl')).toMatch(/"comparison","episode":1,"keys":.*"n2":[1-9]/);
  },
  TIMEOUT_MS,
);
