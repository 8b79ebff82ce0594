import { expect, test } from 'vitest';
import type { Anomaly } from '../../checkers/verdict.ts';
import { cutRun, type RunToCut } from './cut-run.ts';
import { matchesRecipe } from './match-recipe.ts';
import { createCut, createRun, parseFaults, S } from './recipe.case.ts';
import { nameStep } from './recipe-text.ts';

const FAULTS = parseFaults('kill:one n1', 'pause:minority n2', 'power:all n1 n2 n3');

function listCuts(run: RunToCut): Record<string, string[]> {
  return Object.fromEntries(
    cutRun(run).map(({ recipe }) => [recipe.symptom, recipe.steps.map(nameStep)]),
  );
}

function cite(second: number, type: string, more: Partial<Anomaly> = {}): Anomaly {
  return { type, why: '', operations: [2 * second], ...more };
}

test('keeps the faults that started before the first violation of each symptom', () => {
  const anomalies = [
    cite(6, 'divergent'),
    cite(4, 'nonlinearizable', { form: 'lost write' }),
    cite(0, 'lost-event'),
    cite(2, 'assertion', { form: 'a' }),
    { type: 'crash', form: 'exited with code 1', why: '', operations: [] },
  ];
  expect(listCuts({ ...createRun(FAULTS), anomalies })).toEqual({
    consistency: ['kill:one', 'pause:one'],
    'lost-event': [],
    'assertion: a': ['kill:one'],
    'crash: exited with code 1': ['kill:one', 'pause:one', 'power:all'],
  });
});

test('lists the signature of the first violation first', () => {
  const anomalies = [cite(6, 'divergent'), cite(4, 'monotonic-reads')];
  const [cut] = cutRun({ ...createRun(FAULTS), anomalies });
  expect(cut?.signatures).toEqual(['monotonic-reads', 'divergent']);
});

test('an assertion that is evaluated after settling keeps the faults that followed its operations', () => {
  const anomalies = [cite(0, 'assertion', { form: 'b', detail: { observedNs: 60 * S } })];
  expect(listCuts({ ...createRun(FAULTS), anomalies })['assertion: b']).toHaveLength(3);
});

test('takes the faults from the history, without those that had no effect', () => {
  const run = createRun(FAULTS);
  const nemesis = run.history.nemesis.map((event) =>
    event.f === 'stop kill' ? { ...event, value: { ...event.value, bitten: false } } : event,
  );
  const plan = { ...run.plan, faults: parseFaults('partition:one n3') };
  expect(listCuts({ ...run, plan, history: { ...run.history, nemesis } })).toEqual({
    consistency: ['pause:one', 'power:all'],
  });
});

test('keeps the final partitions only if the run has made it, and never as a step', () => {
  const run = createRun(FAULTS);
  const cut = (tour: typeof FAULTS) =>
    cutRun({ ...run, plan: { ...run.plan, final: { ...run.plan.final, tour } } })[0]?.recipe;
  const made = cut(FAULTS.slice(2));
  expect(made?.plan.final.tour).toHaveLength(1);
  expect(made?.steps.map(nameStep)).toEqual(['kill:one', 'pause:one']);
  expect(cut(FAULTS.map((fault) => ({ ...fault, id: 9 })))?.plan.final.tour).toBeUndefined();
});

test('keeps a fault whose requests were sent, although none took effect', () => {
  const run = createRun(parseFaults('member:remove n1'));
  const refused = { bitten: false, counters: { requested: 2 } };
  const nemesis = run.history.nemesis.map((event) =>
    event.f === 'stop member' ? { ...event, value: { ...event.value, ...refused } } : event,
  );
  expect(listCuts({ ...run, history: { ...run.history, nemesis } })).toEqual({
    consistency: ['member:remove'],
  });
});

test('suspects the fault that is nearest to any operation of the evidence', () => {
  const anomalies = [cite(0, 'nonlinearizable', { operations: [2 * 1, 2 * 50] })];
  expect(cutRun({ ...createRun(FAULTS), anomalies })[0]?.suspects).toEqual([1, 2, 3]);
});

test("moves a test's faults only among the nodes that the test chose", () => {
  const { plan } = createRun([]);
  const run = createRun(FAULTS.slice(0, 2), 9, { workload: { ...plan.workload, isTest: true } });
  expect(cutRun(run)[0]?.recipe.peers).toEqual([['n1', 'n2']]);
});

test.each([
  [['kill:one n1'], ['pause:one n1', 'power:all n1 n2 n3'], true],
  [['power:one n1'], ['kill:one n1'], false],
  [['kill:all n1 n2 n3'], ['kill:one n1'], false],
  [['kill:one n1', 'power:one n1'], ['kill:one n2', 'pause:one n1', 'power:one n2'], true],
  [['kill:one n1', 'power:one n1'], ['kill:one n2', 'power:one n3'], false],
  [['pause:one n1', 'power:one n2'], ['power:one n2', 'pause:one n1'], false],
  [['custom:a'], ['custom:b'], false],
])('the recipe %j matches a failure after %j: %s', (recipe, faults, matches) => {
  expect(matchesRecipe(createCut(...recipe).recipe, createCut(...faults).recipe)).toBe(matches);
});

test('a recipe without faults matches only the failures of its own workload, and needs its server settings', () => {
  const { recipe } = createCut();
  const failure = createCut('kill:one n1').recipe;
  const plan = { ...failure.plan, workload: { ...failure.plan.workload, name: 'set' } };
  expect(matchesRecipe(recipe, failure)).toBe(true);
  expect(matchesRecipe(recipe, { ...failure, plan })).toBe(false);
  expect(matchesRecipe({ ...recipe, knobs: ['--a=1'] }, failure)).toBe(false);
});
