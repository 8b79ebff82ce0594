import { expect, test } from 'vitest';
import type { ShrinkResult } from '../search/shrink/shrink-result.ts';
import { RECIPE } from './hunt/hunt.case.ts';
import { formatShrink } from './shrink-text.ts';

function format(operations: number): string {
  const result: ShrinkResult = {
    run: 'run',
    anomaly: 'lost',
    why: '',
    before: { ...RECIPE.size, operations: 20 },
    after: { ...RECIPE.size, operations },
    tries: 6,
    reproduction: { failures: 1, tries: 1, inconclusive: 4 },
    steps: null,
    files: { plan: 'run/shrunk/plan.json' },
    diagram: 'the diagram',
    diagnosis: { failures: 1, trials: 6, recipes: [RECIPE], unexplained: [] },
    notes: [],
  };
  return formatShrink(result, true);
}

test('shows the smallest run before the recipe', () => {
  expect(format(2)).toMatch(/^the diagram\n✔ from [^]*1 recipe matches/);
});

test('reports the inconclusive runs beside the failure rate', () => {
  expect(format(2)).toContain('unmeasured rate: it ran once, and 4 more were inconclusive');
});

test('does not present a longer run as a reduction', () => {
  expect(format(40)).toMatch(
    /^No failing run with fewer operations was found.\n\n1 recipe matches/,
  );
});
