import { describe, expect, test } from 'vitest';
import { FINDINGS } from '../protocols/hermes/findings.ts';
import { isTraceName, runNamedTrace, traceNames } from './named-trace.ts';

/**
 * Each trace and the invariants that it violates with its rule disabled. An empty list indicates a liveness failure.
 */
const EXPECTED_VIOLATIONS: readonly (readonly [string, string])[] = [
  ['G3', 'I5 I13 I6'],
  ['G4', 'I5 I13 I6'],
  ['G5', 'I7'],
  ['G8', 'I9 linearizable I10'],
  ['F4', 'I7'],
  ['F5', 'I2 I1 linearizable'],
  ['F7', 'I6'],
  ['M35', ''],
  ['M3', 'linearizable I11'],
  ['M11', 'I7'],
  ['M12', 'I6'],
  ['M15', 'I2 I6'],
  ['M20', 'I1 I4'],
];

describe.each(EXPECTED_VIOLATIONS)('%s', (name, broken) => {
  test('fails with the rule disabled', async () => {
    const trace = await runNamedTrace(name, { rules: 'published' });
    expect(trace.broken.map(({ invariant }) => invariant).join(' ')).toBe(broken);
    const notes = trace.events.filter((event) => event.type === 'note');
    for (const { invariant, message } of trace.broken)
      expect(notes.map(({ text }) => text)).toContain(`${invariant}: ${message}`);
    expect(trace.events.map(({ at }) => at)).toEqual(
      trace.events.map(({ at }) => at).toSorted((a, b) => a - b),
    );
  });

  test('passes with the rule enabled', async () => {
    expect((await runNamedTrace(name, { rules: 'ours' })).broken).toEqual([]);
  });
});

test('uses one id for the send and the receipt of a message', async () => {
  const { events } = await runNamedTrace('F7', { rules: 'published' });
  const sent = new Set(events.flatMap((event) => (event.type === 'send' ? [event.id] : [])));
  const arrived = events.flatMap((e) => (e.type === 'receive' || e.type === 'drop' ? [e.id] : []));
  expect(arrived.length).toBeGreaterThan(5);
  for (const id of arrived) expect(sent).toContain(id);
});

test('finds a trace by the number of its finding or its bug', async () => {
  for (const { id, trace, bugs } of FINDINGS) {
    const found = await runNamedTrace(trace, { rules: 'published' });
    expect(await runNamedTrace(id.toLowerCase(), { rules: 'published' })).toEqual(found);
    expect(bugs.length).toBeGreaterThan(0);
  }
  expect(await isTraceName('m9')).toBe(true);
  expect(await isTraceName('2026-11-21T10-00-00')).toBe(false);
});

test('reuses the same steps without the bug when the rule has no script of its own', async () => {
  expect((await runNamedTrace('M25', { rules: 'published' })).broken).not.toEqual([]);
  expect((await runNamedTrace('M25', { rules: 'ours' })).broken).toEqual([]);
});

test('runs every named script under both rule sets', { timeout: 30_000 }, async () => {
  for (const name of await traceNames())
    for (const rules of ['published', 'ours'] as const)
      expect((await runNamedTrace(name, { rules })).events.length).toBeGreaterThan(3);
});

test('rejects an unknown name', async () => {
  await expect(runNamedTrace('G99', { rules: 'ours' })).rejects.toThrow('Unknown trace "G99"');
});
