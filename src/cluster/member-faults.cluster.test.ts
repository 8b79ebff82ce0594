/** A node of a custom target may exit when it is removed. */
import { afterAll, expect, test } from 'vitest';
import { selectVariants } from '../base/cases.case.ts';
import { testDirectory } from '../history/directory.case.ts';
import { usePrivateStateDirectory } from './lab.case.ts';
import { changeMembers } from './member-faults.case.ts';
import type { Behaviour } from './member-store.case.ts';

const state = usePrivateStateDirectory();
afterAll(() => state.remove());
const dir = testDirectory();

test.for(selectVariants<Behaviour[]>([['fails', 'has-hooks'], ['exits'], ['terminates']]))(
  'a node that %s after its removal is restarted and rejoins',
  async (behaviour) => {
    const results = await changeMembers(dir, behaviour, { shape: 'leave' });
    expect(results.valid).toBe(true);
    expect(results.faults[0]?.counters).toMatchObject({ left: 1, returned: 1 });
  },
);

test('a node that dies on a signal after its removal has crashed', async () => {
  const results = await changeMembers(dir, ['aborts'], { shape: 'leave' });
  expect(results).toMatchObject({ valid: false, anomalies: [{ type: 'crash' }] });
});

test('a node that returns empty is removed for certain first, and is told that it joins', async () => {
  const fault = { shape: 'remove', links: [['n3', 'n2']] } as const;
  const results = await changeMembers(dir, ['exits', 'needs-empty', 'declares'], fault);
  expect(results.valid).toBe(true);
  expect(results.changes).toEqual(['leave n2', 'leave n2', 'join n2']);
  expect(results.starts).toEqual(['first', 'joining']);
});

test('a replacement removes the dead node', async () => {
  const results = await changeMembers(dir, [], { shape: 'replace' });
  expect(results.valid).toBe(true);
  expect([...new Set(results.changes)]).toEqual(['join n4', 'leave n2', 'join n2', 'leave n4']);
});
