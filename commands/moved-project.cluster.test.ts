import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { start } from '../src/cli/start.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';

test('a run with a workload file is replayed after its project has moved', async () => {
  const root = testDirectory();
  const before = join(root, 'before');
  const after = join(root, 'after');
  mkdirSync(join(before, '.git'), { recursive: true });
  const workload = join(before, 'mine.mjs');
  writeFileSync(workload, `export { default } from '${resolve('dist/workloads/register.js')}';`);
  const flags = '--runtime sim --nemesis none --ops 200 --seed 1'.split(' ');
  await start(['fuzz', ...flags, '--workload', workload, '--store', join(before, 'runs')]).ended;
  renameSync(before, after);
  const run = join(after, 'runs/latest');
  expect(readFileSync(join(run, 'plan.json'), 'utf8')).not.toContain(root);
  const { stdout } = await start(['replay', run, '--store', join(root, 'replays')]).ended;
  expect(stdout).toContain('✔ identical to');
  expect(stdout).toContain(`using ${join(after, 'mine.mjs')}\n`);

  writeFileSync(join(after, 'mine.mjs'), 'export default {};');
  const { stderr } = await start(['replay', run, '--store', join(root, 'replays')]).ended;
  expect(stderr).toContain('mine.mjs, which differs from the recorded file');
});
