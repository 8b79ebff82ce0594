import { expect, test } from 'vitest';
import type { Plan } from '../runner/plan/plan.ts';
import { listWarnings } from '../runner/plan/plan-warnings.ts';
import { ON_SCHEDULE } from '../nemesis/timing.ts';
import store from './target.ts';

const subject = store.createSubject({});

const PLAN = {
  protocol: 'hermes',
  workload: {},
  bugs: [],
  nemesis: [],
  faults: [],
  nodes: ['n1', 'n2', 'n3'],
};

function warnings(runtime: string, ...bugs: string[]): string[] {
  return listWarnings({ ...PLAN, runtime, bugs } as unknown as Plan, subject);
}

test('warns of an injected bug that real replicas cannot expose', () => {
  expect(warnings('netns', 'read-while-invalid', 'epoch-not-checked')).toEqual([
    expect.stringMatching(
      /^epoch-not-checked cannot be observed on real replicas: .*hermes explore .*M4$/,
    ),
  ]);
  expect(warnings('sim', 'epoch-not-checked')).toEqual([]);
  expect(warnings('netns', 'read-while-invalid')).toEqual([]);
});

test('does not warn of the unsynced log with steps, which can expose it', () => {
  const plan = { ...PLAN, protocol: 'abd', runtime: 'netns', bugs: ['unsynced-log'] };
  const countWarnings = (word: string): number =>
    listWarnings(
      { ...plan, nemesis: [word] } as unknown as Plan,
      store.createSubject({ protocol: 'abd' }),
    ).length;
  expect([countWarnings('kill'), countWarnings('steps')]).toEqual([1, 0]);
});

test('warns of a schedule that kills every in-memory replica', () => {
  const kill = { id: 0, kind: 'kill', shape: 'all', nodes: PLAN.nodes, links: [], params: {} };
  const faults = [{ ...ON_SCHEDULE, ...kill, atNs: 1e9, forNs: 1e9 }];
  const plan = { ...PLAN, runtime: 'netns', faults } as unknown as Plan;
  expect(listWarnings(plan, subject)).toEqual([expect.stringMatching(/^the schedule violates /)]);
});
