import { expect, test } from 'vitest';
import { checkProgress } from './check-progress.ts';

test('periodically reports reading and checking progress with the time remaining', () => {
  const lines: string[] = [];
  let clock = 0;
  const progress = checkProgress(
    (line) => lines.push(line),
    () => clock,
  );
  const report = (ms: number, read: number | undefined, done = 0, of = 0): void => {
    clock = ms;
    progress({ done, of, ...(read !== undefined && { read }) });
  };
  report(1000, 0.1);
  report(6000, 0.2);
  report(7000, 0.3);
  report(17_000, undefined, 1000, 5000);
  expect(lines).toEqual([
    'read 20 %, about 25 s left',
    'checked 1,000 of 5,000 keys, about 40 s left',
  ]);
});
