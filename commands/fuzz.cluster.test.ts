/** Runs `hermes fuzz` as a process on real replicas, to test verdicts, exit codes, signals and cleanup. */
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { testDirectory } from '../src/history/directory.case.ts';
import type { Results } from '../src/runner/run/results/results.ts';
import { start } from '../src/cli/start.case.ts';

const dir = testDirectory();
const store = join(dir, 'histories');
const env = { HERMES_STATE: join(dir, 'state'), CI: '1' };

const hermes = (...argv: string[]) => start(argv, env);
const fuzz = (...flags: string[]) =>
  hermes('fuzz', '--store', store, '--runtime', 'process', ...flags);

async function results(...flags: string[]): Promise<Results & { code: number | null }> {
  const { code, stdout, stderr } = await fuzz('--json', ...flags).ended;
  expect(stdout, stderr).not.toBe('');
  return { ...(JSON.parse(stdout) as Results), code };
}

/** Lists the processes of the clusters in this test's state directory. */
function replicas(): string[] {
  const all = execFileSync('ps', ['-eo', 'pid=,args=', '-ww'], { encoding: 'utf8' }).split('\n');
  return all.filter((line) => line.includes(env.HERMES_STATE));
}

/** Waits until the run with this seed has recorded some operations. */
async function untilRunning(seed: number, bytes = 10_000): Promise<void> {
  const runs = join(store, 'rmw');
  const recorded = (): number => {
    const run = readdirSync(runs).find((name) => name.endsWith(`Z-${seed}`));
    return statSync(join(runs, run ?? 'missing', 'history.jsonl')).size;
  };
  await expect.poll(recorded, { timeout: 60_000 }).toBeGreaterThan(bytes);
}

/**
 * With one key and delayed messages, operations constantly overlap an unfinished write. The run lasts until the bug
 * appears, which takes a few hundred operations, so that no test depends on the timing of a short run.
 */
const UNTIL_VIOLATION = [
  '--nodes',
  '3',
  '--keys',
  '1',
  '--nemesis',
  'messages:delay',
  '--nemesis-interval',
  '1',
  '--ops',
  '40000',
  '--stop-on-violation',
];

/** Slower timers keep replicas from being suspected on a busy machine. */
const SMALL = ['--nodes', '3', '--nemesis', 'none', '--ops', '500', '--time-scale', '3'];

