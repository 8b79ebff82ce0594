import { expect, test } from 'vitest';
import { checkLogs } from './log-patterns.ts';

const logs = [
  { node: 'n1', lines: ['started', 'panic: a', 'panic: b'] },
  { node: 'n2', lines: ['started'] },
];

test('reports the first match per node and counts all matches', () => {
  expect(checkLogs(logs, [/panic/g, /started/])).toMatchObject({
    valid: false,
    properties: [{ figures: { nodes: 2, lines: 4, matches: 4 } }],
    anomalies: [
      { type: 'log-pattern', detail: { node: 'n1', line: 2, matches: 2 } },
      { detail: { node: 'n1', line: 1 } },
      { detail: { node: 'n2', line: 1 } },
    ],
  });
});

test('passes without matches, but not without any log lines', () => {
  expect(checkLogs(logs, [/abort/]).valid).toBe(true);
  expect(checkLogs([], [/abort/]).valid).toBe('unknown');
  expect(checkLogs([{ node: 'n1', lines: [] }], [/abort/]).valid).toBe('unknown');
  expect(checkLogs(logs, []).valid).toBe('unknown');
});
