/** Streaming a table with one row per operation must give the same result as reading it whole. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { cases } from '../../../base/cases.case.ts';
import { type Random, random } from '../../../base/random.ts';
import { splitColumnsByKey } from '../../../checkers/split-columns.ts';
import { testDirectory } from '../../directory.case.ts';
import { parseHistory } from '../../read.ts';
import { textToColumns } from '../../columnar-text.case.ts';
import type { ColumnarHistory } from '../../columnar/columnar-history.ts';
import { readEvents, readColumnar } from '../../read-columnar.ts';

const HEAD = 'client,op,key,value,start,end\n';

interface Row {
  readonly text: string;
  readonly begin: number;
  readonly end: number;
}

/**
 * Generates rows for short-lived keys. Clients have up to two open operations, some never complete, and many share a
 * timestamp. The first rows show that no client is sequential, whose ties would need the general reader.
 */
function rows(r: Random, n: number, ticks: number): Row[] {
  return Array.from({ length: n }, (_, i) => {
    if (i < 24) return { text: `${i % 12},write,0,${i},1,5\n`, begin: 1, end: 5 };
    const begin = 10 + Math.floor((i * ticks) / n);
    const lasts = r.below(50) === 0 ? 40 : r.below(4);
    const isLost = r.below(40) === 0;
    const key = Math.floor(i / 500) * 10 + r.below(10);
    const call = r.below(2) === 0 ? `write,${key},${i}` : `read,${key},${r.below(i + 1)}`;
    const text = `${r.below(12)},${call},${begin},${isLost ? '' : begin + lasts}\n`;
    return { text, begin, end: isLost ? Infinity : begin + lasts };
  });
}

const written = (all: readonly Row[]): string => HEAD + all.map(({ text }) => text).join('');

/** Describes the operations on each key. */
function describeKeys(packed: ColumnarHistory | undefined): string[] {
  const keys = packed && splitColumnsByKey(packed, 0, {});
  if (keys === undefined) throw new Error('the columnar reader declined');
  return keys.map(({ key, columns: { n, f, operand, newValue, call, ret, values } }) =>
    JSON.stringify([
      key,
      Array.from({ length: n }, (_, i) => [
        f[i],
        values[operand[i] as number],
        newValue[i],
        call[i],
        ret[i],
      ]),
    ]),
  );
}

describe.each([300, 3000, 30_000])('3,000 operations in %i ticks', (ticks) => {
  test.each([
    ['begin', 20],
    ['begin', 500],
    ['end', 800],
  ] as const)('reads rows sorted by their %s, %i at a time', (order, room) => {
    for (let i = 0; i < cases(10); i++) {
      const all = rows(random(`pieces/${i}`), 3000, ticks);
      const known = all.filter(({ end }) => order === 'begin' || end < Infinity);
      const text = written(known.toSorted((x, y) => x[order] - y[order]));
      const whole = textToColumns(text);
      const chunks = textToColumns(text, { rows: room });
      expect(describeKeys(chunks)).toEqual(describeKeys(whole));
      expect(chunks?.notes.toSorted()).toEqual(whole?.notes.toSorted());
    }
  });
});

describe('from a file', () => {
  const dir = testDirectory();
  const all = rows(random('parts'), 150_000, 1_000_000);

  async function inParts(table: readonly Row[]): Promise<ColumnarHistory[]> {
    const path = join(dir, 'table.csv');
    await writeFile(path, written(table));
    const parts: ColumnarHistory[] = [];
    const take = async (part: ColumnarHistory): Promise<void> => void parts.push(part);
    const supports = (): boolean => true;
    const rest = await readColumnar(path, {
      rows: 5000,
      parts: { supports, take, capacity: 20_000 },
    });
    return rest === undefined ? [] : [...parts, rest];
  }

  test('splits a large table into parts without splitting a key', async () => {
    const parts = await inParts(all);
    expect(parts.length).toBeGreaterThan(3);
    expect(Math.max(...parts.map(({ n }) => n))).toBeLessThan(all.length / 2);
    expect(parts.flatMap((part) => describeKeys(part)).toSorted()).toEqual(
      describeKeys(textToColumns(written(all))).toSorted(),
    );
  });

  test.each([
    [300, 20],
    [3000, 500],
    [30_000, 100],
  ])('rereads selected operations with %i ticks and %i rows at a time', async (ticks, room) => {
    const path = join(dir, 'again.csv');
    for (let i = 0; i < cases(10); i++) {
      const text = written(rows(random(`again/${i}`), 3000, ticks));
      await writeFile(path, text);
      const { events } = parseHistory(text).history;
      const wanted = new Set<number>();
      for (const { type, index } of events)
        if (type === 'invoke' && index % 7 === 0) wanted.add(index);
      const open = new Set<number | string>();
      const expected = events.filter(({ type, process, index }) => {
        if (type !== 'invoke') return open.delete(process);
        if (wanted.has(index)) open.add(process);
        return wanted.has(index);
      });
      expect(await readEvents(path, wanted, { rows: room })).toEqual(expected);
    }
  });

  test.each([
    ['node', 'n1', true],
    ['error', 'connection refused', true],
    ['error', '', false],
  ])('with %s "%s", has to reread the whole table: %s', async (column, cell, together) => {
    const path = join(dir, 'more.csv');
    const lines = written(all.slice(0, 2000)).trimEnd().split('\n');
    const more = lines.map((line, i) => `${line},${i === 0 ? column : i < 1500 ? '' : cell}\n`);
    await writeFile(path, more.join(''));
    expect((await readColumnar(path, { rows: 500 }))?.reordered).toBe(together);
  });

  test.each([
    ['in random order', (x: Row, y: Row) => (x.text < y.text ? -1 : 1)],
    ['in reverse order', (x: Row, y: Row) => y.begin - x.begin],
  ])('reads all rows before checking any: %s', async (_, compare) => {
    const table = all.toSorted(compare);
    const parts = await inParts(table);
    expect(parts.flatMap((part) => describeKeys(part)).toSorted()).toEqual(
      describeKeys(textToColumns(written(table))).toSorted(),
    );
  });
});