describe('a run', () => {
  test('checks node logs against --log-pattern (nightly)', async () => {
    const logged = await results(...SMALL, '--seed', '12', '--log-pattern', 'lease acquired');
    expect(logged).toMatchObject({
      code: 1,
      valid: false,
      anomalies: [{ type: 'log-pattern', detail: { node: 'n1' } }, {}, {}],
      properties: [{ name: 'log-patterns', valid: false, figures: { nodes: 3 } }],
    });
    const { code, stderr } = await fuzz(...SMALL, '--log-pattern', '(').ended;
    expect(code).toBe(254);
    expect(stderr).toContain('--log-pattern ( is not a valid regular expression');
  });

  test('is valid without faults, and its JSON describes the run', async () => {
    const run = await results(...SMALL, '--seed', '11', '--log-pattern', 'assertion|panic');
    expect(run).toMatchObject({
      code: 0,
      valid: true,
      seed: 11,
      anomalies: [],
      properties: [{ name: 'log-patterns', valid: true }],
      skipped: [],
      left: [],
    });
    expect(run.outcomes.ok).toBeGreaterThan(300);
    expect(run.recorder.loopDelay.p99Ms).toBeGreaterThanOrEqual(0);
    for (const path of Object.values(run.files)) expect(existsSync(path), path).toBe(true);
    expect(replicas()).toEqual([]);
    const again = await hermes('check', run.files['history'] as string, '--json').ended;
    expect(JSON.parse(again.stdout)).toMatchObject({ valid: true });
  });

  test('records each fault before injecting it; each takes effect and is healed', async () => {
    const run = await results('--nodes', '3', '--time-limit', '12', '--seed', '3');
    expect(run, run.why).toMatchObject({ code: 0, valid: true });
    expect(run.faults.length).toBeGreaterThan(1);
    for (const fault of run.faults) expect(fault.stopMs).toBeGreaterThan(fault.startMs ?? Infinity);
    expect(run.faults.some(({ bitten }) => bitten)).toBe(true);
    const lines = readFileSync(run.files['history'] as string, 'utf8')
      .trim()
      .split('\n');
    const nemesis = lines
      .map((line) => JSON.parse(line))
      .filter(({ process }) => process === 'nemesis');
    expect(nemesis).toHaveLength(2 * run.faults.length);
    const samples = readFileSync(run.files['events'] as string, 'utf8')
      .trim()
      .split('\n');
    expect(samples.filter((line) => line.includes('"type":"status"')).length).toBeGreaterThan(30);
  });

  test('loses no acknowledged write when a replica is killed and restarted (nightly)', async () => {
    const run = await results(
      '--nodes',
      '3',
      '--nemesis',
      'kill:one',
      '--ops',
      '1500',
      '--time-limit',
      '9',
      '--seed',
      '5',
    );
    expect(run).toMatchObject({ code: 0, valid: true, notes: [] });
    const [kills] = run.faultKinds;
    expect(kills).toMatchObject({ kind: 'kill', unrecovered: 0 });
    expect(kills?.bitten).toBe(kills?.begun);
    // Each kill removes the node from the view, and each restart adds it again.
    expect(run.epochs?.last).toBeGreaterThan(run.epochs?.first ?? Infinity);
    for (const { kind, counters, recoveryMs } of run.faults) {
      expect([kind, counters]).toEqual(['kill', { killed: 1, restarted: 1 }]);
      expect(recoveryMs).toBeGreaterThan(0);
    }
    const history = readFileSync(run.files['history'] as string, 'utf8');
    // The final reads cover every key on every node.
    const looks = history.split('\n').filter((line) => line.includes('"process":"final"'));
    for (const node of run.nodes)
      expect(
        looks.some((line) => line.includes(`"node":"${node}"`) && line.includes('"type":"ok"')),
        node,
      ).toBe(true);
    const chart = readFileSync(run.files['throughput'] as string, 'utf8');
    expect(chart).toContain(run.faults[0]?.text);
    expect(chart.match(/class="view"/g)?.length).toBeGreaterThan(0);
    const page = readFileSync(run.files['report'] as string, 'utf8');
    expect(page.replaceAll(', the leader</td>', '</td>')).toContain(`>${run.faults[0]?.text}</td>`);
    expect(page).toContain('class="lease"');
  });

  test('stops at the first violation with --stop-on-violation', async () => {
    const run = await results(...UNTIL_VIOLATION, '--bug', 'M2', '--seed', '1');
    expect(run).toMatchObject({ code: 1, valid: false, interrupted: false });
    expect(run.anomalies[0]?.type).toBe('nonlinearizable');
    expect(run.ops).toBeLessThan(30_000);
    expect(run.onlineViolation).toMatchObject({ stopped: true, event: expect.any(Number) });
    expect(run.again).toContain(' --stop-on-violation ');
  });

  test('never serves empty data after all replicas have lost their memory (nightly)', async () => {
    const run = await results(
      '--nodes',
      '3',
      '--nemesis',
      'kill:all',
      '--option',
      'durable=false',
      '--ops',
      '400',
      '--time-limit',
      '4',
      '--seed',
      '6',
      '--no-chart',
      '--no-report',
    );
    expect(run).toMatchObject({ code: 2, valid: 'unknown', reason: 'lost', anomalies: [] });
    expect(run.why).toMatch(/^n1, n2 and n3 report that the data is lost/);
    expect(run.files).not.toHaveProperty('throughput');
    const records = (file: string): { type?: string; time: number }[] =>
      readFileSync(run.files[file] as string, 'utf8')
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line) as { time: number });
    // The history records a fault before it is injected, and events.jsonl records it once the nodes are dead.
    const killedNs = records('events').find(({ type }) => type === 'fault')?.time ?? 0;
    const completed = records('history').filter(
      ({ type, time }) => type === 'ok' && time > killedNs,
    );
    // Only responses that were in flight can arrive after that.
    expect(completed.length).toBeLessThanOrEqual(run.clients);
    expect(run.outcomes.ok).toBeGreaterThan(0);
  });

  test('starts nothing with --print-plan', async () => {
    const { code, stdout } = await fuzz('--print-plan', '--seed', '4').ended;
    expect(code).toBe(0);
    expect(stdout).toMatch(/^hermes fuzz · seed 4 · [\s\S]*s to[\s\S]* s {2}\w+/);
    const again = await fuzz('--print-plan', '--seed', '4').ended;
    expect(again.stdout).toBe(stdout);
  });
});

describe('injected bugs are detected on real processes', () => {
  test.each(['commit-before-all-acks', 'rmw-from-invalid'])(
    '%s',
    async (bug) => {
      const { code, stdout } = await fuzz(...UNTIL_VIOLATION, '--bug', bug, '--seeds', '1..5')
        .ended;
      expect(code).toBe(1);
      expect(stdout).toMatch(/✘ invalid/);
      expect(stdout).toMatch(/repeat +.* fuzz .*--bug/);
    },
    120_000,
  );
});

test.each([
  [['--nemesis', 'loss'], /--runtime netns/],
  [['--workload', 'nothing'], /unknown workload "nothing"/],
  [['--bug', 'M99'], /no bug "M99"/],
  [['--cluster', 'nobody'], /--runtime=process cannot .* --cluster/],
  [['--target', './no-such-target.ts'], /no-such-target.ts cannot be read/],
])('%j exits with 254 and prints the cause and the fix', async (flags, message) => {
  const { code, stderr, stdout } = await fuzz(...flags).ended;
  expect(code).toBe(254);
  expect(stdout).toBe('');
  expect(stderr).toMatch(message);
});

