/** `npm pack` works in a fresh clone. A small project stands in for hermes, whose own build takes too long. */
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from '../src/history/directory.case.ts';

const cwd = testDirectory();

function npm(...args: string[]): string {
  return execFileSync('npm', [...args, '--offline'], { cwd, encoding: 'utf8', stdio: 'pipe' });
}

test('npm pack installs the build tools, builds, and prints only its own result', () => {
  mkdirSync(join(cwd, 'tool'));
  const files = {
    'tool/package.json': '{"name":"tool","version":"1.0.0"}',
    'tool/index.js': "require('node:fs').writeFileSync('built.txt', '');",
    'package.json': JSON.stringify({
      name: 'project',
      version: '1.0.0',
      files: ['built.txt'],
      scripts: { prepare: 'node prepare.mjs', build: 'node node_modules/tool' },
      devDependencies: { tool: 'file:tool' },
    }),
  };
  for (const [file, text] of Object.entries(files)) writeFileSync(join(cwd, file), text);
  copyFileSync(new URL('prepare.js', import.meta.url), join(cwd, 'prepare.mjs'));
  npm('install', '--package-lock-only', '--ignore-scripts');
  const packed = JSON.stringify(JSON.parse(npm('pack', '--dry-run', '--json')));
  expect(packed).toContain('"path":"built.txt"');
});
