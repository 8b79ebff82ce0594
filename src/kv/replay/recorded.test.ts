/** Checks that a stored simulated run replays and shrinks. */
import { cpSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { replayRun } from '../../search/replay/replay-run.ts';
import { SEARCH_TOOLS } from '../../cli/search-tools.ts';
import { shrinkRun } from '../../search/shrink/shrink-run.ts';
import type { ShrinkRequest } from '../../search/shrink/shrink-search.ts';
import type { ShrinkResult } from '../../search/shrink/shrink-result.ts';

const store = testDirectory();
const run = join(store, 'long-values');
cpSync(fileURLToPath(new URL('recorded/long-values', import.meta.url)), run, { recursive: true });

const never = new AbortController().signal;

function replay(interrupt: AbortSignal) {
  return replayRun(
    { run, store, system: undefined },
    {
      keep: 'never',
      allowMissingFaults: true,
      check: { timeLimitS: undefined, memoryMb: undefined },
      interrupt,
      abort: never,
    },
    {},
  );
}

test('a stored plan fails again', async () => {
  const { result, before, same } = await replay(never);
  expect(same).not.toBeNull();
  expect([before, result.verdict.valid]).toEqual([false, false]);
}, 60_000);

test('an interrupted replay is not compared with the recorded run', async () => {
  const { result, same } = await replay(AbortSignal.abort());
  expect([result.results.interrupted, same]).toEqual([true, null]);
});

function shrink(options: Partial<ShrinkRequest> = {}): Promise<ShrinkResult> {
  return shrinkRun({
    run,
    store,
    system: undefined,
    tries: 1,
    timeLimitS: 60,
    tools: SEARCH_TOOLS,
    note: () => undefined,
    interrupt: never,
    abort: never,
    ...options,
  });
}

test('a stored plan can be shrunk', async () => {
  const { before, after } = await shrink();
  expect(before.operations).toBe(80);
  expect(after.operations).toBeLessThan(10);
}, 60_000);

test('a shrink that is interrupted or aborted keeps the earlier result', async () => {
  const { files } = await shrink();
  const read = (): string[] => Object.values(files).map((file) => readFileSync(file, 'utf8'));
  const earlier = read();
  const interrupted = await shrink({ interrupt: AbortSignal.abort() });
  expect(interrupted.files['plan']).toBe(join(run, 'shrunk-2/plan.json'));
  expect(interrupted.notes).toEqual([expect.stringContaining('shrunk is kept')]);
  await expect(shrink({ abort: AbortSignal.abort() })).rejects.toThrow('aborted');
  expect(read()).toEqual(earlier);
  expect(readdirSync(run).filter((name) => name.startsWith('.'))).toEqual([]);
}, 60_000);
