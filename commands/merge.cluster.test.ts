/** Checks that `fuzz --shard` followed by `merge` gives the same output and exit code as a single process. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { selectVariants } from '../src/base/cases.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import { type Ended, start } from '../src/cli/start.case.ts';

const dir = testDirectory();

const hermes = (...argv: string[]): Promise<Ended> =>
  start(argv, { CI: '1', HERMES_STATE: join(dir, 'state') }).ended;

/** Runs the shards of a batch and returns their result files. */
async function shards(of: number, flags: readonly string[]): Promise<string[]> {
  const files = Array.from({ length: of }, (_, i) => join(dir, `shard-${i + 1}.json`));
  for (const [i, file] of files.entries()) {
    const { stdout } = await hermes(...flags, '--shard', `${i + 1}/${of}`, '--json');
    writeFileSync(file, stdout);
  }
  return files;
}

/** Removes what varies between runs: times, rates and directory names. */
function withoutTimings(text: string): string {
  return text
    .replaceAll(/ in [\d.]+ (?:m?s|min.*?s) on \d+ cores?/g, '')
    .replaceAll(/^ {2}(?:rate|checked) .*\n/gm, '')
    .replaceAll(/\d{8}T\d{6}Z/g, 'TIME');
}

const fuzz = ['fuzz', '--store', join(dir, 'histories')];
const simulated = [...fuzz, ...'--runtime sim --nodes 3 --ops 100 --time-limit 3'.split(' ')];

const BATCHES = [
  ['invalid', ['--seeds', '1..4', '--bug', 'commit-before-all-acks'], 1],
  ['valid', ['--seeds', '1..4'], 0],
] as const;

test.each(selectVariants(BATCHES))('merges simulated seeds that are %s', async (_, flags, code) => {
  const one = await hermes(...simulated, ...flags);
  const merged = await hermes('merge', ...(await shards(2, [...simulated, ...flags])));
  const known = withoutTimings(merged.stdout).replace(/^ {2}also invalid .*\n/gm, '');
  expect([merged.code, known]).toEqual([code, withoutTimings(one.stdout)]);
  expect(one.code).toBe(code);
});

test('prints a line for each real run, and the last run in full', async () => {
  const flags = '--runtime process --nodes 1 --ops 200 --nemesis none --seeds 1..3'.split(' ');
  const [first = '', second = ''] = await shards(2, [...fuzz, ...flags]);
  const whole = await hermes('merge', second, first);
  expect(whole.code).toBe(0);
  expect(whole.stdout).toMatch(
    /^seed 1 {3}✔ valid .*\nseed 2 {3}✔ valid .*\n✔ valid [\s\S]* --seed 3\n/,
  );
  const part = await hermes('merge', second);
  expect(part.code).toBe(2);
  expect(part.stdout).toMatch(
    /\? unknown {3}1 shard missing: 1\/2\n.* --seeds 1\.\.3 --shard 1\/2 --json/,
  );
});
