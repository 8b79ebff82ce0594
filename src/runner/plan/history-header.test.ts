import { expect, test } from 'vitest';
import type { Plan } from './plan.ts';
import { loadWorkload } from '../setup/user-modules.ts';
import { buildHeader } from './history-header.ts';

const mode = { name: 'local', promises: ['session-guarantees'] };

test.each([
  ['rmw', ['linearizable-updates', 'monotonic-reads']],
  ['counter', ['linearizable-updates', 'stats']],
  ['unique-ids', ['linearizable-updates', 'unique-ids', 'stats']],
  ['watch', ['watch', 'stats']],
  ['lock', ['linearizable', 'stats']],
])('with linearizable updates, %s is checked for %j', async (name, checks) => {
  const { value } = await loadWorkload(name);
  const promises = ['linearizable-updates', 'monotonic-reads'];
  expect(buildHeader({ mode: { promises } } as unknown as Plan, value)['checks']).toEqual(checks);
});

test.each([
  ['register', undefined, ['session-guarantees']],
  ['counter', undefined, ['session-guarantees', 'stats']],
  ['counter', ['counter'], ['counter', 'stats']],
  ['unique-ids', undefined, ['unique-ids', 'stats']],
  ['watch', undefined, ['watch', 'stats']],
  ['lock', undefined, ['linearizable', 'stats']],
])('with stale reads, %s (--expect %s) is checked for %j', async (name, expected, checks) => {
  const { value } = await loadWorkload(name);
  expect(buildHeader({ mode, expect: expected } as unknown as Plan, value)['checks']).toEqual(
    checks,
  );
});
