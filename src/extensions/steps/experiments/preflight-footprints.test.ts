import { expect, test } from 'vitest';
import { Simulation } from '../simulation.case.ts';
import { Baselines } from './baselines.ts';
import { PreflightFootprints } from './preflight-footprints.ts';

test.each([
  ['one commit in each call', [], ['GET', 'BEGIN', 'A', 'B', 'COMMIT'], ['add'], true],
  ['a second commit', [], ['LOCK', 'A'], ['add'], false],
  ['a write before the calls', ['ELECT'], ['A'], ['add'], false],
  ['no relayed write', [], ['GET'], ['add'], false],
  ['an action that has not succeeded', [], ['A'], ['add', 'other'], false],
])('decides whether %s rules out a lease', async (_, earlier, requests, actions, rulesOut) => {
  const sim = new Simulation();
  const preflight = new PreflightFootprints(sim.tracer, new Baselines(), sim);
  await sim.run(sim.sendAll('api', ...earlier));
  const op = { f: 'add', key: -1, value: null, id: 1000 };
  await sim.run(preflight.watch(op, () => sim.sendAll('api', ...requests)));
  expect(preflight.rulesOutLeases(actions)).toBe(rulesOut);
});
