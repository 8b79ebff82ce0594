import { expect, test } from 'vitest';
import type { Fault } from '../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../nemesis/timing.ts';
import { OperationBudget } from './operation-budget.ts';

const FAULTS = [
  { ...ON_SCHEDULE, atNs: 1e9, forNs: 1e9 },
  { ...ON_SCHEDULE, atNs: 3e9, forNs: 4e9 },
] as Fault[];

function spend(budget: OperationBudget, nowNs: number): number {
  let spent = 0;
  for (; spent < 1000 && budget.allows(nowNs); spent++) budget.onInvocation(nowNs);
  return spent;
}

test('each fault and each gap gets the share of its planned time', () => {
  const budget = new OperationBudget(100, FAULTS);
  const shares = Array.from({ length: 5 }, () => {
    const spent = spend(budget, 0);
    budget.onFaultChange();
    return spent;
  });
  expect(shares.map((share) => Math.round(share / 10))).toEqual([1, 1, 1, 4, 100]);
});

test('a fault that is late does not stop the load', () => {
  const budget = new OperationBudget(100, FAULTS);
  spend(budget, 0);
  expect([spend(budget, 0.5e9), spend(budget, 1e9)]).toEqual([0, 1]);
});