test('a run on an existing cluster is planned with its time scale', async () => {
  const up = 'cluster up --name slow --nodes 3 --runtime process --time-scale 2'.split(' ');
  expect((await hermes(...up).ended).code).toBe(0);
  const plan = async (flags: string) => {
    const { stdout } = await hermes(...`fuzz ${flags} --seed 1 --print-plan --json`.split(' '))
      .ended;
    const { timing, coverage } = JSON.parse(stdout);
    return { timing, handoverNs: coverage.handoverNs };
  };
  try {
    const planned = await plan('--cluster slow');
    expect(planned).toEqual(await plan('--nodes 3 --runtime process --time-scale 2'));
    expect(planned.timing).toEqual({ scale: 2 });
  } finally {
    await hermes('cluster', 'down', '--name', 'slow').ended;
  }
});

describe('a run on an existing cluster', () => {
  const name = ['--name', 'mine'];
  beforeAll(async () => {
    const up = await hermes('cluster', 'up', '--nodes', '3', '--runtime', 'process', ...name).ended;
    expect(up.code, up.stderr).toBe(0);
  });
  afterAll(async () => {
    expect((await hermes('cluster', 'down', ...name).ended).code).toBe(0);
    expect(replicas()).toEqual([]);
  });

  async function onCluster(...flags: string[]): Promise<Results & { code: number | null }> {
    const common = 'fuzz --cluster mine --nemesis none --ops 300 --json'.split(' ');
    const { code, stdout, stderr } = await hermes(...common, '--store', store, ...flags).ended;
    expect(stdout, stderr).not.toBe('');
    return { ...(JSON.parse(stdout) as Results), code };
  }

  test('leaves it running, and does not reuse the keys of an earlier run', async () => {
    const expected = { code: 0, valid: true, workload: 'append', nodes: ['n1', 'n2', 'n3'] };
    for (let i = 0; i < 2; i++)
      expect(await onCluster('--workload', 'append')).toMatchObject(expected);
    expect(replicas().length).toBeGreaterThanOrEqual(3);
  });

  test("runs a user's TypeScript workload and writes JUnit XML", async () => {
    const path = join(dir, 'mine.ts');
    writeFileSync(
      path,
      `interface State { n: number }
       export default {
         name: 'mine', needs: ['read', 'write'], checks: ['linearizable'], model: 'register', mix: {},
         init: (): State => ({ n: 0 }),
         next: (s: State, at: { key: number; random: { chance(a: number, b: number): boolean } }) =>
           at.random.chance(1, 2) ? { f: 'read', key: at.key, value: null } : { f: 'write', key: at.key, value: (s.n += 1) },
       };`,
    );
    const junit = join(dir, 'junit.xml');
    const run = await onCluster('--workload', path, '--junit', junit);
    expect(run).toMatchObject({ code: 0, valid: true, workload: 'mine' });
    expect(readFileSync(junit, 'utf8')).toMatch(/tests="1" failures="0" errors="0"/);
  });

  test('omits a node that has left', async () => {
    const leave = await hermes('cluster', 'leave', 'n2', ...name).ended;
    expect(leave.code, leave.stderr).toBe(0);
    expect(await onCluster()).toMatchObject({ code: 0, valid: true, nodes: ['n1', 'n3'] });
  });
});

describe('signals', () => {
  test('checks the partial history and cleans up after one Ctrl-C', async () => {
    const { child, ended } = fuzz(
      '--nodes',
      '3',
      '--seed',
      '21',
      '--allow-missing-faults',
      '--json',
    );
    // A pass needs 20 updates, whereas the first partition or kill may still be far away.
    await untilRunning(21, 40_000);
    child.kill('SIGINT');
    const { code, stdout } = await ended;
    expect(JSON.parse(stdout)).toMatchObject({ valid: true, interrupted: true, left: [] });
    expect(code).toBe(0);
    expect(replicas()).toEqual([]);
  });

  test('cleans up and exits with 130 after a second Ctrl-C', async () => {
    const { child, ended } = fuzz('--nodes', '3', '--seed', '22');
    await untilRunning(22);
    // Two pending signals would be merged, so the second is sent when the first has been handled.
    child.stderr.on('data', (text: string) => {
      if (text.includes('press Ctrl-C again')) child.kill('SIGINT');
    });
    child.kill('SIGINT');
    const { code, stdout } = await ended;
    expect(code).toBe(130);
    expect(stdout).toBe('');
    expect(replicas()).toEqual([]);
  });

  test('stops the replicas after SIGKILL, and leaves a history that can be checked', async () => {
    const { child, ended } = fuzz('--nodes', '3', '--seed', '23');
    await untilRunning(23);
    child.kill('SIGKILL');
    await ended;
    await expect.poll(replicas, { timeout: 20_000 }).toEqual([]);
    const { code, stdout } = await hermes('check', '23', '--store', store).ended;
    expect(stdout).toMatch(/^\? unknown +The run has no results[^]*no anomaly so far/);
    expect(code).toBe(2);
  });
});
