import { expect, test } from 'vitest';
import { computeSpread, type FigureName } from '../row.ts';
import { evaluate, type Source } from './agreement.ts';
import { type Figure, FIGURES } from './figures.ts';
import type { FigurePoint } from './ratios.ts';

const getFigure = (name: FigureName): Figure => FIGURES.find((each) => each.name === name)!;

function point(series: string, x: number, rounds: number[], group = 'same'): FigurePoint {
  return { series, x, y: computeSpread(rounds), group };
}

/** Evaluates Hermes against CRAQ at 20 % writes, where the paper's ratio is 1.4. */
function evaluateLead(hermes: number[], craq: number[], source: Source = 'measured') {
  return evaluate(getFigure('5a'), source, [point('hermes', 20, hermes), point('craq', 20, craq)]);
}

test.each(FIGURES)('the published Figure $name agrees with itself in every ratio', (figure) => {
  const { outcome, findings, points } = evaluate(figure, 'simulated', figure.published);
  expect(outcome).toBe('agrees');
  expect(new Set(findings.map(({ ratio }) => ratio))).toEqual(new Set(figure.ratios));
  expect(points).toEqual(figure.published);
});

test.each([
  [140, 'agrees'],
  [170, 'agrees'],
  [180, 'direction'],
  [105, 'direction'],
  [101, 'disagrees'],
  [95, 'disagrees'],
])("a throughput of %d against 100 is compared with the paper's 1.4: %s", (hermes, outcome) => {
  expect(evaluateLead([hermes], [100], 'simulated').outcome).toBe(outcome);
});

test('a ratio that is close to the paper’s disagrees if the other protocol leads', () => {
  const points = [point('hermes', 1, [97]), point('craq', 1, [100])];
  expect(evaluate(getFigure('5a'), 'simulated', points).outcome).toBe('disagrees');
});

test('omits a ratio and its points if the rounds differ by more than the effect', () => {
  expect(evaluateLead([120, 140, 165], [100, 100, 100]).outcome).toBe('agrees');
  expect(evaluateLead([120, 140, 170], [100, 100, 100])).toMatchObject({
    outcome: 'omitted',
    points: [],
  });
  expect(evaluateLead([140, 140, 140], [100, 0, 100]).findings).toMatchObject([
    { outcome: 'omitted' },
  ]);
  expect(evaluateLead([250, 9000], [100, 1]).outcome).toBe('omitted');
  expect(evaluateLead([140], [100])).toMatchObject({ outcome: 'omitted', points: [] });
});

test('noise that affects interleaved stores alike does not omit their ratio', () => {
  const { outcome, points } = evaluateLead([140, 280, 420], [100, 200, 300]);
  expect(outcome).toBe('agrees');
  expect(points).toHaveLength(2);
});

test('keeps a point while one of its ratios is repeatable, and reports the worst outcome', () => {
  const { outcome, points } = evaluate(getFigure('5a'), 'measured', [
    point('hermes', 20, [140, 140]),
    point('craq', 20, [70, 200]),
    point('zab:local', 20, [280, 280]),
    point('hermes', 50, [150, 150]),
    point('craq', 50, [100, 100]),
  ]);
  expect(points.map(({ series, x }) => `${series} ${x}`)).toEqual([
    'hermes 20',
    'zab:local 20',
    'hermes 50',
    'craq 50',
  ]);
  expect(outcome).toBe('disagrees');
});

function evaluateScaling(three: number[], five: number[], seven: number[]): number[] {
  const points = [three, five, seven].map((rounds, i) =>
    point('hermes, 1 % writes', 3 + 2 * i, rounds, `session ${i}`),
  );
  return evaluate(getFigure('7'), 'measured', points).points.map(({ x }) => x);
}

test('omits the scaling that was once measured on two cores, and keeps real scaling', () => {
  expect(
    evaluateScaling([139.9, 119.8, 167.5], [208.7, 351.8, 367.6], [181.7, 150.5, 160.2]),
  ).toEqual([]);
  expect(evaluateScaling([100, 110], [150, 160], [200, 220])).toEqual([3, 5, 7]);
  expect(evaluateScaling([100, 110], [100, 300], [200, 220])).toEqual([3, 7]);
  // These rounds would have a constant ratio in pairs, but they ran at different times.
  expect(evaluateScaling([100, 150], [150, 225], [200, 300])).toEqual([]);
});

test.each([
  [72, 3.6, 'agrees'],
  [400, 20, 'agrees'],
  [70, 3.5, 'direction'],
  [10, 0.5, 'disagrees'],
])('compares a tail of %d µs with that of Hermes at the same throughput', (us, ratio, outcome) => {
  const { findings } = evaluate(getFigure('6a'), 'simulated', [
    point('hermes', 100, [10]),
    point('hermes', 300, [30]),
    point('craq', 100, [5]),
    point('craq', 200, [us]),
    point('craq', 400, [9000]),
  ]);
  expect(findings.map(({ at }) => at)).toEqual(['at the lowest load', 'at the highest load']);
  expect(findings.slice(1)).toMatchObject([{ value: { median: ratio }, outcome }]);
});

test('a figure does not agree if an omitted ratio differs from the paper', () => {
  const evaluateWith = (hermes: number[]) =>
    evaluate(getFigure('5a'), 'measured', [
      point('hermes', 20, [140, 140]),
      point('craq', 20, [100, 100]),
      point('hermes', 50, hermes),
      point('craq', 50, [100, 100, 100]),
    ]).outcome;
  expect(evaluateWith([99, 100, 101])).toBe('omitted');
  expect(evaluateWith([100, 150, 200])).toBe('agrees');
});

test('omits a lead over a store that did not respond in most rounds', () => {
  expect(evaluateLead([140, 140, 140], [100, 0, 0]).outcome).toBe('omitted');
  expect(evaluateLead([140, 140, 140], [0, 0, 0]).outcome).toBe('omitted');
});
