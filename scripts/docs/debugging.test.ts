import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { readDoc } from './paths.ts';

test.each([
  ['guides/debugging.md', 'faults near'],
  ['../README.md', 'suffice to show it'],
])('the sample output in %s matches what its command prints', (path, evidence) => {
  const guide = readDoc(path);
  const [, flags = ''] = /^npx hermes (fuzz --runtime sim .*)$/m.exec(guide) ?? [];
  const [sample = ''] = /^✘ invalid[^`]*/m.exec(guide) ?? [];
  expect(sample).toContain(evidence);
  const store = mkdtempSync(join(tmpdir(), 'hermes-debugging-'));
  try {
    expect(runInvalid([...flags.split(' '), '--store', store])).toContain(sample);
  } finally {
    rmSync(store, { recursive: true });
  }
});

/** Runs a command that must exit with 1, and returns its stdout. */
function runInvalid(args: readonly string[]): string {
  const program = fileURLToPath(new URL('../../bin/dev.js', import.meta.url));
  const env = { ...process.env, NO_COLOR: '1' };
  try {
    execFileSync(process.execPath, [program, ...args], { encoding: 'utf8', stdio: 'pipe', env });
  } catch (error) {
    if ((error as { status?: number }).status === 1)
      return String((error as { stdout?: string }).stdout);
    throw error;
  }
  throw new Error('Expected the command to exit with 1.');
}
