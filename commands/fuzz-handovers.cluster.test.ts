/** Default runs of real nodes, which end by coverage and crash a node after its disk writes. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { start } from '../src/cli/start.case.ts';
import type { Plan } from '../src/runner/plan/plan.ts';
import type { Results } from '../src/runner/run/results/results.ts';
import { findWait } from '../src/nemesis/timing-access.ts';

// Socket paths have a short length limit, so this is not the usual temporary directory.
const directory = mkdtempSync('/tmp/hermes-moves-');
afterAll(() => rmSync(directory, { recursive: true, force: true }));

async function expectScripts(crash: string, flags: string) {
  const args = ['fuzz', ...flags.split(' '), '--seed', '1', '--json', '--store', directory];
  const { stdout, stderr } = await start(args, { HERMES_STATE: directory }, 'bin/run.js').ended;
  const results = JSON.parse(stdout) as Results;
  expect(results.valid, stderr + JSON.stringify(results.anomalies)).toBe(true);
  expect(results.untested?.join()).not.toMatch(/partition sequences|disk write/);
  const plan = JSON.parse(readFileSync(join(results.files['dir']!, 'plan.json'), 'utf8')) as Plan;
  const triggered = plan.faults.filter((fault) => findWait(fault, 'disk-writes')?.count === 1);
  const effective = results.faults.filter(
    ({ id, bitten }) => bitten && triggered.some((fault) => fault.id === id),
  );
  expect(new Set(effective.map(({ kind }) => kind))).toEqual(new Set([crash]));
}

test(
  'the built-in store loses the write that follows an observed one (nightly)',
  { timeout: 180_000 },
  () => expectScripts('disk', '--protocol raft --nodes 3'),
);

/** These settings replace the server settings, with whose frequent snapshots etcd loses writes (`etcd-truncated-entries`). */
const ETCD =
  '--target etcd --arg=--election-timeout=500 --arg=--heartbeat-interval=50 --failover 1.5';

test.each([
  ['kill', ETCD],
  ['power', `${ETCD} --nemesis partition,pause,power`],
])('etcd gets a %s after a disk write (nightly)', { timeout: 300_000 }, expectScripts);
