/** Runs the built command on the store of `member-store.case.ts`. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { start } from '../cli/start.case.ts';
import type { Injection } from '../nemesis/fault.ts';
import type { Results } from '../runner/run/results/results.ts';
import type { Behaviour } from './member-store.case.ts';

const TARGET = fileURLToPath(new URL('member-store.case.ts', import.meta.url));

/**
 * Injects one fault into n2, and returns the results, the changes that the store has executed, and how n2 was started.
 * An `overlapping` fault extends the run by its duration.
 */
export async function changeMembers(
  dir: string,
  behaviour: readonly Behaviour[],
  fault: Partial<Injection>,
  overlapping?: Partial<Injection> & Pick<Injection, 'forNs'>,
): Promise<Results & Record<'changes' | 'starts', readonly string[]>> {
  const first = { kind: 'member', nodes: ['n2'], atNs: 0.5e9, forNs: 1e6, ...fault };
  const faults = overlapping === undefined ? [first] : [first, overlapping];
  const seconds = 2 + (overlapping?.forNs ?? 0) / 1e9;
  const nemesis = join(dir, 'nemesis.mjs');
  writeFileSync(
    nemesis,
    `export default { name: 'one', schedule: () => ${JSON.stringify(faults)} };`,
  );
  // A time limit would leave a busy machine too few updates for a pass.
  const load = `--ops ${Math.round(100 * seconds)} --rate 100 --concurrency 3 --keys 2`;
  const flags = `--seed 1 ${load} --json`.split(' ');
  const argv = ['fuzz', '--target', TARGET, '--nemesis', nemesis, '--store', dir, ...flags];
  const env = { BEHAVIOUR: behaviour.join(), PGPASSWORD: 'correct-horse-battery' };
  const { stdout, stderr } = await start(argv, env).ended;
  expect(stdout, stderr).toContain('"valid"');
  const readLog = (node: string): string[] =>
    readFileSync(join(dir, `latest/nodes/${node}.log`), 'utf8')
      .trim()
      .split('\n');
  return { ...(JSON.parse(stdout) as Results), changes: readLog('n1'), starts: readLog('n2') };
}
