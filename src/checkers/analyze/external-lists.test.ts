/** Tests files with several lists of operations, from one run or from several. */
import { describe, expect, test } from 'vitest';
import { checkText, testFormats, operations, rows } from './external.case.ts';

test('does not merge lists from several runs into one history', async () => {
  const run = (value: number): object[] => [
    { op: 'write', value, start: 1, end: 2 },
    { op: 'read', value, start: 3, end: 4 },
  ];
  expect(await checkText(JSON.stringify({ monday: run(1), tuesday: run(2) }))).toMatch(/^rejected/);
  const runs = [1, 2].map((value) => ({ name: `run ${value}`, operations: run(value) }));
  expect(await checkText(JSON.stringify({ runs }))).toMatch(/^rejected/);
});

describe('multiple lists', () => {
  const named = (client: number, op: string, value: number, start: number): object => ({
    client,
    op,
    value,
    start,
    end: start + 1,
  });
  const first = [named(0, 'write', 1, 1), named(0, 'write', 2, 3), named(1, 'read', 2, 5)];
  const again = [named(0, 'write', 3, 1), named(1, 'read', 3, 7)];
  const later = [named(0, 'write', 3, 7), named(1, 'read', 3, 9)];
  const around = (...lists: readonly object[][]): object[] =>
    lists.map((operations) => ({ operations }));

  test.each([
    ['in a list', JSON.stringify([first, again])],
    ['in objects', JSON.stringify(around(first, again))],
    ['on lines', rows(around(first, again))],
    ['inferred from their names', rows(around(first, later).map((one, run) => ({ run, ...one })))],
    ['between other lines', `INFO\n${rows([{ runs: around(first, again) }, ...later])}`],
  ])('rejects lists from several runs: %s', async (_, text) => {
    expect(await checkText(text)).toMatch(/^rejected: .*save the operations of one run/);
  });

  testFormats({
    'that are consecutive parts of one run': (read) => {
      const [one, ...others] = operations(read);
      return rows(around([one as object], others));
    },
    'per client': (read) => {
      const [one, two, three] = operations(read);
      return JSON.stringify([[three], [one, two]]);
    },
    'per client, in objects that name the client': (read) =>
      rows(
        [1, 0].map((client) => ({
          client,
          operations: operations(read)
            .filter((one) => one.client === client)
            .map(({ client: _, ...rest }) => rest),
        })),
      ),
    'per operation type': (read) => {
      const [one, two, three] = operations(read);
      return JSON.stringify({ reads: [three], writes: [one, two] });
    },
    'per operation type, between other lines': (read) => {
      const [one, two, three] = operations(read);
      return `INFO starting\n${JSON.stringify({ writes: [one, two], reads: [three] })}\nINFO done`;
    },
  });
});
