/** Injects disk faults into unmodified servers, end to end. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { start } from '../src/cli/start.case.ts';
import { probeLocalMachine } from '../src/cluster/local/machine-support.ts';
import type { Results } from '../src/runner/run/results/results.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const dir = testDirectory();
const { mount } = await probeLocalMachine();
const skipped = mount === true ? '' : ` (skipped: ${mount})`;
// Each fault waits for an acknowledged write, so that there is always something to lose.
const REDIS =
  '--target redis --nodes 1 --workload set --rate 200 --failover 0.5 --nemesis-after append';

async function fuzz(line: string, env = {}): Promise<Results> {
  const argv = ['fuzz', ...line.split(' '), '--seed', '1', '--json', '--store', dir];
  const { stdout, stderr } = await start(argv, { HERMES_STATE: join(dir, 'state'), ...env }).ended;
  expect(stdout, stderr).toContain('"valid"');
  expect(readFileSync('/proc/self/mounts', 'utf8')).not.toMatch(/^hermes \S*\.hermes-data/m);
  return JSON.parse(stdout) as Results;
}

/** Writes a schedule that fails the fsyncs and, after the restart, cuts the power. Returns its path. */
function writeFailedSyncs(): string {
  const faults = [
    { kind: 'disk', shape: 'eio', atNs: 0.2e9, forNs: 1e9, params: { onSync: 1 } },
    { kind: 'power', shape: 'all', atNs: 3e9, forNs: 0.1e9 },
  ].map((fault) => ({ ...fault, nodes: ['n1'] }));
  const file = join(dir, 'failed-syncs.js');
  writeFileSync(file, `export default { name: 'eio', schedule: () => ${JSON.stringify(faults)} };`);
  return file;
}

describe.runIf(mount === true)(`on FUSE${skipped}`, () => {
  test.each([
    ['ignores them', false, { IGNORES_ERRORS: '1', TRUSTS_LOG: '1' }],
    ['exits and writes its log again', true, {}],
  ])('after failed fsyncs, the validity of a store that %s is %s', async (_, valid, env) => {
    const target = join(import.meta.dirname, '../src/cli/log-store.case.ts');
    // Each key is retired early and each record has its own pages, so that no later write hides the loss.
    const results = await fuzz(
      `--target ${target} --runtime process --nemesis ${writeFailedSyncs()} --time-limit 4 --rate 100 --keys 2 --ops-per-key 4`,
      { ...env, RECORD_BYTES: '4095' },
    );
    expect(results, results.why).toMatchObject({ valid, left: [] });
    const [error, loss] = results.faults.map(({ counters }) => counters);
    expect(error?.['syncsFailed']).toBeGreaterThan(0);
    if (!valid) expect(loss?.['failedPages']).toBeGreaterThan(0);
  });

  test('a power loss discards the writes that Redis did not sync', async () => {
    const { valid, faults, left } = await fuzz(
      `${REDIS} --runtime process --time-limit 3 --nemesis power:all --arg=--appendfsync --arg=no`,
    );
    expect({ valid, left }).toEqual({ valid: false, left: [] });
    expect(faults.flatMap(({ details }) => details).join()).toMatch(
      /n1: dropped \d+ bytes of .*\.aof/,
    );
  });

  test('Redis survives power losses and disk errors if it syncs every write (nightly)', async () => {
    const results = await fuzz(
      `${REDIS} --runtime netns --nemesis power:all,disk:eio --time-limit 5 --allow-missing-faults`,
    );
    expect(results, JSON.stringify(results.errors)).toMatchObject({ valid: true, left: [] });
    const effective = results.faults.filter(({ bitten }) => bitten).map(({ kind }) => kind);
    expect(effective).toContain('power');
  });
});

test('file damage is reported with its offset, and is never blamed on a system without that promise', async () => {
  const { valid, faults } = await fuzz(
    '--target etcd --nemesis corrupt:bitflip --rate 100 --time-limit 2 --failover 0.5',
  );
  expect(valid).not.toBe(false);
  expect(faults[0]?.details).toEqual([
    expect.stringMatching(/^n\d: flipped bit \d at offset \d+ of etcd\/member\//),
  ]);
});
