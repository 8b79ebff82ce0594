/** Tests the fields that look like metadata, but hold totals or versions, or only begin to vary late in a file. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { checkJob } from './check-job.ts';
import { checkText, csv, dir, edn, rows } from './external.case.ts';

type Options = Parameters<typeof checkText>[1];

async function verdictOf(text: string, options?: Options): Promise<string | undefined> {
  return (await checkText(text, options)).split('\n')[0];
}

async function usesFastPath(text: string): Promise<boolean> {
  const path = join(dir, 'fast');
  writeFileSync(path, text);
  return (await checkJob({ path, request: {} })).declined === undefined;
}

/** A sequential operation, with the value of the field under test if it has one. */
type Step = readonly [f: string, value: number, cell?: number | string];

const FORMATS: Readonly<Record<string, (name: string, steps: readonly Step[]) => string>> = {
  EDN: (name, steps) =>
    edn(
      ...steps.map(([f, value, cell], i) => {
        const field = cell === undefined ? '' : ` :${name} ${JSON.stringify(cell)}`;
        return `${i % 3} ${f} [7 ${f === 'read' ? 'nil' : value}] -> [7 ${value}]${field}`;
      }),
    ),
  'JSON events': (name, steps) =>
    rows(
      steps.flatMap(([f, value, cell], i) => [
        { process: i % 3, type: 'invoke', f, value: f === 'read' ? null : value },
        { process: i % 3, type: 'ok', f, value, [name]: cell },
      ]),
    ),
  'a table of operations': (name, steps) =>
    csv(`op,key,value,${name}`, ...steps.map(([f, value, cell = '']) => `${f},x,${value},${cell}`)),
  'a table of events': (name, steps) =>
    [
      `client,event,op,value,${name}`,
      ...steps.flatMap(([f, value, cell = ''], i) => [
        `${i % 3},invoke,${f},${f === 'read' ? '' : value},`,
        `${i % 3},ok,${f},${value},${cell}`,
      ]),
    ].join('\n'),
};

describe.each(Object.entries(FORMATS))('in %s', (_, format) => {
  describe.each(['observed', 'tally'])('a total named %s', (name) => {
    const counter = (...totals: readonly number[]): string =>
      format(name, [
        ...[3, 2, 5, 1].map((delta, i): Step => ['add', delta, totals[i] as number]),
        ['read', 11, 11],
      ]);

    test.each([
      ['after', [3, 5, 10, 11], [3, 5, 8, 11]],
      ['before', [0, 3, 5, 10], [0, 3, 3, 10]],
    ])('is checked if it is the one %s each add', async (__, right, wrong) => {
      expect(await verdictOf(counter(...right))).toBe('true');
      expect(await checkText(counter(...wrong))).toMatch(`invalid with --assume ${name}=total`);
      const assuming = (role: string): Options => ({ assumptions: { [name]: role } });
      expect(await verdictOf(counter(...wrong), assuming('total'))).toBe('false');
      expect(await verdictOf(counter(...wrong), assuming('ignore'))).toBe('true');
    });
  });

  test('a measurement beside an add is no total', async () => {
    const adds = [140, 95, 310, 95].map((micros): Step => ['add', 1, micros]);
    expect(await verdictOf(format('rtt', [...adds, ['read', 4, 120]]))).toBe('true');
  });

  describe.each(['ts', 'commit_time', 'log_index'])('%s', (name) => {
    const register = (...cells: readonly (number | string)[]): string =>
      format(
        name,
        cells.map((cell, i) => [i % 2 === 0 ? 'write' : 'read', 5 + (i >> 1), cell]),
      );

    test.each<[string, (n: number) => number | string]>([
      ['small integers', (n: number) => n],
      ['64-bit integers', (n: number) => `17000000000000000${n}`],
    ])('may be a version that is given as %s', async (__, as) => {
      expect(await verdictOf(register(...[11, 11, 13, 13, 18, 18].map(as)))).toBe('true');
      const decreasing = register(...[11, 11, 18, 18, 13, 13].map(as));
      expect(await checkText(decreasing)).toMatch(/^unknown\n.*invalid with --assume \w+=version/);
      expect(await verdictOf(decreasing, { assumptions: { [name]: 'version' } })).toBe('false');
    });

    test('is no version if reads do not repeat it', async () => {
      expect(await verdictOf(register(1, 2, 3, 4, 4, 5))).toBe('true');
    });
  });

  describe('after 300 operations', () => {
    const late = (name: string, early: (i: number) => Step, ...steps: readonly Step[]): string =>
      format(name, [...Array.from({ length: 300 }, (__, i) => early(i)), ...steps]);
    const constant =
      (cell: number | string) =>
      (i: number): Step => [i === 0 ? 'write' : 'read', 1, cell];
    const decreasing: Step[] = [
      ['write', 2, 1009],
      ['read', 2, 1009],
      ['write', 3, 1008],
      ['read', 3, 1008],
    ];

    test.each(['stamp', 'ts'])('a constant named %s may become a version', async (name) => {
      expect(await verdictOf(late(name, constant(4), ...decreasing))).toBe('unknown');
    });

    test.each(['stamp', 'ts'])('the first reads may show that %s is a version', async (name) => {
      const text = late(name, (i) => ['write', 10 + i, 100 + i], ...decreasing);
      expect(await verdictOf(text)).toBe('unknown');
    });

    test('a word may become a number', async () => {
      expect(await verdictOf(late('stamp', constant('n/a'), ...decreasing))).toBe('unknown');
    });

    test('a constant may become a condition', async () => {
      const text = late('mode', constant('plain'), ['write', 2, 'NX'], ['read', 2, 'plain']);
      expect(await verdictOf(text)).toBe('unknown');
    });
  });
});

describe('the fast path', () => {
  const long = (annotate: (i: number, type: string) => object): string =>
    rows(
      Array.from({ length: 600 }, (_, i) => i).flatMap((i) =>
        ['invoke', 'ok'].map((type) => ({
          process: 0,
          type,
          f: i % 2 === 0 ? 'write' : 'read',
          value: i % 2 === 1 && type === 'invoke' ? null : i >> 1,
          time: 2 * i + Number(type === 'ok'),
          ...annotate(i, type),
        })),
      ),
    );

  test.each<[string, (i: number, type: string) => object]>([
    ['a constant', () => ({ epoch: 3 })],
    ['a unique ID', (i) => ({ ticket: 1000 + i })],
    ['the second of each completion', (i, type) => (type === 'ok' ? { ts: 17e8 + (i >> 8) } : {})],
    ['a coarse clock', (i) => ({ ts: 1000 + (i >> 3) })],
  ])('disregards %s', async (_, annotate) => {
    expect(await usesFastPath(long(annotate))).toBe(true);
  });

  test('sees a late change in the invocations alone', async () => {
    const text = long((i, type) => (type === 'invoke' ? { mode: i === 500 ? 'NX' : 'plain' } : {}));
    expect(await checkText(text)).toMatch(/^unknown\n.*mode states a condition/);
  });
});
