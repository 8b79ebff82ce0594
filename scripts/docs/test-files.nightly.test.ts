/** Follows the guide to test files in a project that has Express. Its runs take too long for `guides.cluster.test.ts`. */
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { installApplications } from '../../examples/applications/applications.case.ts';
import { usePrivateStateDirectory } from '../../src/cluster/lab.case.ts';
import { testDirectory } from '../../src/history/directory.case.ts';
import { type Block, executableBlocks } from './fenced-blocks.ts';
import { ROOT } from './paths.ts';

const guide = readFileSync(join(ROOT, 'docs/guides/test-files.md'), 'utf8');
const blocks = executableBlocks(guide);
const state = usePrivateStateDirectory();
const root = testDirectory();
let project: string;
afterAll(() => state.remove());

/** Replaces the lines that a diff removes or keeps with those that it adds or keeps. */
function applyDiff(text: string, diff: string): string {
  const [before = '', after = ''] = [/^\+.*\n/gm, /^-.*\n/gm].map((other) =>
    diff.replaceAll(other, '').replaceAll(/^./gm, ''),
  );
  expect(text).toContain(before);
  return text.replace(before, () => after);
}

function writeBlock(file: string, { language, text }: Block): void {
  const path = join(project, file);
  writeFileSync(path, language === 'diff' ? applyDiff(readFileSync(path, 'utf8'), text) : text);
}

async function runBlock({ text, exit, shows }: Block): Promise<void> {
  const options = { cwd: project, env: { NO_COLOR: '1' }, all: true, reject: false } as const;
  const { exitCode, all } = await execa('bash', ['-c', text], options);
  expect(exitCode, all).toBe(exit);
  for (const shown of shows) expect(all).toContain(shown);
}

describe('the guide', () => {
  beforeAll(() => {
    project = installApplications(root);
    const modules = join(project, 'node_modules');
    mkdirSync(join(modules, '.bin'), { recursive: true });
    symlinkSync(ROOT, join(modules, 'hermes'));
    symlinkSync(join(ROOT, 'bin/run.js'), join(modules, '.bin/hermes'));
    for (const path of ['vitest', '.bin/vitest'])
      symlinkSync(join(ROOT, 'node_modules', path), join(modules, path));
    writeFileSync(join(project, 'hermes.config.json'), JSON.stringify({ fuzz: { seed: 1 } }));
  });

  test('contains commands to run', () => {
    expect(blocks.filter(({ language }) => language === 'sh')).toHaveLength(4);
  });

  for (const block of blocks) {
    test(`line ${block.line}: ${block.file ?? block.text.trim()}`, { timeout: 600_000 }, () =>
      block.file === undefined ? runBlock(block) : writeBlock(block.file, block),
    );
  }
});
