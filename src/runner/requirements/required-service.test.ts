import { expect, test } from 'vitest';
import { checkOutage, checkSchedule, type ScheduleShortfall } from './required-service.ts';

const COMPLETE: ScheduleShortfall = { omitted: 0, idle: 0, cause: undefined };

test.each<[Partial<ScheduleShortfall>, string | undefined]>([
  [{}, undefined],
  [{ cause: 'time' }, undefined],
  [{ cause: 'load' }, undefined],
  [{ cause: 'interruption' }, 'default: the run was interrupted'],
  [
    { cause: 'failure' },
    'requested: The run ended at a failure, so the rest of its test is missing',
  ],
  [{ error: 'n2 did not settle' }, 'default: n2 did not settle'],
  [
    { cause: 'time', omitted: 1 },
    'default: 1 planned fault never started, because the time ran out',
  ],
  [{ cause: 'load', idle: 1 }, 'default: 1 fault hit an idle system, because the load had ended'],
  [
    { cause: 'load', omitted: 2, idle: 2 },
    'default: 2 planned faults never started and 2 hit an idle system, because the load had ended',
  ],
  [
    { cause: 'outage', omitted: 3 },
    'requested: 3 planned faults never started, because the system did not serve again',
  ],
])('a schedule with %j leaves unmet: %s', (changes, expected) => {
  const unmet = checkSchedule({ ...COMPLETE, ...changes });
  expect(unmet && `${unmet.level}: ${unmet.problem}`).toBe(expected);
});

test.each([
  [undefined, ''],
  ['power all', ', after power all'],
])('a long outage after %s makes a run unknown', (fault, clause) => {
  expect(checkOutage({ fromNs: 12e9, lengthMs: 44_000, fault })).toMatchObject({
    level: 'requested',
    reason: 'not-recovered',
    problem: expect.stringMatching(`^No client was served for 44.* 12.0 s into the run${clause}$`),
  });
});
