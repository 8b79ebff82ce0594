/** Runs several seeds, modes and builds in one command, and compares its exit code with its JUnit file. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { type Ended, start } from '../src/cli/start.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const dir = testDirectory();
const env = { CI: '1', HERMES_STATE: join(dir, 'state') };
const junit = join(dir, 'junit.xml');

/** The counter example, with two modes and a server executable that `--bin` can replace. */
const target = join(dir, 'target.mts');
writeFileSync(
  target,
  `import counter from ${JSON.stringify(fileURLToPath(new URL('../examples/counter/target.ts', import.meta.url)))};
export default {
  ...counter,
  needs: [{ program: 'node', package: 'nodejs' }],
  modes: ['a', 'b'].map((name) => ({ name, about: name, promises: ['linearizable'] })),
  program: (...args) => ({ ...counter.program(...args), command: 'node' }),
};`,
);
const [racy, fixed] = ['racy', 'fixed'].map((name) => {
  const flag = name === 'fixed' ? '--fixed' : '';
  const script = `#!/bin/sh\nexec ${process.execPath} "$@" ${flag}\n`;
  writeFileSync(join(dir, name), script, { mode: 0o755 });
  return join(dir, name);
});

const FUZZ = `fuzz --store ${join(dir, 'histories')}`;
const COUNTER = `${FUZZ} --target ${target} --runtime process --nodes 1 --keys 1 --ops 100 --nemesis none`;
const SIMULATED = `${FUZZ} --runtime sim --protocol raft --nodes 3 --ops 100`;

/** Also returns each JUnit test case as its name and its outcome. */
async function hermes(command: string): Promise<Ended & { cases: string[] }> {
  const ended = await start([...command.split(' '), '--junit', junit], env).ended;
  return { ...ended, cases: readCases() };
}

function readCases(): string[] {
  const cases = readFileSync(junit, 'utf8').matchAll(
    /<testcase .* name="(.*?)" time="[\d.]+"(?:>\s*<(\w+))?/g,
  );
  return Array.from(cases, ([, name, outcome = 'passed']) => `${name}: ${outcome}`);
}

test('a failure of the first build is not overwritten by the second', async () => {
  const { code, stdout, cases } = await hermes(
    `${COUNTER} --seed 1 --bin ${racy} --against ${fixed}`,
  );
  expect([code, cases]).toEqual([1, ['seed 1: failure', `seed 1, against ${fixed}: passed`]]);
  expect(stdout).toMatch(/verdict +✘ invalid +✔ valid/);
});

test('every mode runs on both builds, with one seed', async () => {
  const { code, stdout, cases } = await hermes(
    `${COUNTER} --mode a,b --bin ${fixed} --against ${racy} --json`,
  );
  const { valid, modes, results } = JSON.parse(stdout);
  const { seed } = results[0];
  expect([code, valid, modes]).toEqual([1, false, ['a', 'b']]);
  expect(cases).toEqual([
    `seed ${seed}, a: passed`,
    `seed ${seed}, b: passed`,
    `seed ${seed}, a against ${racy}: failure`,
    `seed ${seed}, b against ${racy}: failure`,
  ]);
});

test.each([
  [`${COUNTER} --mode a,b --bin ${fixed} --against /no/such`, '/no/such'],
  [`${SIMULATED} --mode linearizable,local --seeds 1..4 --shard 1/2`, '--shard cannot be combined'],
])('an error replaces an earlier JUnit file (%#)', async (command, message) => {
  writeFileSync(junit, '<testsuites failures="0"/>');
  const { code, stderr, cases } = await hermes(command);
  expect([code, cases]).toEqual([254, ['verdict: error']]);
  expect(stderr).toContain(message);
});

test('the modes of a simulated batch each get a line, a result and their test cases', async () => {
  const command = `${SIMULATED} --nemesis none --mode linearizable,lease --seeds 1..2`;
  const { code, stdout, stderr, cases } = await hermes(`${command} --open`);
  expect([code, cases.length]).toEqual([0, 4]);
  expect(stdout).toMatch(/^linearizable +✔ 2 of 2 seeds valid[^]*\nlease +✔ 2 of 2 seeds valid/);
  expect(stderr).toContain('--open has no effect');
  expect(JSON.parse((await hermes(`${command} --json`)).stdout).results).toHaveLength(2);
});

test('--unknown-ok turns errors into skipped tests, also with --against', async () => {
  const command = `${COUNTER} --mix read=1000000,add=1 --seed 1 --bin ${fixed} --against ${fixed}`;
  const { code, cases } = await hermes(`${command} --unknown-ok`);
  expect([code, cases]).toEqual([0, ['seed 1: skipped', `seed 1, against ${fixed}: skipped`]]);
});

test('a missing shard is a JUnit error', async () => {
  const file = join(dir, 'shard.json');
  const shard = await hermes(`${SIMULATED} --nemesis none --seeds 1..2 --shard 1/2 --json`);
  writeFileSync(file, shard.stdout);
  expect(await hermes(`merge ${file}`)).toMatchObject({
    code: 2,
    cases: ['seed 1: passed', 'verdict: error'],
  });
  expect(await hermes(`merge ${file} --unknown-ok`)).toMatchObject({
    code: 0,
    cases: ['seed 1: passed', 'verdict: skipped'],
  });
});

test('a mode that Ctrl-C prevents from running makes the verdict unknown', async () => {
  const command = `${SIMULATED} --nemesis none --mode linearizable,lease --seeds 1..100000 --junit ${junit}`;
  writeFileSync(junit, '');
  const { child, ended } = start(command.split(' '), env);
  let progress = '';
  child.stderr.on('data', (text: string) => (progress += text));
  await expect.poll(() => progress, { timeout: 60_000 }).toContain('seeds/s');
  expect(existsSync(junit)).toBe(false);
  child.kill('SIGINT');
  const { code, stdout } = await ended;
  expect([code, readCases().at(-1)]).toEqual([2, 'verdict: error']);
  expect(stdout).toMatch(/lease +\? unknown +not run/);
});
