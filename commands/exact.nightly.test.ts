/** Tests the parts of `--exact` that need further boots. */
import { globSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { start } from '../src/cli/start.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const dir = testDirectory();
const env = { XDG_CACHE_HOME: join(dir, 'cache') };
const timeout = 1_200_000;

async function hermes(command: string) {
  const { stdout, stderr } = await start([...command.split(' '), '--json'], env).ended;
  expect(stdout, stderr).not.toBe('');
  return JSON.parse(stdout);
}

test(
  "finds the bug of a user's target, and replays it after the snapshot is gone",
  { timeout },
  async () => {
    const fuzz = `fuzz --exact --target examples/counter/target.ts --nodes 2 --nemesis none --keys 1 --ops 300 --rate max --store ${dir}`;
    const first = await hermes(`${fuzz} --seed 1`);
    expect(first).toMatchObject({ valid: false, exact: { verified: true } });
    expect((await hermes(`${fuzz} --seed 2`)).traceHash).not.toBe(first.traceHash);
    for (const path of globSync(`${dir}/**/snapshot-*`)) rmSync(path, { recursive: true });
    expect(await hermes(`replay ${first.files.dir}`)).toMatchObject({
      valid: false,
      replay: { same: true },
    });
  },
);

test('gives unknown with the console if the guest runs out of memory', { timeout }, async () => {
  const { valid, why, files } = await hermes(
    `fuzz --exact --target etcd --memory 700m --store ${dir}`,
  );
  expect([valid, why]).toEqual(['unknown', expect.stringContaining('raise --memory')]);
  expect(readFileSync(join(files.dir, 'console.log'), 'utf8')).toContain('Kernel panic');
});

test('confirms in hermes doctor that QEMU is deterministic', { timeout }, async () => {
  const { findings } = await hermes('doctor --exact');
  expect(findings).toContainEqual(
    expect.objectContaining({ name: 'exact', works: true, needed: true }),
  );
});
