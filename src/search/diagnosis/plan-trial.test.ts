import { expect, test } from 'vitest';
import { REJOIN_NS } from '../../nemesis/constraints.ts';
import { type Fault, withHealing } from '../../nemesis/fault.ts';
import { cutRun } from './cut-run.ts';
import { planTrial, withSteps } from './plan-trial.ts';
import { nameStep } from './recipe-text.ts';
import { createRun, parseFaults, S } from './recipe.case.ts';
import { type CutRun, nameInPart, type Recipe } from './recipe.ts';

const HANDOVER = {
  part: { type: 'handover' },
  end: { type: 'takeover', updates: 1, minNs: S, holdNs: S },
} as const;
const COMPANION = { due: { type: 'with', sequence: 1 } } as const;

const SEEDS = Array.from({ length: 50 }, (_, seed) => seed);

function toRecipe(faults: readonly Fault[], changes: Partial<Recipe> = {}): Recipe {
  const { recipe } = cutRun(createRun(faults, 99))[0] as CutRun;
  return withSteps({ ...recipe, ...changes }, recipe.steps);
}

test('repeats a sequence on every node in turn, and keeps its faults on one node', () => {
  const recipe = toRecipe(parseFaults('kill:one n2', 'power:one n2'));
  for (const seed of SEEDS) {
    const { faults } = planTrial(recipe, seed);
    const nodes = faults.slice(0, 6).map((fault) => fault.nodes[0]);
    expect(
      faults
        .slice(0, 6)
        .map(({ kind }) => kind)
        .join(),
    ).toBe('kill,power,kill,power,kill,power');
    expect([nodes[0], nodes[1], nodes[3], nodes[5]]).toEqual(['n2', 'n2', nodes[2], nodes[4]]);
    expect(new Set(nodes).size).toBe(3);
  }
  expect(
    new Set(SEEDS.map((seed) => planTrial(recipe, seed).faults[1]?.atNs)).size,
  ).toBeGreaterThan(20);
});

test('checks the recovery after each fault, so that a repetition cannot repair the system', () => {
  const planned = parseFaults('restart:one n1', 'kill:one n2');
  const recipe = toRecipe(planned.map((fault) => withHealing(fault, { checksRecovery: true })));
  const checks = planTrial(recipe, 1).faults.map(({ healing }) => healing?.checksRecovery);
  expect(new Set(checks)).toEqual(new Set([true]));
});

test('numbers the repetitions of a consistency failure, so that the replicas are compared after each', () => {
  const listNumbers = (changes: Partial<Recipe>): unknown[] =>
    planTrial(toRecipe(parseFaults('kill:one n2', 'power:one n2'), changes), 1)
      .faults.slice(0, 4)
      .map(({ part }) => (part?.type === 'repetition' ? part.number : undefined));
  expect(listNumbers({ symptom: 'consistency' })).toEqual([1, 1, 2, 2]);
  expect(new Set(listNumbers({ symptom: 'crash' }))).toEqual(new Set([undefined]));
});

test('moves the links of a partition with its node', () => {
  for (const { nodes, links } of planTrial(toRecipe(parseFaults('partition:one n1')), 1).faults)
    expect(links.filter((link) => link.includes(nodes[0] ?? ''))).toHaveLength(4);
});

test('never spreads file damage to other nodes', () => {
  const { faults } = planTrial(toRecipe(parseFaults('corrupt:bitflip n1')), 1);
  expect(faults.length).toBeGreaterThan(2);
  expect(new Set(faults.flatMap(({ nodes }) => nodes))).toEqual(new Set(['n1']));
});

test('gives a node that may have lost its data time to copy it', () => {
  const recipe = toRecipe(parseFaults('kill:one n1'), { isVolatile: true });
  for (const seed of SEEDS) {
    const [first, second] = planTrial(recipe, seed).faults as [Fault, Fault];
    expect(second.atNs - first.atNs - first.forNs).toBeGreaterThanOrEqual(REJOIN_NS);
  }
});

test('keeps the overlap of faults, and a fault that spanned the run', () => {
  const [slow, partition, kill] = parseFaults(
    'disk:slow n1',
    'partition:one n1',
    'kill:one n2',
  ) as [Fault, Fault, Fault];
  const recipe = toRecipe([
    { ...slow, atNs: 0, forNs: 9 * S },
    partition,
    { ...kill, atNs: 3.5 * S },
  ]);
  const { faults, timeLimitMs } = planTrial(recipe, 1);
  expect(faults[0]).toMatchObject({ kind: 'disk', atNs: 0, forNs: timeLimitMs * 1e6 });
  const offsets = [1, 3].map((i) => (faults[i + 1]?.atNs ?? 0) - (faults[i]?.atNs ?? 0));
  expect(offsets).toEqual([0.5 * S, 0.5 * S]);
});

