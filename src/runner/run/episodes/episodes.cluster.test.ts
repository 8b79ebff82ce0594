/** Makes default runs of the command on a store that declares a leader, members, server settings and maintenance. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { start } from '../../../cli/start.case.ts';
import { usePrivateStateDirectory } from '../../../cluster/lab.case.ts';
import { testDirectory } from '../../../history/directory.case.ts';
import type { Plan } from '../../plan/plan.ts';
import type { Results } from '../results/results.ts';
import type { Defect } from '../fixtures/voting-store.case.ts';
import { findEpisode } from '../../../nemesis/timing-access.ts';

const state = usePrivateStateDirectory();
afterAll(() => state.remove());

const TIMEOUT_MS = 180_000;
const TARGET = join(import.meta.dirname, '../fixtures/voting-store.case.ts');

async function fuzz(defect: Defect | '', ...flags: string[]) {
  const store = testDirectory();
  const env = { STORE_DIR: testDirectory(), DEFECT: defect };
  const args = ['fuzz', '--target', TARGET, '--store', store, '--seed', '1', ...flags];
  const { code, stdout, stderr } = await start(args, env).ended;
  const read = (file: string) => readFileSync(join(store, 'latest', file), 'utf8');
  const results = JSON.parse(read('results.json')) as Results;
  const starts = read('nodes/n1.log').match(/(?<=started with the )\w+/g) ?? [];
  const settings = starts.filter((each, i) => each !== starts[i - 1]);
  return { code, summary: stdout.replaceAll(/\s+/g, ' '), stderr, results, settings, read };
}

test(
  'a plain run has episodes, maintenance and a part with the default settings',
  async () => {
    const { code, summary, results, settings, read } = await fuzz('', '--verbose');
    expect([code, results.valid]).toEqual([0, true]);
    expect(summary).toMatch(
      /episodes \d+ periods with \d+ random faults, \d+ of them on the leader; a leader was removed/,
    );
    expect(summary).toMatch(/compact in the background, completed \d\d+ times/);
    expect(summary).toContain('chosen by the seed), and the defaults after');
    expect(results.untested?.join()).not.toMatch(/leader|default settings|compact|catches up/);
    // The store keeps its files outside the data directories.
    expect(results.untested?.filter((each) => each.includes('heavy load'))).toEqual([
      'disk and power under heavy load (it had no effect)',
    ]);
    // The trial restart precedes the load.
    expect(settings).toEqual(['knob', 'defaults', 'knob', 'defaults']);
    for (const { startedBy, endedBy } of results.faults)
      expect([startedBy, endedBy]).not.toContain(undefined);
    // Whether the store gets busy in time depends on the machine, so `episodes.test.ts` tests that in the simulator.
    expect(read('report.html')).toMatch(
      /(a busy system|the timeout of its trigger) → its planned duration/,
    );
    const events = read('events.jsonl');
    expect(events.lastIndexOf('"type":"maintenance"')).toBeLessThan(
      events.indexOf('"phase":"reading"'),
    );
  },
  TIMEOUT_MS,
);

test(
  'a compaction that loses data is found',
  async () => {
    const { code, results } = await fuzz('compaction-loses-data', '--stop-on-violation');
    expect([code, results.anomalies[0]?.type]).toEqual([1, 'nonlinearizable']);
  },
  TIMEOUT_MS,
);

test(
  'a leader that aborts when it is removed is found (nightly)',
  async () => {
    const { code, summary, read } = await fuzz('removed-leader-aborts');
    expect(code, summary).toBe(1);
    expect(summary).toMatch(/n2 crashed .*SIGABRT/);
    // The seed has drawn another node, so the run must have moved the removal to the leader.
    const { faults } = JSON.parse(read('plan.json')) as Plan;
    const removal = faults.find((fault) => findEpisode(fault)?.action === 'member');
    expect(removal?.nodes).toEqual([expect.not.stringMatching('n2')]);
  },
  TIMEOUT_MS,
);

test(
  'a node that cannot join makes the pass weak, and the progress names the wait (nightly)',
  async () => {
    const { code, results, stderr } = await fuzz('admits-no-node');
    expect(code).toBe(0);
    expect(results.weakReason).toContain('n4 did not join within 15 s (last error: still joining)');
    expect(results.episodes?.removedLeader).toBe(false);
    const { stdout } = await start(['check', results.files['dir'] as string]).ended;
    expect(stdout).toMatch(/^✔ valid .*\(weak\)\n[^]*n4 did not join/);
    const waiting = stderr.split('\n').filter((line) => line.includes('n4 to join'));
    expect(waiting.length).toBeGreaterThan(1);
    expect(waiting.join()).not.toContain('left');
  },
  TIMEOUT_MS,
);

test.each<[string, Defect, string]>([
  ['changes the format (nightly)', 'knob-changes-format', 'exited with code 3'],
  ['moves the keys (nightly)', 'knob-moves-keys', 'a key could not be read again'],
])(
  'if a knob %s, the run begins again and keeps its knobs',
  async (_, defect, problem) => {
    const { code, results, settings } = await fuzz(defect, '--no-membership');
    expect([code, results.valid, settings]).toEqual([0, true, ['knob']]);
    expect(results.untested).toContainEqual(
      expect.stringMatching(`^the default settings .*${problem}`),
    );
  },
  TIMEOUT_MS,
);

test(
  'a node that fails to start with the defaults later in the run has crashed (nightly)',
  async () => {
    const { code, summary } = await fuzz('defaults-reject-snapshot', '--no-membership');
    expect(code).toBe(1);
    expect(summary).toMatch(/crashed .*code 3/);
  },
  TIMEOUT_MS,
);

test(
  'a crash in the trial restart makes the pass weak, and its log remains (nightly)',
  async () => {
    const { code, results } = await fuzz('defaults-abort', '--no-membership');
    const [, log = ''] =
      /trial restart .*SIGABRT.*\(read (\S+)\)/.exec(results.weakReason ?? '') ?? [];
    expect(code).toBe(0);
    expect(readFileSync(log, 'utf8')).toContain('started with the defaults');
  },
  TIMEOUT_MS,
);

test(
  'if the target never names its leader, the faults hit their planned nodes (nightly)',
  async () => {
    const { code, results } = await fuzz('leader-never-responds', '--no-membership', '--no-knobs');
    expect([code, results.episodes?.onLeader]).toEqual([0, 0]);
    expect(results.episodes?.faults).toBeGreaterThan(5);
    expect(results.untested).toContain('faults on the leader (no node reported one)');
  },
  TIMEOUT_MS,
);
