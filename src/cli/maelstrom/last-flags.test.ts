import { expect, test } from 'vitest';
import { keepLastOccurrences } from './last-flags.ts';
import { TEST_FLAGS } from './test-flags.ts';

test.each([
  ['--rate 3 --time-limit 9 --rate 4', '--time-limit 9 --rate 4'],
  ['--rate=3 --rate 4 x', '--rate 4 x'],
  ['-n a -n b --log-stderr --log-stderr', '-n a -n b --log-stderr --log-stderr'],
  ['--rate 3 -- --rate 4', '--rate 3 -- --rate 4'],
])('%s → %s', (typed, kept) => {
  expect(keepLastOccurrences(typed.split(' '), TEST_FLAGS).join(' ')).toBe(kept);
});
