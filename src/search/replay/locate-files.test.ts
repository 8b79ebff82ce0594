import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { identifyBuild } from '../../cluster/target/find-program.ts';
import { testDirectory } from '../../history/directory.case.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { loadTarget } from '../../runner/setup/user-modules.ts';
import { createRun } from '../diagnosis/recipe.case.ts';
import { locateFiles } from './locate-files.ts';

/** Returns the plan of a target whose server is installed in the same directory. */
async function record(): Promise<{ dir: string; plan: Plan; install(version: string): void }> {
  const dir = testDirectory();
  const need = { program: 'my-db', package: 'my-db', version: ['-v'], folders: [dir] };
  const source = `export default { name: 'db', operations: ['read'], ready() {}, connect() {}, needs: [${JSON.stringify(need)}] };`;
  writeFileSync(join(dir, 'db.mjs'), source);
  const install = (version: string): void =>
    writeFileSync(join(dir, 'my-db'), `#!/bin/sh\necho ${version}\n`, { mode: 0o755 });
  install('1.0');
  const { module: target } = await loadTarget(join(dir, 'db.mjs'));
  const build = await identifyBuild(join(dir, 'my-db'), need);
  return { dir, install, plan: createRun([], 1, { target: target!, build }).plan };
}

test('names the files that it uses, and those that have changed', async () => {
  const { dir, plan } = await record();
  expect(await locateFiles(plan, undefined)).toEqual({ plan, notes: [`using ${dir}/db.mjs`] });
  const changed = { ...plan, target: { path: join(dir, 'db.mjs'), sha256: 'other' } };
  expect((await locateFiles(changed, undefined)).notes).toEqual([
    expect.stringContaining('differs'),
  ]);
});

test('seeks an executable by its name, and notes its other version', async () => {
  const { dir, plan, install } = await record();
  install('2.0');
  const moved = { ...plan, build: { ...plan.build!, path: '/missing/my-db' } };
  const located = await locateFiles(moved, undefined);
  expect(located.plan.build).toMatchObject({ path: join(dir, 'my-db'), version: '2.0' });
  expect(located.notes.at(-1)).toMatch(
    /version 2\.0.* in place of \/missing\/my-db \(version 1\.0/,
  );
});

test('does not replace a build that has another name with the installed one', async () => {
  const { plan } = await record();
  const patched = { ...plan, build: { ...plan.build!, path: '/missing/my-db-patched' } };
  await expect(locateFiles(patched, undefined)).rejects.toThrow('no other my-db-patched');
});

test('a missing target is an error that names --target', async () => {
  const { dir, plan } = await record();
  rmSync(join(dir, 'db.mjs'));
  await expect(locateFiles(plan, undefined)).rejects.toMatchObject({
    hint: expect.stringContaining('--target'),
  });
});
