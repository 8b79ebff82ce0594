import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { testDirectory } from '../history/directory.case.ts';
import { prepareTest } from '../extensions/extensions.ts';
import { fuzzBatch } from './fuzz-batch.ts';

const store = testDirectory();
process.env['HERMES_STATE'] = join(store, 'state');

test('a batch retains only the history of its last run', async () => {
  setFlagsFromString('--expose-gc');
  const collectGarbage = runInNewContext('gc') as () => void;
  const setup = await prepareTest({ runtime: 'process', nodes: 1, nemesis: ['none'], ops: 100 });
  const { signal } = new AbortController();
  const options = {
    store,
    keep: 'never',
    allowMissingFaults: true,
    several: true,
    check: { timeLimitS: undefined, memoryMb: undefined },
    interrupt: signal,
    abort: signal,
  } as const;
  const histories: WeakRef<object>[] = [];
  const batch = await fuzzBatch(
    setup,
    [1, 2, 3],
    options,
    () => ({}),
    ({ history }) => histories.push(new WeakRef(history.events)),
  );
  await setImmediate();
  collectGarbage();
  expect(histories.map((history) => history.deref() !== undefined)).toEqual([false, false, true]);
  expect([batch.results.length, signal.aborted]).toEqual([3, false]);
});
