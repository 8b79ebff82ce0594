/** Tests the commands that run a test file many times, or in a guest. The system is the counter example with its race. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { interruptAt, start } from '../src/cli/start.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const directory = testDirectory();
const file = join(directory, 'counter.hermes.ts');
writeFileSync(
  file,
  `import { defineTest } from '${resolve('dist/src/api.js')}';
  export default defineTest({
    target: '${resolve('examples/counter/target.ts')}',
    nodes: 2,
    faults: [],
    actions: { increment: ({ http, key }) => http.post('/' + key) },
    observe: ({ http, key }) => http.get('/' + key),
    always: { 'no increment is lost': ({ ok, state }) => state >= ok.length },
    settle: '300ms',
  });`,
);

async function hermes(command: string, env: Record<string, string> = {}, goal?: RegExp) {
  const cache = { XDG_CACHE_HOME: join(directory, 'cache') };
  const argv = [...command.split(' '), '--store', directory, '--json'];
  const started = start(argv, { ...cache, ...env });
  const { stdout, stderr } = await (goal ? interruptAt(started, goal) : started.ended);
  expect(stdout, stderr).not.toBe('');
  return JSON.parse(stdout);
}

test('shrinks a violation to two calls, and shows them', { timeout: 300_000 }, async () => {
  // On a busy machine, two calls alone often miss the counter's own race, which lasts only a millisecond.
  const claims = join(directory, 'claims.hermes.ts');
  writeFileSync(
    claims,
    `import counter from './counter.hermes.ts';
    export default {
      ...counter,
      actions: { async claim({ http, key }) {
        if ((await http.get('/' + key)) > 0) return false;
        await new Promise((resolve) => setTimeout(resolve, 300));
        await http.post('/' + key);
        return true;
      } },
      always: { 'one claim succeeds': ({ ok }) => ok.filter(({ result }) => result).length <= 1 },
    };`,
  );
  const { files } = await hermes(`fuzz ${claims} --seed 1`);
  const { after, diagram } = await hermes(`shrink ${files.dir} --jobs 2`);
  expect(after.operations).toBe(2);
  expect(diagram).toContain('"one claim succeeds" was false for 1 key.');
});

test('a hunt finds the race, and nothing once it is fixed', { timeout: 300_000 }, async () => {
  const found = await hermes(
    `hunt ${file} --for 2m --jobs 2 --verbose`,
    {},
    /✘ new.*no increment is lost/,
  );
  expect(JSON.stringify(found)).toContain('assertion: no increment is lost');
  // A pass needs three finished runs, which a loaded machine performs one at a time.
  const fixed = await hermes(`hunt ${file} --for 2m --jobs 2`, { COUNTER_FIXED: '1' });
  expect(fixed, fixed.why).toMatchObject({ valid: true });
});

test('replays an exact run of a test', { timeout: 1_200_000 }, async () => {
  const run = await hermes(`fuzz ${file} --exact --seed 1`);
  expect(run).toMatchObject({ valid: false, exact: { verified: true } });
  expect(readFileSync(run.files.history, 'utf8')).toContain('"process":"observer"');
  expect(await hermes(`replay ${run.files.dir}`)).toMatchObject({ replay: { same: true } });
});
