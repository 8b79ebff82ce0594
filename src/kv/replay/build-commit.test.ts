import { readFileSync, writeFileSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { prepareTest } from '../../extensions/extensions.ts';
import { testDirectory } from '../../history/directory.case.ts';
import { fuzzRun } from '../../runner/fuzz-run.ts';
import { buildInfo } from '../../runner/setup/build-info.ts';
import { replayRun } from '../../search/replay/replay-run.ts';

vi.mock('../../runner/setup/build-info.ts', { spy: true });

const store = testDirectory();

test.each([
  { commit: 'a'.repeat(40), otherVersion: false },
  { commit: '', otherVersion: true },
])('only a build with a commit rules out another version: %j', async ({ commit, otherVersion }) => {
  vi.mocked(buildInfo).mockResolvedValue({ version: '1.0.0', commit });
  const setup = await prepareTest({ runtime: 'sim', nodes: 3, ops: 20, nemesis: ['none'] });
  const { signal } = new AbortController();
  const options = {
    keep: 'never',
    allowMissingFaults: true,
    check: { timeLimitS: undefined, memoryMb: undefined },
    interrupt: signal,
    abort: signal,
  } as const;
  const { directory, results } = await fuzzRun(setup, 1, { ...options, store }, {});
  const replay = () => replayRun({ run: directory.dir, store, system: undefined }, options, {});
  expect(await replay()).toMatchObject({ same: true, otherVersion: false });
  const recorded = readFileSync(directory.results, 'utf8');
  writeFileSync(directory.results, recorded.replace(results.traceHash as string, '0'.repeat(16)));
  expect(await replay()).toMatchObject({ same: false, otherVersion });
});
