import { expect, test } from 'vitest';
import type { Plan } from './plan.ts';
import { warningsOf } from './plan-warnings.ts';

const PLAN = { protocol: 'hermes', bugs: [], faults: [], nodes: ['n1', 'n2', 'n3'] };

function warnings(runtime: string, ...bugs: string[]): string[] {
  return warningsOf({ ...PLAN, runtime, bugs } as unknown as Plan);
}

test('a planted bug that real replicas cannot show is named, with the way to see it', () => {
  expect(warnings('netns', 'read-while-invalid', 'epoch-not-checked')).toEqual([
    expect.stringMatching(
      /^epoch-not-checked cannot show on real replicas: .*hermes explore .*M4$/,
    ),
  ]);
  expect(warnings('sim', 'epoch-not-checked')).toEqual([]);
  expect(warnings('netns', 'read-while-invalid')).toEqual([]);
});

test('a schedule after which nobody can hold the data', () => {
  const kill = { id: 0, kind: 'kill', shape: 'all', nodes: PLAN.nodes, links: [], params: {} };
  const faults = [{ ...kill, atNs: 1e9, forNs: 1e9 }];
  const plan = { ...PLAN, runtime: 'netns', faults } as unknown as Plan;
  expect(warningsOf(plan)).toEqual([expect.stringMatching(/^the schedule breaks /)]);
});
