/** Follows the guide to test files in a project that has Express. Its runs take too long for `guides.cluster.test.ts`. */
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import {
  installApplications,
  useLocalImages,
} from '../../examples/applications/applications.case.ts';
import { composeSkipReason } from '../../src/cluster/compose/lab.case.ts';
import { usePrivateStateDirectory } from '../../src/cluster/lab.case.ts';
import { freePorts, LOOPBACK } from '../../src/cluster/ports.ts';
import { testDirectory } from '../../src/history/directory.case.ts';
import { type Block, executableBlocks } from './fenced-blocks.ts';
import { ROOT } from './paths.ts';

const [port] = await freePorts(LOOPBACK, 1);
const guide = readFileSync(join(ROOT, 'docs/guides/test-files.md'), 'utf8');
const blocks = executableBlocks(guide.replaceAll(/\b3000\b/g, String(port)));
const problem = await composeSkipReason();
const state = usePrivateStateDirectory();
const root = testDirectory();
let project: string;
let hasCompose = false;
afterAll(() => state.remove());

/** Replaces the lines that a diff removes or keeps with those that it adds or keeps. */
function applyDiff(text: string, diff: string): string {
  const [before = '', after = ''] = [/^\+.*\n/gm, /^-.*\n/gm].map((other) =>
    diff.replaceAll(other, '').replaceAll(/^./gm, ''),
  );
  expect(text).toContain(before);
  return text.replace(before, () => after);
}

async function writeBlock(file: string, { language, text }: Block): Promise<void> {
  const path = join(project, file);
  writeFileSync(path, language === 'diff' ? applyDiff(readFileSync(path, 'utf8'), text) : text);
  if (file !== 'compose.yaml') return;
  await useLocalImages(project);
  hasCompose = true;
}

async function startServer(): Promise<void> {
  const server = execa(process.execPath, ['server.js'], { cwd: project, reject: false });
  onTestFinished(async () => {
    server.kill();
    await server;
  });
  await expect.poll(() => fetch(`http://localhost:${port}`), { timeout: 30_000 }).toBeDefined();
}

async function runBlock({ text, exit, shows }: Block): Promise<void> {
  if (!hasCompose) await startServer();
  const options = { cwd: project, env: { NO_COLOR: '1' }, all: true, reject: false } as const;
  const { exitCode, all } = await execa('bash', ['-c', text], options);
  expect(exitCode, all).toBe(exit);
  for (const shown of shows) expect(all).toContain(shown);
}

describe.skipIf(problem !== undefined)(
  `the guide${problem ? ` (skipped: ${problem})` : ''}`,
  () => {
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
      expect(blocks.filter(({ language }) => language === 'sh')).toHaveLength(5);
    });

    for (const block of blocks) {
      test(`line ${block.line}: ${block.file ?? block.text.trim()}`, { timeout: 300_000 }, () =>
        block.file === undefined ? runBlock(block) : writeBlock(block.file, block),
      );
    }
  },
);
