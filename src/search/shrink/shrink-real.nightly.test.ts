/** Shrinks the counter example's race on real processes. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { SEARCH_TOOLS } from '../../cli/search-tools.ts';
import { fuzz } from '../../extensions/fuzz.ts';
import { testDirectory } from '../../history/directory.case.ts';
import { shrinkRun } from './shrink-run.ts';
import { readFailedRun } from '../trials/failed-run.ts';
import { makeExplicit, withOperations } from '../trials/explicit-plan.ts';
import { RealReproducer } from './shrink-real.ts';
import { restoreSetup } from '../../extensions/extensions.ts';

const store = testDirectory();
const state = join(store, 'state');
process.env['HERMES_STATE'] = state;

async function recordRace(): Promise<string> {
  const system = fileURLToPath(new URL('../../../examples/counter/target.ts', import.meta.url));
  const { dir } = await fuzz({
    system,
    runtime: 'process',
    nodes: 1,
    keys: 1,
    ops: 300,
    nemesis: ['none'],
    seed: 1,
    store,
  });
  return dir;
}

test('an interrupt aborts the candidates, removes their clusters and keeps the recipe', async () => {
  const dir = await recordRace();
  const interrupt = new AbortController();
  const { diagnosis, diagram, files, notes } = await shrinkRun({
    run: dir,
    store,
    system: undefined,
    tries: 3,
    jobs: 2,
    timeLimitS: 100,
    tools: SEARCH_TOOLS,
    // The next trials have already started when the recipe is reported.
    note: (line) => line.includes('recipe 1') && interrupt.abort(),
    interrupt: interrupt.signal,
    abort: new AbortController().signal,
  });
  expect(diagnosis?.recipes).toMatchObject([{ title: 'rmw, without faults', confirmed: false }]);
  expect(existsSync(join(dir, 'recipe-1/recipe.json'))).toBe(true);
  expect(existsSync(join(dir, '.trials'))).toBe(false);
  expect(existsSync(join(dir, 'shrunk/recipe.json'))).toBe(false);
  expect(diagram).toContain('✘');
  expect(readFileSync(files['report'] ?? '', 'utf8')).toContain('● started');
  expect(notes).toEqual([]);
  expect(existsSync(join(dir, 'shrunk/tries'))).toBe(false);
  expect(readdirSync(state, { recursive: true }).join()).not.toContain('fuzz-');
});

test('a run with an unknown verdict is repeated instead of counting as a pass', async () => {
  const { plan, history } = await readFailedRun(await recordRace());
  const never = new AbortController().signal;
  const reproducer = new RealReproducer({
    setup: await restoreSetup(plan, undefined, undefined),
    sought: { symptom: 'consistency' },
    drawFailure: SEARCH_TOOLS.drawFailure,
    store,
    tries: 1,
    jobs: 1,
    stopSearch: never,
    stopMeasuring: never,
  });
  // Reads alone cannot violate the check.
  const explicit = makeExplicit(plan, history.events);
  const reads = explicit.operations.filter(({ f }) => f === 'read').slice(0, 2);
  expect(await reproducer.race([withOperations(explicit, reads)], 1)).toBeUndefined();
  expect(reproducer.tries).toBe(2);
});
