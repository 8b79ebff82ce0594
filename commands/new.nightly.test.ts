/** Runs the template of `hermes new test` in a directory that has no package.json and no packages. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, expect, test } from 'vitest';
import { usePrivateStateDirectory } from '../src/cluster/lab.case.ts';
import type { Results } from '../src/runner/run/results/results.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const LAUNCHER = fileURLToPath(new URL('../bin/run.js', import.meta.url));
const state = usePrivateStateDirectory();
const cwd = testDirectory();
afterAll(() => state.remove());

async function hermes<Output>(line: string): Promise<Output> {
  const argv = [LAUNCHER, ...line.split(' '), '--json'];
  const { stdout } = await execa(process.execPath, argv, { cwd, reject: false });
  return JSON.parse(stdout) as Output;
}

test('a file without packages can also import hermes/check', async () => {
  const source = `import { Definite, defineTest } from 'hermes';
    import * as check from 'hermes/check';
    throw new Error('shared: ' + (check.Definite === Definite) + ' ' + typeof defineTest);`;
  writeFileSync(join(cwd, 'imports.hermes.ts'), source);
  expect(JSON.stringify(await hermes('fuzz imports.hermes.ts'))).toContain('shared: true function');
});

test('a generated test is valid, and invalid after the changes that its comments suggest', async () => {
  expect(await hermes('new test tickets')).toMatchObject({ file: 'tickets.hermes.ts' });
  const fuzz = 'fuzz tickets.hermes.ts --runtime process --seed 1 --time-limit 5';
  const passed = await hermes<Results>(fuzz);
  expect(passed).toMatchObject({ valid: true, workload: 'tickets' });
  expect(passed.faults).toContainEqual(expect.objectContaining({ kind: 'kill', bitten: true }));

  const file = join(cwd, 'tickets.hermes.ts');
  writeFileSync(file, readFileSync(file, 'utf8').replaceAll(/\/\/ (?=await|always)/g, ''));
  const { anomalies } = await hermes<Results>(fuzz);
  expect(anomalies).toMatchObject([{ type: 'assertion', form: 'no event is oversold' }]);
});
