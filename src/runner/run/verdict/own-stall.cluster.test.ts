import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { start } from '../../../cli/start.case.ts';
import { usePrivateStateDirectory } from '../../../cluster/lab.case.ts';
import { testDirectory } from '../../../history/directory.case.ts';

const state = usePrivateStateDirectory();
afterAll(() => state.remove());
const dir = testDirectory();

test('a run that tests too little while hermes is blocked names the stall', async () => {
  const target = join(dir, 'target.mjs');
  writeFileSync(
    target,
    `import { defectiveTarget } from ${JSON.stringify(import.meta.resolve('../fixtures/defective-target.case.ts'))};
    const correct = defectiveTarget('none');
    let writes = 0;
    export default {
      ...correct,
      async connect(node, signal) {
        const client = await correct.connect(node, signal);
        return {
          ...client,
          async invoke(op, signal) {
            await new Promise((resolve) => setTimeout(resolve, 50));
            if (op.f === 'write' && writes++ === 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 700);
            return client.invoke(op, signal);
          },
        };
      },
    };`,
  );
  const flags =
    '--runtime process --workload register --nemesis none --ops 4 --concurrency 2 --skip-initial-check --seed 1 --json';
  const { stdout } = await start(['fuzz', '--target', target, '--store', dir, ...flags.split(' ')])
    .ended;
  expect(JSON.parse(stdout)).toMatchObject({
    valid: 'unknown',
    why: expect.stringContaining('hermes itself stalled for up to'),
  });
});

test('first calls that time out while hermes is blocked name the stall (nightly)', async () => {
  const file = join(dir, 'blocked.hermes.ts');
  writeFileSync(
    file,
    `import { defineTest } from '${resolve('dist/src/api.js')}';
    const wait = () => new Promise((resolve) => setTimeout(resolve, 30));
    export default defineTest({
      timeout: '500ms',
      actions: {
        async add() {
          await wait();
          Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 700);
          await wait();
        },
      },
      always: { 'none fails': ({ failed }) => failed.length === 0 },
    });`,
  );
  const { stdout } = await start(['fuzz', file, '--store', dir, '--json']).ended;
  expect(JSON.parse(stdout).why).toMatch(/never succeeded.*hermes itself stalled for up to/);
});
