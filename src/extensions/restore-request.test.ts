import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { makePlan } from '../runner/plan/make-plan.ts';
import { restoreSetup } from './extensions.ts';
import { prepareTest } from './extensions.ts';

test("repeats a run of a user's target without being given its path", async () => {
  const system = fileURLToPath(new URL('../../examples/counter/target.ts', import.meta.url));
  const { request, context } = await prepareTest({ system, runtime: 'process' });
  const plan = makePlan(request, 1, context);
  expect(plan.target?.path).toBe(system);
  expect((await restoreSetup(plan, undefined)).context.system).toBe('counter');
  const { target: _, ...old } = plan;
  await expect(restoreSetup(old, undefined)).rejects.toThrow('does not record the path');
  expect((await restoreSetup(old, system)).context.system).toBe('counter');
});
