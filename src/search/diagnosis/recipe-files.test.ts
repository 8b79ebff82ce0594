import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { planTrial } from './plan-trial.ts';
import { readRecipe, RECIPE_FILE, type StoredRecipe, writeRecipe } from './recipe-files.ts';
import { createCut, S } from './recipe.case.ts';

const dir = testDirectory();
const KILL = {
  kind: 'kill',
  shape: 'one',
  nodes: ['n1'],
  links: [],
  params: {},
  forNs: S,
  healNs: 0,
};

async function readFlat(changes: object): Promise<StoredRecipe> {
  const recipe = { ...createCut('kill:one n1').recipe, ...changes };
  writeFileSync(
    join(dir, RECIPE_FILE),
    JSON.stringify({ format: 'hermes-recipe/1', report: {}, recipe }),
  );
  return (await readRecipe(dir)) as StoredRecipe;
}

test('the steps of a recipe with flat timing members keep their timing in a trial', async () => {
  const stored = await readFlat({
    steps: [
      {
        ...KILL,
        id: 1,
        atNs: S,
        recoveryNs: 4 * S,
        awaitsRestart: false,
        role: 'db',
        episode: { number: 1, action: 'kill' },
      },
      {
        ...KILL,
        id: 2,
        atNs: 2 * S,
        preemptsAfterNs: 5,
        atStep: { step: 'sync', inRecovery: true },
      },
    ],
  });
  expect(stored.recipe.steps[0]).toMatchObject({ role: 'db', healNs: 0 });
  expect(planTrial(stored.recipe, 1).faults.slice(0, 2)).toMatchObject([
    {
      due: { type: 'after', sequence: 1, recoveryNs: 4 * S },
      waits: [],
      healing: { awaitsRestart: false },
    },
    {
      due: { type: 'preempting', sequence: 1, afterNs: 5 },
      waits: [{ at: { step: 'sync', inRecovery: true } }],
    },
  ]);
  await writeRecipe(stored);
  expect(await readRecipe(dir)).toEqual(stored);
});

test('the schedule of such a recipe keeps its handovers', async () => {
  const handover = {
    ...KILL,
    id: 1,
    kind: 'partition',
    atNs: S,
    handover: { updates: 1, minNs: 0, holdNs: S },
  };
  const { recipe } = await readFlat({
    steps: [handover],
    schedule: [{ ...handover, sequence: 1 }],
  });
  expect(planTrial(recipe, 1).faults).toMatchObject([
    { part: { type: 'handover' }, end: { type: 'takeover' } },
  ]);
});
