import { join } from 'node:path';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { selectVariants } from '../src/base/cases.case.ts';
import { composeSkipReason } from '../src/cluster/compose/lab.case.ts';

const problem = await composeSkipReason();

test.skipIf(problem !== undefined)(
  `the packed package works in another project${problem ? ` (skipped: ${problem})` : ''}`,
  { timeout: 1_200_000 },
  async () => {
    const script = join(import.meta.dirname, '../.ci/package');
    // A user's project has none of the variables of this test runner.
    const names = Object.keys(process.env).filter((name) => /^(VITEST|NODE_ENV$|TEST$)/.test(name));
    const env = Object.fromEntries(names.map((name) => [name, undefined]));
    const options = { env, stdin: 'ignore', all: true, reject: false } as const;
    const { exitCode, all } = await execa(script, selectVariants(['--all'], 0), options);
    expect(exitCode, all).toBe(0);
    console.log(all.match(/^(package:|import hermes|SBOM:).*/gm)?.join('\n'));
  },
);
