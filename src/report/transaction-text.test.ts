import { expect, test } from 'vitest';
import { summarizeRefuted } from '../checkers/elle/models.ts';
import { modelLines } from './transaction-text.ts';

const lines = (
  anomalies: readonly string[],
  requested: readonly string[],
  refuted: readonly string[],
  more = {},
) =>
  modelLines({
    asked: requested,
    refuted,
    ...summarizeRefuted(anomalies),
    incomplete: [],
    found: Object.fromEntries(anomalies.map((name) => [name, 1])),
    ...more,
  });

test('lists the refuted models, the weakest ones, those implied, and those that remain', () => {
  const output = lines(['lost-update'], ['serializable', 'read-committed'], ['serializable']);
  const names = Object.fromEntries(output);
  expect(output.map(([label]) => label)).toEqual([
    'refuted',
    'weakest',
    'also refuted',
    'not refuted',
    'not checked',
  ]);
  expect(names['weakest']).toBe('cursor-stability, update-atomic');
  expect(names['also refuted']).toContain('snapshot-isolation');
  expect(names['also refuted']).not.toMatch(/(^|, )serializable/);
  expect(names['not refuted']).toBe('read-committed');
  expect(names['not checked']).not.toMatch(/strong-|cursor/);
});

test('does not claim models that were not checked, and checks real time on request', () => {
  const strict = Object.fromEntries(
    lines(['G-single-item-realtime'], ['strict-serializable'], ['strict-serializable']),
  );
  expect(strict['also refuted']).toBeUndefined();
  expect(strict['not refuted']).toBe('strong-read-committed');
  expect(strict['not checked']).toContain('strong-session-serializable');
  expect(Object.fromEntries(lines([], ['serializable'], []))).toEqual({});
});

test('claims no real-time model for a history without times', () => {
  const asked = ['strict-serializable'];
  const output = Object.fromEntries(lines(['G2-item'], asked, asked, { untimed: true }));
  expect(output['not refuted']).toBeUndefined();
  expect(output['not checked']).toBe(
    'update-serializable, strong-session-snapshot-isolation (use --expect)',
  );
});
