/** The real-cluster test that `npm test` runs: the README's first command, on the build. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test, vi } from 'vitest';
import { start } from '../src/cli/start.case.ts';

// Socket paths have a short length limit, so this is not the usual temporary directory.
const directory = mkdtempSync('/tmp/hermes-smoke-');
afterAll(() => rmSync(directory, { recursive: true, force: true }));

// Each episode waits for five replicas to recover, which share the cores with the unit tests.
vi.setConfig({ testTimeout: 240_000 });

test('a run with the default faults is valid and prints a short summary', async () => {
  const args = ['fuzz', '--seed', '1', '--store', join(directory, 'runs')];
  const { code, stdout, stderr } = await start(args, { HERMES_STATE: directory }, 'bin/run.js')
    .ended;
  expect(stdout, stderr).toMatch(/^✔ valid {3}[\d,]+ operations on \d+ keys are linearizable\n/);
  expect(stdout).toMatch(/\n {2}tested +hermes protocol, 5 nodes, rmw workload, 30 clients/);
  expect(stdout.trimEnd().split('\n').length).toBeLessThanOrEqual(9);
  const results = readFileSync(join(directory, 'runs', 'latest', 'results.json'), 'utf8');
  expect(JSON.parse(results).handovers).toBeGreaterThan(0);
  expect(stdout).toMatch(/\n {2}faults +[1-9]\d* of \d+ took effect: .*disk/);
  expect(stdout).toMatch(/\n {2}report +\S+report\.html\n/);
  expect(JSON.parse(results).again).toMatch(/ fuzz --seed 1$/);
  expect(stdout).not.toMatch(/zones|self-check|exits/);
  expect(code).toBe(0);
});
