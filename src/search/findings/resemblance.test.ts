import { expect, test } from 'vitest';
import type { Plan } from '../../runner/plan/plan.ts';
import { listResemblingFindings } from './resemblance.ts';

test.each([
  ['power', 'all', true],
  ['disk', 'lose-unsynced', true],
  ['disk', 'eio', false],
  ['disk', 'full', false],
])('a loss under %s:%s resembles one after a power loss: %s', (kind, shape, resembles) => {
  const faults = [{ kind, shape }];
  const plan = {
    system: 'nats',
    mode: { name: 'leader' },
    workload: {},
    faults,
  } as unknown as Plan;
  const names = listResemblingFindings(plan, [{ type: 'lost' }]).map(({ name }) => name);
  expect(names.includes('nats-power-loss')).toBe(resembles);
});
