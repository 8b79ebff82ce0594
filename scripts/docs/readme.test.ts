import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';

const readme = readFileSync(new URL('../../README.md', import.meta.url), 'utf8');

test('the sample output matches what its command prints', () => {
  const [, flags, output] = /^\$ npx hermes (fuzz .*)\n([\s\S]*?)^```$/m.exec(readme) ?? [];
  const store = mkdtempSync(join(tmpdir(), 'hermes-readme-'));
  try {
    const stdout = runInvalid([...String(flags).split(' '), '--store', store]);
    // The README abbreviates the lines that contain paths.
    const [sample = ''] = String(output).split('  report  ');
    expect(sample).toContain('invalid');
    expect(stdout).toContain(sample);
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
