/** Runs the commands of this README and of that of the libraries. CI runs only the orders test, from the packed package (`.ci/package`). */
import { existsSync, readFileSync } from 'node:fs';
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

/** The READMEs, with their numbers of commands. */
const COMMANDS = { applications: 15, libraries: 3 };

/** Together the commands take too long for one test file, so each file runs those of some directories. */
const GROUPS = {
  shop: ['applications', ['narrow', 'shop']],
  jobs: ['applications', ['lock', 'jobs']],
  databases: ['applications', ['postgres', 'etcd']],
  libraries: ['libraries', ['pg-boss', 'graphile-worker', 'bullmq']],
} as const;

export function followReadme(group: keyof typeof GROUPS): void {
  const [examples, projects] = GROUPS[group];
  const state = usePrivateStateDirectory();
  const root = testDirectory();
  afterAll(() => state.remove());
  const readme = new URL(`../${examples}/README.md`, import.meta.url);
  const blocks = executableBlocks(readFileSync(readme, 'utf8'));
  const selectBlocks = (names: readonly string[]): typeof blocks =>
    blocks.filter(({ text }) => names.some((name) => text.includes(`${examples}/${name}/`)));

  test(`each command of the ${examples} belongs to a test file`, () => {
    expect(blocks).toHaveLength(COMMANDS[examples]);
    expect(Object.values(GROUPS).flatMap(([, names]) => selectBlocks(names))).toEqual(blocks);
  });

  describe.skipIf(problem !== undefined)(
    `the README${problem ? ` (skipped: ${problem})` : ''}`,
    () => {
      beforeAll(async () => {
        const copy = installApplications(root, examples);
        for (const name of projects)
          if (existsSync(join(copy, name, 'compose.yaml'))) await useLocalImages(join(copy, name));
      }, TIMEOUT_MS);

      for (const { text, exit, shows } of selectBlocks(projects)) {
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
}
