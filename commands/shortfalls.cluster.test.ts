/** A run on a real store says how it fell short of its plan, and a known failure hides nothing. */
import { mkdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { start } from '../src/cli/start.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import type { Results } from '../src/runner/run/results/results.ts';
import { KNOWN_CRASH } from '../src/runner/run/fixtures/switched-store.case.ts';

const dir = testDirectory();
const store = join(dir, 'histories');
const env = { CI: '1', HERMES_STATE: join(dir, 'state') };
const TARGET = '--target src/runner/run/fixtures/switched-store.case.ts';
const FUZZ = `fuzz ${TARGET} --seed 1`;

const begin = (line: string) => start([...line.split(' '), '--store', store], env);
const hermes = (line: string) => begin(line).ended;
const cluster = (line: string) => start(['cluster', ...line.split(' ')], env).ended;

async function fuzz(flags: string): Promise<Results> {
  return JSON.parse((await hermes(`${FUZZ} ${flags} --json`)).stdout) as Results;
}

function writeKnown(...signatures: string[]): string {
  writeFileSync(join(dir, 'known.txt'), signatures.join('\n'));
  return `--known ${join(dir, 'known.txt')}`;
}

/** Resolves when the run prints its first line of progress. */
function awaitLoad({ child }: ReturnType<typeof start>): Promise<void> {
  return new Promise((resolve) =>
    child.stderr.on('data', (text: string) => /^ +\d+\.\d s /m.test(text) && resolve()),
  );
}

test('after a known crash, the run restarts the node, and still finds another crash', async () => {
  const flags = '--nodes 1 --nemesis none --ops 200 --rate 50 --arg known-crash';
  const known = writeKnown(KNOWN_CRASH, 'crash: exited with code 1');
  const accepted = await fuzz(`${flags} ${known}`);
  expect(accepted).toMatchObject({ known: [KNOWN_CRASH], finalWrite: { node: 'n1' } });
  expect(await hermes(`check ${known}`)).toMatchObject({ code: 0 });
  const { code, stdout } = await hermes(`${FUZZ} ${flags} --arg crashes ${known}`);
  expect(stdout).toMatch(
    /^ {2}signature {4}crash: exited with code 1 @ TypeError: Cannot read .*$/m,
  );
  expect(code).toBe(1);
});

test('the printed signatures make fuzz, check and replay accept a violation (nightly)', async () => {
  const command =
    'fuzz --runtime sim --protocol raft --bug read-from-leader --nodes 3 --ops 200 --seed 5';
  const { stdout } = await hermes(command);
  const known = writeKnown(
    ...(/signature +(.+(?:\n {15}.+)*)/.exec(stdout)?.[1]?.split('\n') ?? []),
  );
  expect(await hermes('check')).toMatchObject({ code: 1 });
  for (const line of ['check', 'replay', command])
    expect(await hermes(`${line} ${known}`)).toMatchObject({ code: 0 });
});

test('a run that ended at a crash is unknown with --known, but its replay continues (nightly)', async () => {
  const { stdout } = await hermes(`${FUZZ} --nemesis none --ops 200 --rate 50 --arg known-crash`);
  const known = writeKnown(/signature +(.+)/.exec(stdout)?.[1] ?? '');
  expect(await hermes(`check ${known}`)).toMatchObject({
    code: 2,
    stdout: expect.stringContaining('The run ended at a failure'),
  });
  expect(await hermes(`replay ${known}`)).toMatchObject({ code: 0 });
});

test('a run is unknown if its node stays down after a known crash (nightly)', async () => {
  const flags = '--nemesis none --ops 200 --time-scale 0.2 --arg known-crash --arg stays-down';
  const results = await fuzz(`${flags} ${writeKnown(KNOWN_CRASH)}`);
  expect(results).toMatchObject({ valid: 'unknown', why: expect.stringContaining(KNOWN_CRASH) });
  expect(results.known).toBeUndefined();
});

test('the faults wait during a long outage, which makes the run unknown although it ends (nightly)', async () => {
  const results = await fuzz('--nodes 1 --nemesis restart --time-scale 0.2 --arg sleeps=12000');
  expect(results).toMatchObject({
    valid: 'unknown',
    reason: 'not-recovered',
    why: expect.stringMatching(/^No client was served for .* after restart one \{n1\}/),
    finalWrite: { node: 'n1' },
  });
  const [first, second] = results.faults;
  expect((second?.startMs ?? 0) - (first?.stopMs ?? 0)).toBeGreaterThan(9000);
});

test('a stop that needs SIGKILL is no graceful restart (nightly)', async () => {
  const flags = '--nodes 1 --nemesis restart --time-limit 5 --arg ignores-sigterm';
  expect(await fuzz(flags)).toMatchObject({
    valid: 'unknown',
    why: expect.stringContaining('n1 did not stop in time, and was killed'),
  });
});

test('--max-outage is unknown if the time limit ends its test of the failover (nightly)', async () => {
  const flags = '--nemesis pause --time-limit 4 --max-outage 30 --arg never-fails-over';
  expect(await fuzz(flags)).toMatchObject({
    valid: 'unknown',
    why: expect.stringContaining('--max-outage was not tested'),
  });
});

test('a run that was killed is neither a pass nor running', async () => {
  const started = begin(`${FUZZ} --nodes 1 --nemesis none --rate 100 --time-limit 300`);
  await awaitLoad(started);
  started.child.kill('SIGKILL');
  await started.ended;
  const run = join(store, 'latest');
  for (const argument of [run, join(run, 'history.jsonl')])
    expect(await hermes(`check ${argument}`)).toMatchObject({ code: 2 });
  rmSync(join(run, 'nodes'), { recursive: true });
  rmSync(join(run, 'log-times.jsonl'), { force: true });
  for (const name of ['plan.json', 'history.jsonl', 'events.jsonl'])
    utimesSync(join(run, name), 0, 0);
  expect(JSON.parse((await hermes('report --json')).stdout)).toMatchObject({ valid: 'unknown' });
  expect((await hermes('runs -n 1')).stdout).toContain('unchecked');
});

test('a run records the faults of hermes cluster (nightly)', async ({ onTestFinished }) => {
  onTestFinished(async () => {
    await cluster('down');
  });
  await cluster('up --nodes 3');
  await cluster('pause n3');
  const started = begin('fuzz --cluster default --nemesis none --rate 100 --time-limit 15');
  await awaitLoad(started);
  for (const command of ['resume n3', 'kill n2', 'restart n2']) await cluster(command);
  const { stdout } = await started.ended;
  expect(stdout).toContain('2 of 2 took effect: pause, kill');
  expect(stdout).not.toMatch(/not tested .*(?:pause|kill)/);
  for (const file of ['history.jsonl', 'events.jsonl'])
    expect(readFileSync(join(store, 'latest', file), 'utf8')).toMatch(/stop.*kill/);
});

test.each(['check', 'report'])("%s names the report of a hunt's directory", async (command) => {
  const hunt = join(dir, 'hunt-20260101T000000Z-1');
  mkdirSync(hunt, { recursive: true });
  writeFileSync(join(hunt, 'hunt.json'), '{"finished":true}');
  expect(await hermes(`${command} ${hunt}`)).toMatchObject({
    code: 254,
    stderr: expect.stringContaining('report.html'),
  });
});

test('mariadb rejects several nodes, and names galera (nightly)', async () => {
  expect(await hermes('fuzz --target mariadb --nodes 3 --nemesis none')).toMatchObject({
    code: 254,
    stderr: expect.stringContaining('--target galera'),
  });
});
