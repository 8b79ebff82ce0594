/** The outcomes of membership changes that take a timeout to establish, or that need a bug. */
import { afterAll, expect, test } from 'vitest';
import { testDirectory } from '../history/directory.case.ts';
import { usePrivateStateDirectory } from './lab.case.ts';
import { changeMembers } from './member-faults.case.ts';

const state = usePrivateStateDirectory();
afterAll(() => state.remove());
const dir = testDirectory();

test('the pass is weak if a node cannot rejoin with its data', async () => {
  const results = await changeMembers(dir, ['exits', 'needs-empty'], { shape: 'leave' });
  expect(results).toMatchObject({ valid: true, weak: true });
  expect(JSON.stringify(results)).toMatch(/n2 did not rejoin .*set members\.returnsEmpty/);
});

test('an emptied node that cannot rejoin is removed and emptied once more', async () => {
  const results = await changeMembers(dir, ['declares', 'joins-late'], { shape: 'leave' });
  expect(results).toMatchObject({ valid: true, starts: ['first', 'joining', 'joining'] });
  expect(results.changes).toEqual(['leave n2', 'leave n2', 'leave n2', 'join n2']);
});

test('a node is emptied only once the others have forgotten it', async () => {
  const results = await changeMembers(dir, ['declares', 'forgets-late'], { shape: 'leave' });
  expect(results).toMatchObject({ valid: true, starts: ['first', 'joining'] });
  expect(results.changes.slice(2)).toEqual(['poll n2', 'poll n2', 'poll n2', 'join n2']);
});

test('a replacement that never joined is removed before the old node returns', async () => {
  const results = await changeMembers(dir, ['declares', 'blocks-joins'], { shape: 'replace' });
  expect(results.changes).toEqual(['leave n4', 'leave n2', 'join n2']);
  expect(results.faults[0]?.counters).toMatchObject({ replaced: 0, returned: 1 });
});

test('a temporary node leaves after an outage that outlasts the timeout of its removal', async () => {
  const pause = { kind: 'pause', shape: 'one', nodes: ['n1'], atNs: 1.5e9, forNs: 13e9 } as const;
  const join = { shape: 'join', nodes: [], forNs: 2e9 };
  const { faults } = await changeMembers(dir, [], join, pause);
  expect(faults[0]?.counters).toMatchObject({ dismissed: 1 });
});

test('a node that cannot leave is not emptied', async () => {
  const fault = { shape: 'remove', links: [['n3', 'n2']] } as const;
  const results = await changeMembers(dir, ['refuses', 'declares'], fault);
  expect(results.faults[0]?.counters).toEqual({ requested: 1, left: 0, returned: 1 });
  expect(results.starts).toEqual(['first']);
});

test.for(['leave', 'add'])('member:%s reports why a node did not leave', async (shape) => {
  const { faults } = await changeMembers(dir, ['refuses'], { shape });
  expect(faults[0]).toMatchObject({
    bitten: false,
    error: expect.stringMatching(/did not leave within 10 s \(last error: .*HTTP status 502/),
  });
});

test('the reported error has no secrets', async () => {
  const { faults } = await changeMembers(dir, ['quotes-secrets'], { shape: 'leave' });
  expect(faults[0]?.error).toContain('(last error: ctl *** token=***)');
});

test('a replaced node is restarted if it must request its own removal', async () => {
  const results = await changeMembers(dir, ['asks-itself'], { shape: 'replace' });
  expect(results.valid).toBe(true);
  expect([...new Set(results.changes)]).toEqual(['join n4', 'leave n2', 'join n2', 'leave n4']);
});

test('a removal that loses data is found', async () => {
  const results = await changeMembers(dir, ['loses-data'], { shape: 'leave' });
  expect(results.valid).toBe(false);
});