test('the trial of a run with handovers keeps them all, and loses a shape of fault with its step', () => {
  const faults = parseFaults(
    'partition:majority n1',
    'kill:one n1',
    'partition:majority n2',
    'pause:minority n2',
    'partition:majority n3',
  ).map((fault) => ({
    ...fault,
    ...(fault.kind === 'partition' ? HANDOVER : COMPANION),
  }));
  const { recipe } = cutRun(createRun(faults))[0] as CutRun;
  const listKinds = (steps: Recipe['steps']) =>
    planTrial(withSteps(recipe, steps), 1).faults.map(({ kind }) => kind);
  expect(recipe.steps.map(nameStep)).toEqual(['handovers', 'kill:one', 'pause:one']);
  expect(listKinds(recipe.steps)).toEqual(faults.map(({ kind }) => kind));
  expect(listKinds(recipe.steps.toSpliced(1, 1))).toEqual([
    'partition',
    'partition',
    'pause',
    'partition',
  ]);
  expect(listKinds(recipe.steps.slice(1))).toEqual([]);
});

test('the trial of a run that ended by coverage has a fixed length, and treats a crash after a write as a factor', () => {
  const [delay, partition, kill, crash] = parseFaults(
    'link:delay n1',
    'partition:majority n1',
    'kill:one n1',
    'kill:one n2',
  ) as [Fault, Fault, Fault, Fault];
  const faults: Fault[] = [
    { ...delay, end: { type: 'last' } },
    { ...partition, ...HANDOVER, deadlineNs: 100 * S },
    { ...kill, ...COMPANION },
    { ...crash, ...COMPANION, waits: [{ type: 'disk-writes', count: 1 }] },
  ];
  const coverage = { handovers: 1, updates: 0, minNs: 20 * S, limitNs: 100 * S, handoverNs: S };
  const run = createRun(faults, 9, { coverage, minOps: 10, timeLimitMs: 160_000 });
  const { recipe } = cutRun(run)[0] as CutRun;
  expect(recipe.steps.map(nameStep).slice(2)).toEqual(['kill:one', 'kill:one after a disk write']);
  const trial = planTrial(withSteps(recipe, recipe.steps.toSpliced(2, 1)), 1);
  expect([trial.coverage, trial.minOps, trial.timeLimitMs]).toEqual([undefined, undefined, 20_000]);
  expect(trial.faults).toMatchObject([
    { forNs: 19 * S },
    { deadlineNs: 20 * S },
    { waits: [{ type: 'disk-writes', count: 1 }] },
  ]);
  expect(trial.faults[0]?.end).toEqual({ type: 'duration' });
});

test('the trial of a run with episodes keeps their faults apart from those of the handovers', () => {
  const [partition, kill, ...later] = parseFaults(
    'partition:majority n1',
    'kill:minority n1',
    'kill:one n2',
    'partition:one n3',
    'pause:one n3',
  ) as [Fault, Fault, ...Fault[]];
  const faults: Fault[] = [
    { ...partition, ...HANDOVER, deadlineNs: 100 * S },
    { ...kill, ...COMPANION },
    ...later.map((fault) => ({
      ...fault,
      part: { type: 'episode', number: 1, action: fault.kind } as const,
      ...(fault.kind === 'pause' && COMPANION),
    })),
  ];
  const coverage = { handovers: 1, updates: 0, minNs: S, limitNs: 100 * S, handoverNs: S };
  const run = createRun(faults, 20, { coverage, timeLimitMs: 160_000 });
  const { recipe } = cutRun(run)[0] as CutRun;
  const listKinds = (without: string) => {
    const steps = recipe.steps.filter((step) => nameInPart(step) !== without);
    return planTrial(withSteps(recipe, steps), 1).faults.map(({ kind }) => kind);
  };
  expect(listKinds('')).toEqual(faults.map(({ kind }) => kind));
  expect(listKinds('kill:one in episodes')).toEqual(['partition', 'kill', 'partition', 'pause']);
  expect(listKinds('partition:one in episodes')).toEqual(['partition', 'kill', 'kill']);
  expect(planTrial(recipe, 1).faults.at(-1)?.deadlineNs).toBeGreaterThan(
    run.history.nemesis.at(-1)!.time,
  );
});
