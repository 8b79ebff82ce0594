import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { random } from '../../base/random.ts';
import { testDirectory } from '../../history/directory.case.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { checkHistory } from '../check.ts';
import type { Model } from '../checker.ts';
import { randomEvents, registerFamily } from '../random-history.case.ts';
import { ModelHelpers } from './model-helpers.ts';
import type { CheckProgress } from '../linearizable.ts';

const directory = testDirectory();
const KEYS = 40;

/** Some keys are valid, some invalid, and some need the exact search. */
const events: HistoryEvent[] = Array.from({ length: KEYS }, (_, key) =>
  randomEvents(random(key), registerFamily(3)).map((event) => ({
    ...event,
    key,
    process: 1000 * key + Number(event.process),
  })),
)
  .flat()
  .map((event, index) => ({ ...event, index, time: index }));

/** Checks with a helper that runs `inHelper` in each step. The check waits until the helper has failed or has reached its second key. */
async function compare(name: string, inHelper: string) {
  const path = join(directory, `${name}.mjs`);
  const marker = join(directory, name);
  writeFileSync(
    path,
    `import { writeFileSync } from 'node:fs';
    import { isMainThread } from 'node:worker_threads';
    import { registerModel } from '${new URL('../models/register.ts', import.meta.url).href}';
    const inner = registerModel({ initial: null, nullIsZero: false });
    export default { ...inner, partition: (op) => String(op.key), step(...args) {
      if (!isMainThread && (${inHelper !== ''} || args[1].key < ${KEYS - 1})) {
        writeFileSync('${marker}', '');
        ${inHelper}
      }
      return inner.step(...args);
    } };`,
  );
  const inner: Model = (await import(path)).default;
  const steps = { alone: 0, shared: 0 };
  const counting = (mode: keyof typeof steps): Model => ({
    ...inner,
    step: (...args) => (steps[mode]++, inner.step(...args)),
  });
  const history = { header: { hermes: 1 as const }, events, nemesis: [] };
  const helpers = new ModelHelpers(path, 1, { elapsedMs: 0, msPerOperation: 0 });
  onTestFinished(() => helpers.close());
  const onProgress = ({ done }: CheckProgress): void => {
    while (done >= 4 && !existsSync(marker))
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
  };
  const { shareKeys } = helpers;
  const alone = checkHistory(history, { model: counting('alone') });
  const shared = checkHistory(history, { model: counting('shared'), shareKeys, onProgress });
  expect(alone.valid).toBe(false);
  expect(shared).toEqual(alone);
  return steps;
}

test('a helper takes over keys without changing the verdict or the evidence', async () => {
  const { alone, shared } = await compare('works', '');
  expect(shared).toBeLessThan(alone);
});

test.each([
  ['throws', 'throw new Error("only here")'],
  ['exits', 'process.exit(1)'],
  ['hangs', 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)'],
])('the check does the work of a helper that %s', async (name, code) => {
  const { alone, shared } = await compare(name, code);
  expect(shared).toBe(alone);
});
