import { expect, test } from 'vitest';
import { mergeTimes, selectQuick } from './test-times.ts';

test('a new file is quick, and every directory keeps a quick file', () => {
  const times = { 'a/slow': 3, 'b/slowest': 10, 'b/slow': 4 };
  expect(selectQuick([...Object.keys(times), 'a/new'], times)).toEqual(['a/new', 'b/slow']);
});

test('the record keeps unmeasured files, and drops those that are quick or deleted', () => {
  const recorded = { LICENSE: 5, 'README.md': 5, deleted: 5 };
  const measured = { 'README.md': 0.9, 'package.json': 2.6 };
  expect(mergeTimes(recorded, measured)).toEqual({ LICENSE: 5, 'package.json': 3 });
});
