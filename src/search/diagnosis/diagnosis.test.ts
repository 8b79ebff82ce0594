/** Diagnoses a model of a system, whose defects are predicates on the plan of a trial. */
import { expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { testDirectory } from '../../history/directory.case.ts';
import type { Fault } from '../../nemesis/fault.ts';
import { withTrigger } from '../../nemesis/timing-access.ts';
import { summarizeFault } from '../../nemesis/fault-summary.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { listCandidates } from './candidates.ts';
import { cutRun } from './cut-run.ts';
import { Diagnosis, type RecipeRunner } from './diagnosis.ts';
import type { DiagnosisResult } from './diagnosis-result.ts';
import { listWeakenings } from './factors.ts';
import { planTrial } from './plan-trial.ts';
import { createCut, createRun, parseFaults } from './recipe.case.ts';
import type { CutRun, Step } from './recipe.ts';
import { describeRecipe } from './recipe-text.ts';

const dir = testDirectory();
const SIZE = { faults: 1, operations: 1, keys: 1, clients: 1, nodes: 1 };

type System = (plan: Plan, trial: number) => boolean | 'inconclusive';

async function diagnose(
  cuts: readonly CutRun[],
  system: System,
  stop = new AbortController().signal,
  getRemainingMs = (): number => 1,
): Promise<DiagnosisResult> {
  const diagnosis = new Diagnosis({
    dir,
    stop,
    tries: 3,
    width: 4,
    seeds: random(1),
    getRemainingMs,
    drawFailure: async () => ({ why: '', diagram: '', files: {} }),
    onRecipe: () => {},
  });
  let trials = 0;
  const run: RecipeRunner = async (recipe, seed) => {
    const fails = system(planTrial(recipe, seed), trials++);
    if (fails === 'inconclusive') return { outcome: fails, why: '' };
    const failed = {
      outcome: 'failed',
      dir: '',
      signatures: ['lost'],
      durationMs: 1,
      size: SIZE,
    } as const;
    return fails ? failed : { outcome: 'passed' };
  };
  for (const cut of cuts) diagnosis.add(cut, undefined, run);
  await diagnosis.finish();
  return diagnosis.result;
}

function has({ faults }: Plan, kind: string): boolean {
  return faults.some((fault) => fault.kind === kind);
}

function listClaims({ recipes }: DiagnosisResult): [string, string[]][] {
  return recipes.map(({ title, controls }) => [
    title,
    controls.flatMap(({ without, needed }) => (needed ? without : [])),
  ]);
}

test('finds the pair of faults that a flaky defect needs, and confirms both', async () => {
  const cut = createCut('pause:one n1', 'kill:one n2', 'power:one n2', 'partition:one n3');
  const result = await diagnose(
    [cut],
    ({ faults, seed }) =>
      seed % 4 > 0 &&
      faults.some(
        ({ kind, nodes }, i) =>
          kind === 'kill' &&
          faults[i + 1]?.kind === 'power' &&
          faults[i + 1]?.nodes[0] === nodes[0],
      ),
  );
  expect(listClaims(result)).toEqual([
    ['kill:one, then power:one on the same node', ['power:one', 'kill:one']],
  ]);
  expect(result.recipes[0]).toMatchObject({ confirmed: true, tries: 9, matches: 1 });
});

test.each([
  [true, 'values of 25,000 bytes', ['large values', 'kill:one']],
  [false, 'size does not matter', ['kill:one']],
])('says whether a defect needs large values: %s', async (needsSize, text, needed) => {
  const run = createRun(parseFaults('kill:one n1'));
  const workload = { ...run.plan.workload, payloads: { bytes: 25_000 } };
  const result = await diagnose(
    cutRun({ ...run, plan: { ...run.plan, workload } }),
    (plan) => has(plan, 'kill') && (!needsSize || plan.workload.payloads !== undefined),
  );
  expect(listClaims(result)).toEqual([['kill:one', needed]]);
  expect(result.recipes[0]?.workload).toContain(text);
});

test('tries more pairs than there are kinds of faults, and those on one node first', () => {
  const cut = createCut('kill:one n1', 'power:one n1', 'kill:one n2', 'kill:one n3');
  const titles = listCandidates(cut, 0).map((recipe) => describeRecipe(recipe).title);
  expect(titles.filter((title) => title.split('then').length === 2)).toEqual([
    'kill:one, then power:one on the same node',
    'kill:one, then another',
    'power:one, then kill:one',
  ]);
});

test('does not say that the first crash of a recipe occurs in a recovery', () => {
  const { recipe } = createCut('kill:one n1', 'power:one n1');
  const at = { step: 'sync of log', inRecovery: true } as const;
  const steps = recipe.steps.map((step) => withTrigger(step, { type: 'disk-operation', at }));
  expect(describeRecipe({ ...recipe, steps }).faults).toEqual([
    expect.stringMatching(/^kill:one .* before the sync of log$/),
    expect.stringMatching(/^power:one .* before the sync of log in the recovery$/),
  ]);
});

test('prefers a reliable pair to a single fault that failed first, but rarely fails', async () => {
  let singles = 0;
  const result = await diagnose(
    [createCut('pause:one n1', 'partition:one n2')],
    // Alone, the partition fails in the race, and again after two tests have rejected it.
    (plan) => has(plan, 'partition') && (has(plan, 'pause') || ++singles === 1 || singles > 9),
  );
  expect(result.recipes.map(({ title }) => title)).toEqual(['pause:one, then partition:one']);
});

test('an unconfirmed recipe counts its later passes too', async () => {
  const stop = new AbortController();
  const system: System = (_, trial) => {
    if (trial === 5) stop.abort();
    return trial === 0;
  };
  const { recipes } = await diagnose([createCut()], system, stop.signal);
  expect(recipes).toMatchObject([{ confirmed: false, failures: 1, tries: 6 }]);
});

test('gives two defects two recipes, and lists the failure that neither explains', async () => {
  const runs = [
    ['partition:one n1', 'kill:one n1'],
    ['kill:one n2'],
    ['partition:one n3'],
    ['pause:one n1'],
  ];
  const result = await diagnose(
    runs.map((faults) => createCut(...faults)),
    (plan) => has(plan, 'kill') || has(plan, 'partition'),
  );
  expect(result.recipes.map(({ title, matches }) => [title, matches])).toEqual([
    ['kill:one', 2],
    ['partition:one', 2],
  ]);
  expect(result.unexplained).toMatchObject([{ count: 1, faults: ['pause:one'], exhausted: true }]);
});

test('weakens the fault, the workload and the server settings, but keeps the other arguments', async () => {
  const args = ['-c', 'a=1', '-c', 'b=1', '--sync=always'];
  const run = createRun(parseFaults('power:all n1 n2 n3'), 9, { args });
  const cuts = cutRun({ ...run, knobs: ['-c a=1', '-c b=1'] });
  const result = await diagnose(
    cuts,
    (plan) => plan.faults.length > 0 && plan.args?.includes('b=1') === true,
  );
  expect(listClaims(result)).toEqual([['kill:one', ['kill:one', '-c b=1']]]);
  expect(result.recipes[0]).toMatchObject({
    settings: ['-c', 'b=1', '--sync=always'],
    workload: expect.not.stringContaining('cas'),
  });
});

test('confirms a recipe before its later controls run, and omits one that is cut short', async () => {
  const cuts = [createCut('kill:one n1', 'partition:one n2')];
  const system: System = (plan) => has(plan, 'kill') && has(plan, 'partition');
  const { trials } = await diagnose(cuts, system);
  const stop = new AbortController();
  const result = await diagnose(
    cuts,
    (plan, trial) => (trial === trials - 6 && stop.abort(), system(plan, trial)),
    stop.signal,
  );
  expect(result.recipes[0]?.confirmed).toBe(true);
  expect(listClaims(result)).toEqual([['kill:one, then partition:one', ['partition:one']]]);
  expect(result.recipes[0]?.controls).toHaveLength(1);
});

test('reduces a long sequence whose faults are needed far apart', async () => {
  const cut = createCut(
    'kill:one n1',
    ...Array<string>(6).fill('pause:one n2'),
    'partition:one n3',
  );
  const result = await diagnose([cut], (plan) => has(plan, 'kill') && has(plan, 'partition'));
  expect(result.recipes[0]?.title).toBe('kill:one, then partition:one');
});

test('shortens a long recipe even if that leaves no time to confirm it', async () => {
  const pauses = Array<string>(6).fill('pause:one n2');
  const cuts = [createCut('kill:one n1', ...pauses, 'partition:one n3')];
  const system: System = (plan) => has(plan, 'kill') && has(plan, 'partition');
  const result = await diagnose(cuts, system, undefined, () => 0);
  expect(result.recipes[0]?.faults).toHaveLength(3);
});

test('both halves of a long recipe keep its background fault', () => {
  const { recipe } = createCut('kill:one n1', 'kill:one n2', 'kill:one n3', 'pause:one n1');
  const steps = recipe.steps.map((step, i): Step =>
    i > 0 ? step : { ...step, isBackground: true },
  );
  const halves = listWeakenings({ ...recipe, steps }).slice(0, 2);
  expect(halves.map((half) => half.recipe.steps[0]?.isBackground)).toEqual([true, true]);
});

test('raises the load and adds a later fault if the cut alone passes', async () => {
  const cuts = cutRun(createRun(parseFaults('pause:one n1', 'kill:one n2'), 2));
  const result = await diagnose(cuts, (plan) => has(plan, 'pause') && has(plan, 'kill'));
  expect(result.recipes[0]).toMatchObject({
    title: 'pause:one, then kill:one (added)',
    workload: expect.stringContaining('120 operations per second'),
    matches: 1,
  });
});

test('does not call a fault needed if its control fails too, or is never conclusive', async () => {
  const cuts = [createCut('kill:one n1')];
  const lateControl = await diagnose(cuts, (plan, trial) => has(plan, 'kill') || trial > 20);
  const voidControl = await diagnose(cuts, (plan) => has(plan, 'kill') || 'inconclusive');
  for (const result of [lateControl, voidControl])
    expect(listClaims(result)).toEqual([['kill:one', []]]);
  expect(voidControl.recipes[0]?.controls).toMatchObject([{ failures: 0, tries: 0 }]);
});

test('keeps what is known when it is stopped, and claims nothing', async () => {
  const system: System = (plan) => has(plan, 'kill');
  const cuts = [createCut('kill:one n1')];
  const { trials } = await diagnose(cuts, system);
  for (let last = 0; last < trials; last++) {
    const stop = new AbortController();
    const result = await diagnose(
      cuts,
      (plan, trial) => (trial === last && stop.abort(), system(plan, trial)),
      stop.signal,
    );
    expect(listClaims(result)).toEqual([['kill:one', []]]);
    expect(result.recipes[0]?.confirmed).toBe(false);
  }
});

test('reduces crashes at disk operations to a chain that names the step', async () => {
  const changes: Partial<Fault>[] = [
    {
      due: { type: 'after', sequence: 1, recoveryNs: 1 },
      waits: [{ type: 'disk-operation', at: { step: 'write to log' } }],
    },
    {
      due: { type: 'after', sequence: 1, recoveryNs: 1 },
      waits: [{ type: 'disk-operation', at: { step: 'rename of snapshot' } }],
      during: [{ type: 'maintenance', name: 'checkpoint' }],
    },
    { waits: [{ type: 'disk-operation', at: { step: 'first sync of log', inRecovery: true } }] },
    { waits: [{ type: 'disk-operation', at: { step: 'sync', inRecovery: true, sameFile: true } }] },
  ];
  const faults = parseFaults('power:one n1', 'kill:one n2', 'kill:one n2', 'power:one n2');
  const cuts = cutRun(createRun(faults.map((fault, i) => ({ ...fault, ...changes[i] }))));
  const result = await diagnose(cuts, (plan) =>
    plan.faults
      .map(summarizeFault)
      .some(
        ({ atStep }, i, all) =>
          atStep?.step === 'first sync of log' &&
          atStep.inRecovery &&
          all[i + 1]?.kind === 'power' &&
          all[i + 1]?.atStep?.sameFile,
      ),
  );
  expect(listClaims(result)).toEqual([
    [
      'kill:one, then kill:one before the first sync of log, then power:one before the next sync of that file on the same node',
      [
        'the crash points',
        'power:one before the next sync of that file',
        'kill:one before the first sync of log',
      ],
    ],
  ]);
  expect(result.unexplained).toEqual([]);
});

test('many failures with one signature leave attempts for a rare one of the same symptom', async () => {
  const frequent = Array.from({ length: 30 }, () => createCut('pause:one n1'));
  const rare = { ...createCut('partition:one n1', 'kill:one n2'), signatures: ['divergent'] };
  const result = await diagnose([...frequent, rare], (plan) => has(plan, 'kill'));
  expect(result.recipes.map(({ title }) => title)).toEqual(['kill:one']);
});
