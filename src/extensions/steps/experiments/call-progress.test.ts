import { expect, test } from 'vitest';
import { isOver } from './call-progress.ts';
import type { Call } from './call.ts';

const KNOWN = { gapMs: 10, lastPoint: 'ACK' };

function createCall(points: readonly string[]): Call {
  const steps = points.map((point) => ({ point, step: { isDurable: point !== 'GET' } }));
  return { outcome: { type: 'ok' }, steps, activeMs: 0, resumedMs: 0 } as unknown as Call;
}

test.each([
  ['the first call of an action', ['PUSH'], undefined, 'learning', true],
  ['a job that is slower than the earlier ones', ['PUSH', 'POP'], KNOWN, 'learning', true],
  ['a job that has yet to reach its fault', ['PUSH', 'POP'], KNOWN, 'approaching', true],
  ['an interrupted job', ['PUSH', 'POP'], KNOWN, 'disturbed', false],
  ['a complete job', ['PUSH', 'POP', 'ACK'], KNOWN, 'learning', false],
  ['a call without writes', ['GET'], undefined, 'learning', false],
] as const)('decides whether to wait for the worker of %s', (_, points, expected, phase, waits) => {
  const call = createCall(points);
  expect(isOver(call, expected, phase, 2000, 3000)).toBe(!waits);
  expect(isOver(call, expected, phase, 3000, 3000)).toBe(true);
});
