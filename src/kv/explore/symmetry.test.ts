/** Symmetry reduction must visit fewer states and reach the same verdict. */
import { hermes } from '../protocols/hermes/hermes.ts';
import type { Bounds } from '../protocols/model/bounds.ts';
import { expect, test } from 'vitest';
import type { Invariant } from '../protocols/machine.ts';
import { parseConfiguration } from './configurations.ts';
import { explore } from './explore.ts';
import { hermesModel } from '../protocols/hermes/model.ts';
import { type Tiny, tinyModel } from './tiny.case.ts';

const parseBounds = (name: string): Bounds => parseConfiguration(name, hermes) as Bounds;

test('merges the states in which exactly one of two symmetric receivers has the message', async () => {
  const counts = await Promise.all(
    [[], [[1, 2]]].map(async (symmetricGroups) => {
      const { search } = await explore(tinyModel([1, 0, 0], { symmetricGroups }));
      return search.distinct;
    }),
  );
  // After the initial state, each receiver has the message or not, which gives four states, or three with symmetry.
  expect(counts).toEqual([5, 4]);
});

test('does not merge asymmetric nodes, so an invariant about one of them is still violated', async () => {
  const second: Invariant<Tiny, unknown, unknown> = ({ nodes }) =>
    nodes.some(({ id, n }) => id !== 0 && n === 1) ? 'somebody has heard it' : undefined;
  const model = tinyModel([1, 0, 0], { symmetricGroups: [[1, 2]], invariants: { second } });
  const { counterexample } = await explore(model);
  expect(counterexample?.lines).toHaveLength(2);
});

test.each([
  ['3-w1', 186, 102],
  ['3-w2', 4307, 2197],
  ['3-w1-rem1', 5620, 2868],
])('%s has %i states, or %i with symmetry reduction', async (name, states, orbits) => {
  const counts = [];
  for (const symmetry of [false, true]) {
    const { valid, search } = await explore(hermesModel({ ...parseBounds(name), symmetry }));
    expect(valid).toBe(true);
    counts.push(search.distinct);
  }
  expect(counts).toEqual([states, orbits]);
});

test.each([
  ['commit-before-all-acks', '3-w1'],
  ['no-lease-check', '3-w1-rem1'],
])('detects %s with and without symmetry reduction', async (bug, name) => {
  const steps = [];
  for (const symmetry of [false, true]) {
    const { counterexample } = await explore(
      hermesModel({ ...parseBounds(name), bugs: [bug], symmetry }),
    );
    steps.push(counterexample?.steps.length);
  }
  expect(steps[0]).toBeGreaterThan(0);
  expect(steps[1]).toBe(steps[0]);
});

test('finds no symmetry between nodes whose timestamps contain their ids', () => {
  expect(hermesModel({ ...parseBounds('3-w110'), symmetry: true }).symmetricGroups).toEqual([]);
  expect(hermesModel({ ...parseBounds('4-w11'), symmetry: true }).symmetricGroups).toEqual([
    [2, 3],
  ]);
  expect(hermesModel({ ...parseBounds('4-w11-rst1'), symmetry: true }).symmetricGroups).toEqual([]);
});
