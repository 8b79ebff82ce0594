/** Runs the commands of this README and of that of the libraries. CI runs only the orders test, from the packed package (`.ci/package`). */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { executableBlocks } from '../../scripts/docs/fenced-blocks.ts';
import { composeSkipReason } from '../../src/cluster/compose/lab.case.ts';
import { usePrivateStateDirectory } from '../../src/cluster/lab.case.ts';
import { testDirectory } from '../../src/history/directory.case.ts';
import { installApplications, useLocalImages } from './applications.case.ts';

const LAUNCHER = fileURLToPath(new URL('../../bin/run.js', import.meta.url));
const TIMEOUT_MS = 900_000;
const problem = await composeSkipReason();
const state = usePrivateStateDirectory();
const root = testDirectory();
afterAll(() => state.remove());

describe.skipIf(problem !== undefined).each([
  ['applications', ['narrow', 'shop', 'lock', 'jobs', 'etcd'], 15],
  ['libraries', ['pg-boss', 'graphile-worker', 'bullmq'], 3],
])(
  `the README of the %s${problem ? ` (skipped: ${problem})` : ''}`,
  (examples, projects, commands) => {
    const readme = new URL(`../${examples}/README.md`, import.meta.url);
    const blocks = executableBlocks(readFileSync(readme, 'utf8'));
    beforeAll(async () => {
      const copy = installApplications(root, examples);
      for (const name of projects) await useLocalImages(join(copy, name));
    }, TIMEOUT_MS);

    test('has all of its commands', () => {
      expect(blocks).toHaveLength(commands);
    });

    for (const { text, exit, shows } of blocks) {
      // A bug depends on timing, so it gets several runs, which stop at the first violation.
      const runs = exit === 0 ? 1 : 3;
      test(`runs ${text.trim()}`, { timeout: runs * TIMEOUT_MS }, async () => {
        const flags = `--seed 1${runs === 1 ? '' : ` --runs ${runs}`}`;
        const script = `${text.replace('npx hermes', `'${process.execPath}' '${LAUNCHER}'`).trim()} ${flags}`;
        const options = { cwd: root, env: { NO_COLOR: '1' }, all: true, reject: false } as const;
        const { exitCode, all } = await execa('bash', ['-c', script], options);
        expect(exitCode, all).toBe(exit);
        for (const shown of shows) expect(all.replaceAll(/\s+/g, ' ')).toContain(shown);
      });
    }
  },
);
