/**
 * Runs `hermes bench` as a process and checks its JSON output, its page, its cleanup after Ctrl-C and the exit code of
 * a comparison.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { BenchDocument } from '../src/bench/document.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import { start } from '../src/cli/start.case.ts';

const dir = testDirectory();

function bench(...flags: string[]) {
  const env = { HERMES_STATE: join(dir, 'state'), CI: '1' };
  const started = start(['bench', ...flags], env, 'bin/run.js');
  // A benchmark that outlived its test's timeout would slow down all later tests.
  onTestFinished(() => void started.child.kill('SIGINT'));
  return started;
}

/** Returns the cluster processes that the benchmark started and that are still running. */
function leftoverProcesses(pid: number | undefined): string[] {
  const all = execFileSync('ps', ['-eo', 'args=', '-ww'], { encoding: 'utf8' }).split('\n');
  return all.filter((line) => line.includes(`bench-${pid}-`));
}

const SMALL = ['--nodes', '3', '--keys', '300', '--concurrency', '4', '--pipeline', '2'];

test('a short benchmark reports metrics, writes a page with charts and leaves no processes', async () => {
  const page = join(dir, 'page.html');
  const short = ['--time', '0.2', '--warm-up', '0', '--rounds', '1', '--writes', '5,50'];
  const { child, ended } = bench(...SMALL, ...short, '--json', '--page', page);
  const { code, stdout, stderr } = await ended;
  expect(code, stderr).toBe(0);
  expect(stderr).toContain('estimated duration');
  const document = JSON.parse(stdout) as BenchDocument;
  expect(document.rows.map(({ store, mix }) => [store, mix.writes])).toEqual([
    ['hermes', 5],
    ['hermes', 50],
  ]);
  expect(document.rows.every(({ perSecond }) => perSecond.median > 0)).toBe(true);
  expect(readFileSync(page, 'utf8')).toContain('<svg ');
  expect(leftoverProcesses(child.pid)).toEqual([]);

  const file = join(dir, 'one.json');
  writeFileSync(file, stdout);
  const compared = await bench('--compare', file, file).ended;
  expect(compared.stdout).toContain('one round gives no estimate of the noise');
  expect(compared.code).toBe(2);
  expect((await bench('--compare', file).ended).code).toBe(254);
});

test('--figures paper simulates and measures every figure, and writes a section for each', async () => {
  const page = join(dir, 'paper.html');
  const short = ['--time', '0.1', '--warm-up', '0', '--rounds', '1', '--keys', '300'];
  const flags = ['--figures', 'paper', '--protocol', 'hermes,craq', '--cpus', 'none', ...short];
  const { child, ended } = bench(...flags, '--json', '--page', page);
  const { code, stdout, stderr } = await ended;
  expect(code, stderr).toBe(0);
  const { rows, crashes, missing } = JSON.parse(stdout) as BenchDocument;
  expect(missing).toEqual([]);
  const measured = new Set(rows.flatMap(({ figures = [] }) => figures));
  expect([...measured].toSorted()).toEqual(['5a', '5b', '6a', '6b', '6c', '7', '8']);
  expect(crashes.map(({ store }) => store)).toEqual(['hermes']);
  const text = readFileSync(page, 'utf8');
  expect(text.match(/id="figure-/g)).toHaveLength(8);
  expect(text.match(/Simulated: (agrees|disagrees|has)/g)).toHaveLength(6);
  // One round gives no estimate of the noise, so nothing measured is published.
  expect(text).toContain('Measured: inconclusive');
  expect(text).not.toContain('<title>Measured</title>');
  expect(leftoverProcesses(child.pid)).toEqual([]);
}, 600_000);

test('Ctrl-C stops the benchmark and destroys its cluster', async () => {
  const { child, ended } = bench(...SMALL, '--time', '60');
  await expect
    .poll(() => leftoverProcesses(child.pid).length, { timeout: 60_000 })
    .toBeGreaterThan(2);
  child.kill('SIGINT');
  expect((await ended).code).toBe(130);
  expect(leftoverProcesses(child.pid)).toEqual([]);
});
