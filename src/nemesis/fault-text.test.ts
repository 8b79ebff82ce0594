import { expect, test } from 'vitest';
import { planOne, SUPPORTED } from '../runner/plan/make-plan.case.ts';
import { cut } from './draw.ts';
import { formatFault, formatSchedule } from './fault-text.ts';

const NODES = ['n1', 'n2', 'n3'];
const HALVES = { kind: 'partition', shape: 'halves', nodes: ['n3'], params: {} } as const;

test('a partition shows its sides, or the direction of its links', () => {
  const links = cut(['n3'], ['n1', 'n2']);
  expect(formatFault({ ...HALVES, links }, NODES)).toBe('partition halves {n1 n2 | n3}');
  expect(formatFault({ ...HALVES, shape: 'one-way', links: [['n1', 'n3']] }, NODES)).toBe(
    'partition one-way n1→n3',
  );
});

test('a delay shows its range or its distribution', () => {
  const delay = { ...HALVES, kind: 'link', shape: 'delay', links: [['n1', 'n2']] } as const;
  const params = { delayMs: 8, jitterMs: 8 };
  expect(formatFault({ ...delay, params }, NODES)).toContain('link delay 8 to 16 ms');
  expect(formatFault({ ...delay, params: { ...params, distribution: 1 } }, NODES)).toContain(
    'link delay 8 ms ± 8 ms normal',
  );
});

test('a schedule has a line for each fault and each skipped kind', async () => {
  const capabilities = { ...SUPPORTED, member: 'not yet' };
  const plan = await planOne({ nemesis: ['all'] }, undefined, { capabilities });
  const lines = formatSchedule(plan, plan.nodes);
  expect(lines.length).toBeGreaterThan(plan.faults.length);
  expect(lines).toContain('skipped  member: not yet');
});
