/** Runs `hermes check` as a process to test its exit codes and output streams. */
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from '../src/history/directory.case.ts';
import { start } from '../src/cli/start.case.ts';

const VALID = 'histories/examples/valid.jsonl';
const INVALID = 'histories/examples/read-while-invalid.jsonl';

const dir = testDirectory();

const check = (...args: string[]) => start(['check', ...args]).ended;

test('exits with 0 for a valid history', async () => {
  const { code, stdout } = await check(VALID);
  expect(code).toBe(0);
  expect(stdout).toMatch(/^✔ valid/);
});

test('exits with 1 for an invalid history, and --json prints only the document', async () => {
  const { code, stdout } = await check(INVALID, '--json');
  expect(code).toBe(1);
  expect(JSON.parse(stdout)).toMatchObject({
    valid: false,
    anomalies: [{ type: 'nonlinearizable' }],
    files: { history: expect.stringContaining('read-while-invalid.jsonl') },
  });
});

test('a time limit of several months does not expire at once', async () => {
  // A custom model is always checked in a worker, which has the timer.
  const model = join(dir, 'anything.ts');
  writeFileSync(
    model,
    "export default { name: 'anything', init: 0, step: (s) => s, key: () => 0 };",
  );
  const { stdout, stderr } = await check(VALID, '--model', model, '--check-time-limit', '9999999');
  expect(stdout + stderr).not.toMatch(/time limit|Overflow/);
});

test('exits with 2 for an empty history', async () => {
  writeFileSync(join(dir, 'empty.jsonl'), '');
  const { code, stdout } = await check(join(dir, 'empty.jsonl'), '--json');
  expect(code).toBe(2);
  expect(JSON.parse(stdout)).toMatchObject({ valid: 'unknown', reason: 'nothing-to-check' });
});

test.each([
  [VALID, { valid: false, anomalies: [{ type: 'panic', why: 'A panic.', operations: [] }] }, 1, 0],
  [VALID, { valid: 'unknown', reason: 'fault-not-applied', why: 'No effect.' }, 2, 0],
  [VALID, { valid: 'unknown', reason: 'time', why: 'The check timed out.' }, 0, 0],
  [VALID, { valid: 'unknown', reason: 'nothing-to-check', why: 'Too few updates.' }, 2, 0],
  [INVALID, { valid: 'unknown', reason: 'nothing-to-check', why: 'Too few updates.' }, 1, 1],
  [VALID, { valid: false, anomalies: [{ type: 'G2', why: 'A cycle.', operations: [] }] }, 0, 0],
  [INVALID, { valid: 'unknown', reason: 'beyond-promise', why: 'Damaged files.' }, 2, 1],
  [INVALID, { valid: 'unknown', reason: 'aborted-socket', why: 'A crash.' }, 1, 1],
  [INVALID, { valid: 'unknown', reason: 'not-recovered', why: 'No leader.' }, 1, 1],
])('adds what a run found outside its history (%#)', async (history, results, ofRun, ofHistory) => {
  const run = mkdtempSync(join(dir, 'run-'));
  copyFileSync(history, join(run, 'history.jsonl'));
  writeFileSync(join(run, 'plan.json'), '{}');
  writeFileSync(join(run, 'results.json'), JSON.stringify(results));
  const [whole, alone] = await Promise.all(
    [run, join(run, 'history.jsonl')].map((path) => check(path, '--no-report')),
  );
  expect([whole?.code, alone?.code]).toEqual([ofRun, ofHistory]);
  expect(whole?.stdout.includes('results.json')).toBe(ofRun !== ofHistory);
  expect(alone?.stdout.includes('the run was')).toBe(ofRun !== ofHistory);
});

test("prints a run's caveat above the evidence, and the finding that it resembles below it", async () => {
  const run = mkdtempSync(join(dir, 'run-'));
  copyFileSync(INVALID, join(run, 'history.jsonl'));
  const flags = ['--target', 'redis', '--nemesis', 'kill', '--bin', process.execPath];
  const planned = await start(['fuzz', ...flags, '--print-plan', '--json']).ended;
  writeFileSync(join(run, 'plan.json'), planned.stdout);
  const { code, stdout } = await check(run);
  expect(code).toBe(1);
  expect(stdout.replaceAll(/\s+/g, ' ')).toMatch(
    /^✘ invalid .* caveat This is probably not a bug: .* --mode no-failover, .* to show it.* resembles redis-lost-writes/,
  );
  expect(readFileSync(join(run, 'history.check.html'), 'utf8')).toMatch(
    /<\/h1>[^]*<dl>\s*<dt>caveat[^]*<a href="https:\/\/aphyr\.com/,
  );
});

test('exits with 254 for a user error, and prints the cause and the fix', async () => {
  const { code, stdout, stderr } = await check('no-such-history');
  expect(code).toBe(254);
  expect(stdout).toBe('');
  expect(stderr).toMatch(/^Error: cannot find the history no-such-history.*\n {2}\S/);
});

test('prints a line for each history and exits with the worst verdict', async () => {
  const { code, stdout } = await check(VALID, INVALID, '--verdict-only');
  expect(code).toBe(1);
  expect(stdout.trimEnd().split('\n')).toEqual([
    expect.stringMatching(/^✔ valid.*valid\.jsonl$/),
    expect.stringMatching(/^✘ invalid.*read-while-invalid\.jsonl$/),
  ]);
});

test.skipIf(process.platform === 'win32')(
  "checks the latest run without consuming a shell loop's standard input",
  () => {
    const run = join(dir, 'store', 'register', '20260303T100000Z-1');
    mkdirSync(run, { recursive: true });
    copyFileSync(VALID, join(run, 'history.jsonl'));
    writeFileSync(join(dir, 'seeds'), '1\n2\n');
    const loop =
      'while read seed; do "$0" bin/run.js check --store "$1" --verdict-only; done < "$2"';
    const output = execFileSync(
      'sh',
      ['-c', loop, process.execPath, join(dir, 'store'), join(dir, 'seeds')],
      { encoding: 'utf8' },
    );
    expect(output.trimEnd().split('\n')).toEqual(
      Array.from({ length: 2 }, () => expect.stringMatching(/^✔ valid/)),
    );
  },
);
