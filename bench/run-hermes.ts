/** Runs the built command for the benchmarks of hunts and recipes. */
import { globSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { migrateHunt } from '../src/search/hunt/migrate-hunt.ts';
import { readDocument } from '../src/runner/run/results/read-run.ts';
import type { RecipeReport } from '../src/search/diagnosis/diagnosis-result.ts';
import type { HuntResult } from '../src/search/hunt/hunt-result.ts';

export const ROOT = fileURLToPath(new URL('..', import.meta.url));

export interface StartOptions {
  readonly cwd: string;
  /** The built checkout. The default is this one. */
  readonly root?: string;
  readonly env?: object;
}

export type Command = Promise<{ readonly stdout: string }> & { kill(signal: 'SIGINT'): boolean };

export function startHermes(
  args: readonly string[],
  { cwd, root = ROOT, env = {} }: StartOptions,
): Command {
  const argv = [join(root, 'bin/run.js'), ...args, '--json'];
  return execa(process.execPath, argv, { cwd, env: { ...env }, reject: false, stderr: 'inherit' });
}

/** Calls `look` every second while the command runs and once afterwards, and interrupts it when that returns true. */
export async function watch(
  command: Command,
  look: (seconds: number) => Promise<boolean>,
): Promise<void> {
  const startedAt = performance.now();
  for (let isStopping = false, hasEnded = false; !hasEnded;) {
    hasEnded = (await Promise.race([command, sleep(1000)])) !== undefined;
    const isDone = await look(Math.round((performance.now() - startedAt) / 1000));
    if (isDone && !isStopping) isStopping = command.kill('SIGINT');
  }
}

export function readHunt(store: string): Promise<HuntResult | undefined> {
  return readDocument(globSync(join(store, '*/hunt.json'))[0] ?? '', migrateHunt);
}

/** Returns whether the recipe's repeat command shows its symptom. */
export async function reproduces({ dir }: RecipeReport, options: StartOptions): Promise<boolean> {
  const store = mkdtempSync(join(options.cwd, 'replay-'));
  const { stdout } = await startHermes(['replay', dir, '--store', store], options);
  rmSync(store, { recursive: true, force: true });
  return (JSON.parse(stdout || '{}') as { readonly reproduced?: boolean }).reproduced === true;
}
