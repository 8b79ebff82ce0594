import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from '../src/history/directory.case.ts';
import { ROOT } from './docs/paths.ts';

const cwd = testDirectory();
const FILES = ['package.json', '.gitattributes', 'scripts/version.ts'];

function run(command: string): string {
  return execFileSync('sh', ['-c', command], { cwd, encoding: 'utf8' });
}

async function readVersion(directory: string): Promise<string> {
  const root = join(cwd, directory);
  const { findVersion } = await import(join(root, 'scripts/version.ts'));
  return findVersion(root);
}

test('a clone and an archive know their commit, and a copy inside a repository has none', async () => {
  for (const directory of ['.', 'copy'])
    for (const file of FILES) cpSync(join(ROOT, file), join(cwd, directory, file));
  run('git init -q && git add . && git -c user.name=a -c user.email=a@example.com commit -qm a');
  mkdirSync(join(cwd, 'archive'));
  run('git archive HEAD | tar -xC archive');
  const version = await readVersion('copy');
  const withCommit = `${version}+${run('git rev-parse HEAD').slice(0, 8)}`;
  expect(version).toMatch(/^[\d.]+$/);
  expect([await readVersion('.'), await readVersion('archive')]).toEqual([withCommit, withCommit]);
});
