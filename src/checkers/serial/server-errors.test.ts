import { expect, test } from 'vitest';
import type { Verdict } from '../verdict.ts';
import { checkSerial } from './check-serial.ts';
import { HistoryBuilder, type Observe } from './executions.case.ts';
import type { Execution } from './serial-events.ts';

const countCalls: Observe = ({ calls }) => calls.filter(({ outcome }) => outcome === 'ok').length;
const CONFLICT_FREE = { isConflictFree: true } as const;

/** Every call that does not succeed has this error. */
function checkRace(error: string, more: Partial<Execution>, serial = 'b a'): Verdict {
  const builder = new HistoryBuilder({ atomic: {} }, (execution) => ({
    ...execution,
    calls: execution.calls.map((call) => (call.outcome === 'ok' ? call : { ...call, error })),
  }));
  const sequences = ['', 'a', 'b', 'a b', serial];
  builder.addSerial(countCalls, sequences);
  builder.addExperiment('a? b', countCalls, 2, more);
  builder.addSerial(countCalls, sequences);
  return checkSerial(builder.history)!;
}

test('a server error that only a race has is a difference of outcome', () => {
  const { valid, comparison } = checkRace('HTTP 500', CONFLICT_FREE);
  expect([valid, comparison?.notes]).toEqual([false, undefined]);
  expect(comparison?.differences).toMatchObject([
    { kind: 'outcome', explanation: [expect.stringContaining('A (a) ended with HTTP 500')] },
  ]);
});

test.each([
  ['a conflict may explain it', 'HTTP 500', {}],
  ['it reports an overload', 'HTTP 503', CONFLICT_FREE],
])('a server error is only a note if %s', (_, error, more) => {
  const { valid, comparison } = checkRace(error, more);
  expect([valid, comparison?.notes]).toEqual([true, [expect.stringContaining(error)]]);
});

test.each([
  ['a serial order has it too', 'HTTP 500', 'b a?'],
  ['it is no server error', 'version mismatch', 'b a'],
])('an error is accepted if %s', (_, error, serial) => {
  const { valid, comparison } = checkRace(error, CONFLICT_FREE, serial);
  expect([valid, comparison?.notes]).toEqual([true, undefined]);
});
