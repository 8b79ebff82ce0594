import { expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { makeAdaptive } from './adaptive-schedule.ts';
import type { Fault } from '../fault.ts';
import { ON_SCHEDULE } from '../timing.ts';

const FAULTS = [
  { kind: 'kill', shape: 'one', atNs: 5.5e9, recoveryNs: 1 },
  { kind: 'partition', shape: 'restart', atNs: 12e9, recoveryNs: 1 },
  { kind: 'kill', shape: 'rolling', atNs: 15e9 },
].map(
  ({ recoveryNs, ...fault }) =>
    ({
      ...ON_SCHEDULE,
      ...fault,
      forNs: 1e9,
      due: { type: 'after', sequence: 1, recoveryNs },
    }) as Fault,
);

test('faults that have steps of their own keep their lengths', () => {
  expect(makeAdaptive(random(1), FAULTS, true).map(({ end }) => end.type === 'reaction')).toEqual([
    true,
    false,
    false,
  ]);
});

test.each([
  [true, [1.5, 4, 7]],
  [false, [5.5, 12, 15]],
])('only a gap that follows a recovery may be shortened (%s)', (shortensGaps, seconds) => {
  expect(makeAdaptive(random(1), FAULTS, shortensGaps).map(({ atNs }) => atNs / 1e9)).toEqual(
    seconds,
  );
});
