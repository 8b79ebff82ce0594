import { expect, test } from 'vitest';
import type { Plan } from '../plan/plan.ts';
import { loadWorkload } from '../plan/user-modules.ts';
import { buildHeader } from './history-header.ts';

const mode = { name: 'local', promises: ['session-guarantees'] };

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
