/** Starts, exercises and checks each built-in target that is installed on this machine. */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { selectVariants } from '../src/base/cases.case.ts';
import type { Results } from '../src/runner/run/results/results.ts';
import { dockerSkipReason } from '../src/cluster/lab.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import { listTargets } from '../src/runner/setup/target-list.ts';
import { start } from '../src/cli/start.case.ts';

const dir = testDirectory();

/** A failover of Redis may lose acknowledged writes, so its runs have none. */
const RUNS: Readonly<Record<string, string>> = {
  etcd: '--workload watch --mix put=1 --ops 300 --nemesis kill:one --time-limit 6',
  postgres: '--workload list-append --nemesis kill:one --time-limit 6',
  mariadb: '--workload list-append --nemesis kill:all --time-limit 6',
  galera: '--workload register --ops 300 --nemesis none --time-limit 6',
  mongodb: '--workload list-append --ops 500 --nemesis kill:one --time-limit 6',
  zookeeper: '--workload register --ops 300 --nemesis kill:one --time-limit 6',
  redis: '--mode no-failover --workload rmw --ops 500 --nemesis pause:one --time-limit 6',
  valkey: '--mode no-failover --workload rmw --ops 500 --nemesis pause:one --time-limit 6',
  nats: '--workload log --ops 200 --nemesis none --value-size 100',
};

async function hermes<T>(line: string, records = true): Promise<T> {
  const argv = [...line.split(' '), '--json', ...(records ? ['--store', dir] : [])];
  const { stdout, stderr } = await start(argv, { HERMES_STATE: join(dir, 'state') }).ended;
  expect(stdout, stderr).not.toBe('');
  return JSON.parse(stdout) as T;
}

function hasPython(): boolean {
  return spawnSync('python3', ['--version']).status === 0;
}

const targets = await listTargets();

/** A contributor may lack a server. CI installs those that it needs, and fails if one of these tests is skipped. */
function isInstalled(name: string): boolean {
  return targets.some((target) => target.name === name && target.path !== null);
}

/** These take long to start or to install, so CI omits them. */
const SLOW_TARGETS = ['galera', 'mariadb', 'mongodb', 'postgres', 'valkey', 'zookeeper'];
const selected = selectVariants(targets, ({ name }) => !SLOW_TARGETS.includes(name));

test.for(selected)('$name', async ({ name, path, version }, { skip }) => {
  skip(path === null, `${name} is not installed`);
  const results = await hermes<Results>(`fuzz --target ${name} --seed 1 ${RUNS[name]}`);
  const cause = JSON.stringify([results.reason, results.why, results.errors, results.faults]);
  expect(results, cause).toMatchObject({ valid: true, left: [] });
  expect(results.build).toMatchObject({ path, version });
  expect(results.faults.every(({ bitten }) => bitten)).toBe(true);
});

test.runIf(isInstalled('redis'))(
  'omits the caveat about a failover from a run without one, except in its plan',
  async () => {
    // A single node has no replica to promote, and loses its data because it has no AOF.
    const line = `fuzz --target redis --nodes 1 --runtime process --workload set --rate 100 --time-limit 3 --failover 0.5 --nemesis kill:all --nemesis-after append --arg=--appendonly --arg=no --seed 1 --store ${dir}/single`;
    const summary = await start(line.split(' '), { HERMES_STATE: join(dir, 'state') }).ended;
    const run = join(dir, 'single', 'latest');
    const read = (file: string): string => readFileSync(join(run, file), 'utf8');
    const checked = await start(['check', run, '--no-report']).ended;
    expect([summary.code, checked.code]).toEqual([1, 1]);
    expect(JSON.parse(read('results.json'))).toMatchObject({ noFailover: true });
    expect(read('plan.json')).toContain('Sentinel manual');
    // The progress lines before the verdict keep the caveat, because a failover is still possible then.
    const verdict = summary.stdout.slice(summary.stdout.search(/^✘ invalid/m));
    expect(verdict).toMatch(/^✘ invalid/);
    for (const text of [verdict, checked.stdout, read('results.json'), read('report.html')])
      expect(text).not.toMatch(/not a bug|--mode no-failover|redis-lost-writes|probably a bug/);
  },
);

test.runIf(isInstalled('redis') && (await dockerSkipReason()) === undefined)(
  'runs a target in containers, using an image built from its packages',
  async () => {
    // This seed kills a replica. A failover of the primary may lose writes.
    const results = await hermes<Results>(
      'fuzz --target redis --runtime docker --nemesis kill:one --ops 100 --time-limit 3 --seed 2',
    );
    expect(results, JSON.stringify(results.errors)).toMatchObject({ valid: true, left: [] });
    expect(results.build?.path).toMatch(/^hermes-redis:/);
    expect(results.faults.every(({ bitten }) => bitten)).toBe(true);
  },
);

test.runIf(isInstalled('etcd'))(
  'keeps the mode and build of a running cluster and does not reuse keys from earlier runs (nightly)',
  async () => {
    const { path } = targets.find(({ name }) => name === 'etcd') as { readonly path: string };
    const up = `cluster up --target etcd --mode serializable --bin ${path}`;
    expect(await hermes(up, false)).toMatchObject({ protocol: 'etcd', mode: 'serializable' });
    try {
      for (const seed of [1, 2]) {
        const line = `fuzz --cluster default --workload register --nemesis none --ops 200 --seed ${seed}`;
        const results = await hermes<Results>(line);
        expect(results, JSON.stringify(results.anomalies)).toMatchObject({ valid: true });
        expect(results.checker).toContain('session-guarantees');
      }
      const cut = await hermes<{ error: { message: string } }>(
        'cluster partition n1 / n2 n3',
        false,
      );
      expect(cut.error.message).toContain('--runtime netns');
    } finally {
      await hermes('cluster down', false);
    }
  },
);

test('prints installation instructions when a target is not installed', async () => {
  // This PATH has a package manager, which hermes only looks for, but no server.
  writeFileSync(join(dir, 'apt-get'), '', { mode: 0o755 });
  const env = { HERMES_STATE: join(dir, 'state'), PATH: dir };
  const { stdout } = await start(['fuzz', '--target', 'valkey', '--json', '--store', dir], env)
    .ended;
  expect(JSON.parse(stdout)).toMatchObject({
    error: { hint: expect.stringMatching(/^apt-get install valkey-server,/) },
  });
});

test.runIf(isInstalled('etcd') && hasPython())(
  'a client in another language drives the real system (nightly)',
  async () => {
    const client = 'examples/client/client.py';
    const results = await hermes<Results>(
      `fuzz --target etcd --client ${client} --nodes 1 --nemesis none --ops 200 --seed 1`,
    );
    expect(results, JSON.stringify(results.errors)).toMatchObject({ valid: true });
    expect(results.ops).toBeGreaterThanOrEqual(200);
    expect(results.again).toContain(client);
  },
);

test.runIf(isInstalled('mariadb'))(
  'a published anomaly is reproduced, and its control run is valid (nightly)',
  async () => {
    const reproduce = (flags: string): Promise<Record<'seen' | 'held', Results>> =>
      hermes(`findings mariadb-lost-update ${flags}`);
    const { seen, held } = await reproduce('--seed 1');
    expect(held.valid, JSON.stringify([held.anomalies, held.errors])).toBe(true);
    // The anomaly needs two transactions to overlap, which a single run may miss.
    let { valid } = seen;
    for (let seed = 2; seed <= 5 && valid !== false; seed++)
      ({ valid } = (await reproduce(`--seed ${seed} --no-control`)).seen);
    expect(valid).toBe(false);
  },
);
