import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { loadTemplate } from '../../targets/url/http/template.ts';
import { testDirectory } from '../history/directory.case.ts';
import { fuzz } from '../extensions/fuzz.ts';
import { writeNewFile } from './new-file.ts';

const dir = testDirectory();

test('a generated workload runs unchanged, and all its operations can be checked', async () => {
  const { file, uses } = await writeNewFile('workload', join(dir, 'tests/bank'));
  expect(file).toBe(join(dir, 'tests/bank.ts'));
  expect(uses).toEqual([`hermes fuzz --workload ${file}`]);
  expect(readFileSync(file, 'utf8')).toContain("import type { Workload } from 'hermes';");
  const { verdict } = await fuzz({
    workload: file,
    runtime: 'sim',
    nodes: 3,
    ops: 300,
    nemesis: ['none'],
    seed: 1,
    store: dir,
  });
  expect(verdict).toMatchObject({ valid: true });
});

test('a generated target runs unchanged (nightly)', async () => {
  const { file } = await writeNewFile('target', join(dir, 'store'));
  expect(readFileSync(file, 'utf8')).toContain(
    "import type { NodeInfo, NodePlace, Responses, Target } from 'hermes';",
  );
  const { verdict } = await fuzz({
    system: file,
    runtime: 'process',
    workload: 'register',
    ops: 200,
    nemesis: ['pause:all'],
    seed: 1,
    store: dir,
  });
  expect(verdict).toMatchObject({ valid: true });
});

test('the optional members of a generated target work once they are enabled (nightly)', async () => {
  const { file } = await writeNewFile('target', join(dir, 'declared'));
  const [head, tail = ''] = readFileSync(file, 'utf8').split('Once a run passes');
  writeFileSync(file, head + tail.replaceAll(/^ {2}\/\/ /gm, ''));
  const run = async (flags: object) => {
    const result = await fuzz({ target: file, timeLimit: 6, seed: 1, store: dir, ...flags });
    expect(result.verdict).toMatchObject({ valid: true });
    return JSON.parse(readFileSync(join(result.dir, 'results.json'), 'utf8'));
  };
  const { knobs } = await run({});
  expect(JSON.stringify(knobs)).toContain('--wal_autocheckpoint=1');
  // The plain schedule changes the membership late, so a short run does so only on an idle machine.
  const { faults } = await run({ nemesis: ['member'] });
  expect(faults).toContainEqual(expect.objectContaining({ kind: 'member', bitten: true }));
});

test('a generated client is a valid HTTP template', async () => {
  const { file, uses } = await writeNewFile('client', join(dir, 'kv.yaml'));
  expect(uses).toEqual([`hermes fuzz --address http://127.0.0.1:2379 --client ${dir}/kv.yaml`]);
  const { entries } = await loadTemplate(file);
  expect(Object.keys(entries)).toEqual(['read', 'write', 'cas', 'create', 'delete']);
});

test.each(['a', 'b.ts', 'c.hermes', 'd.hermes.ts'])(
  'a test named %s gets one suffix',
  async (name) => {
    const { file, uses } = await writeNewFile('test', join(dir, name));
    expect(file).toBe(join(dir, `${name[0]}.hermes.ts`));
    expect(uses[0]).toBe(`hermes fuzz ${file}`);
  },
);

test('rejects an existing file and an unknown kind', async () => {
  const name = join(dir, 'mine.ts');
  await writeNewFile('workload', name);
  await expect(writeNewFile('workload', name)).rejects.toThrow('already exists');
  await expect(writeNewFile('worklod', name)).rejects.toMatchObject({
    hint: expect.stringContaining('Did you mean workload? '),
  });
});
