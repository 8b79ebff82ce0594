/** Follows step-by-step guides in a copy of the clone: writes its files and runs its commands, in order. */
import { spawnSync } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { executableBlocks } from './fenced-blocks.ts';
import { readDoc, ROOT } from './paths.ts';

/** This timeout only ends a hang. A default run of a target takes about two minutes, and longer on a busy machine. */
const TIMEOUT_MS = 400_000;

/** These entries are too large to copy, so they are linked or omitted. */
const LINKED = ['node_modules', 'dist', 'oclif.manifest.json'];
const LEFT_OUT = ['.git', 'coverage', 'histories'];

/**
 * npx spends over a second of CPU time before each `npx hermes`, so only the first block of each guide uses it. The
 * other blocks call this function, which starts the same launcher.
 */
const DIRECT_NPX = `npx() {
  if [ "$1" = hermes ]; then shift; '${process.execPath}' bin/run.js "$@"; else command npx "$@"; fi
}
`;

let clone: string;

/** Defines a test for each block of each guide, which must contain at least the given number of commands. */
export function followGuides(
  guides: readonly [path: string, commands: number][],
  { includesSlow }: { readonly includesSlow: boolean },
): void {
  beforeAll(copyClone);
  afterAll(() => {
    if (clone !== undefined) rmSync(clone, { recursive: true, force: true });
  });

  describe.each(guides)('%s', (page, minCommands) => {
    const blocks = executableBlocks(readDoc(page)).filter(({ isSlow }) => includesSlow || !isSlow);
    const commands = blocks.filter(({ language }) => language === 'sh');

    test('contains commands to run', () => {
      expect(commands.length).toBeGreaterThanOrEqual(minCommands);
    });

    for (const block of blocks) {
      const title = block.file ?? block.text.trim().split('\n').join(' ; ');
      test(`line ${block.line}: ${title}`, { timeout: TIMEOUT_MS + 10_000 }, () => {
        if (block.file !== undefined) return write(block.file, block.text);
        const prelude = block === commands[0] ? '' : DIRECT_NPX;
        const result = spawnSync('bash', ['-euo', 'pipefail', '-c', prelude + block.text], {
          cwd: clone,
          encoding: 'utf8',
          timeout: TIMEOUT_MS,
          env: readerEnvironment(),
        });
        const output = `${result.stdout}${result.stderr}`;
        expect(block.mayFail ? [0, 1] : [block.exit], output).toContain(result.status);
        for (const text of block.shows) expect(output).toContain(text);
      });
    }
  });
}

function copyClone(): void {
  clone = mkdtempSync(join(tmpdir(), 'hermes-guides-'));
  for (const name of readdirSync(ROOT)) {
    if (LINKED.includes(name)) symlinkSync(join(ROOT, name), join(clone, name));
    else if (!LEFT_OUT.includes(name))
      cpSync(join(ROOT, name), join(clone, name), { recursive: true });
  }
  // A command without a seed would draw a different fault schedule in every run of this test.
  write('hermes.config.json', JSON.stringify({ fuzz: { seed: 1 } }));
}

function write(path: string, text: string): void {
  mkdirSync(dirname(join(clone, path)), { recursive: true });
  writeFileSync(join(clone, path), text);
}

/** Returns the environment without the test runner's variables, as a reader would have it. */
function readerEnvironment(): NodeJS.ProcessEnv {
  const env = { ...process.env };
  for (const name of Object.keys(env)) {
    if (/^(VITEST|npm_|NODE_ENV$|NODE_OPTIONS$|TEST$|HERMES_)/.test(name)) delete env[name];
  }
  const isolated = { XDG_STATE_HOME: join(clone, '.state'), npm_config_cache: join(clone, '.npm') };
  return { ...env, ...isolated, NO_COLOR: '1' };
}
