import { expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import { KeyView } from '../../base/key-view.ts';
import { sameBytes, toDataView } from '../../base/memory.ts';
import { random } from '../../base/random.ts';
import { halfSipHash } from './half-siphash.ts';
import { KeyTable, NO_ROW, seedKeyTables } from './key-table.ts';

/** The lengths around every boundary between inline bytes, blocks and large arrays. */
const LENGTHS = [0, 1, 3, 4, 5, 16, 27, 28, 29, 32, 33, 64, 65, 100, 1000, 4095, 4096, 4097, 9000];

const toView = (key: string) =>
  new KeyView(toDataView(Buffer.from(`..${key}..`, 'latin1')), 2, key.length);

type Expected = { value: Uint8Array | null; step: number } | undefined;

const contents = (table: KeyTable) =>
  [...table.rows()].map((row) => [String(table.key(row)), row, table.value(row)?.join()]);

function randomTable(seed: number) {
  const source = random(seed);
  const table = new KeyTable(24);
  const model = new Map();
  const keys = Array.from({ length: source.pick([3, 40, 1500]) }, (_, i) =>
    i === 0 ? '' : `${i}\xff\0`.padEnd(source.chance(1, 4) ? source.pick(LENGTHS) : 0, '\x80'),
  );
  for (let step = 0; step < 3 * keys.length + 100; step++) {
    const key = source.pick(keys);
    const view = toView(key);
    if (source.chance(1, 2)) {
      table.expect(view);
      table.prefetch();
    }
    let row = table.find(source.pick([key, view]));
    checkRow(table, row, model.get(key));
    if (row !== NO_ROW && source.chance(1, 3)) {
      table.delete(row);
      model.delete(key);
      continue;
    }
    if (row === NO_ROW) {
      row = table.add(source.pick([key, view]));
      checkRow(table, row, { value: null, step: 0 });
    }
    const value = source.chance(1, 8) ? null : new Uint8Array(source.pick(LENGTHS)).fill(step);
    table.setValue(row, value);
    table.setFloat(row, 0, step * 2 ** 40);
    table.setInt(row, 20, -step | 0);
    model.set(key, { value, step });
  }
  return { table, model };
}

function checkRow(table: KeyTable, row: number, expected: Expected) {
  if ((row === NO_ROW) !== (expected === undefined)) expect.fail(`row ${row} is wrong`);
  if (expected === undefined) return;
  const value = table.value(row);
  const isSame = sameBytes(value, expected.value);
  const hasFields =
    table.float(row, 0) === expected.step * 2 ** 40 && table.int(row, 20) === -expected.step;
  if (!isSame || !hasFields || table.hasValue(row) !== (value !== null))
    expect.fail(`row ${row} differs from step ${expected.step}`);
}

test('behaves like a Map for keys and values of every size', () => {
  for (let seed = 0; seed < cases(30); seed++) {
    const { table, model } = randomTable(seed);
    expect(table.size).toBe(model.size);
    expect(new Set([...table.rows()].map((row) => String(table.key(row))))).toEqual(
      new Set(model.keys()),
    );
    for (const [key, expected] of model) checkRow(table, table.find(key), expected);
  }
});

test('rows do not depend on the hash secret', () => {
  const before = contents(randomTable(2).table);
  seedKeyTables(123, -456);
  const after = contents(randomTable(2).table);
  seedKeyTables(0, 0);
  expect(before.length).toBeGreaterThan(1);
  expect(after).toEqual(before);
});

test('grows beyond one page and keeps the order of insertion', () => {
  const table = new KeyTable(24);
  const keys = Array.from({ length: 50_000 }, (_, i) => `key:${i}`);
  for (const key of keys) table.setValue(table.add(key), Buffer.from(key.repeat(8)));
  expect(keys.every((key, row) => table.find(key) === row)).toBe(true);
  expect(keys.every((key, row) => Buffer.from(key.repeat(8)).equals(table.value(row)!))).toBe(true);
  expect(table.find('key:50000')).toBe(NO_ROW);
});

test('reuses the space of replaced values and deleted keys', () => {
  const table = new KeyTable(24);
  const churn = (round: number) => {
    for (const length of LENGTHS) {
      const row = table.add(`${round}`.padEnd(50));
      table.setValue(row, new Uint8Array(length));
      table.setValue(row, new Uint8Array(2000));
      table.delete(row);
    }
  };
  churn(0);
  const { pageBytes } = table;
  for (let round = 1; round < 200; round++) churn(round);
  expect(table.pageBytes).toBe(pageBytes);
});

test('a value that was read is not changed by later writes', () => {
  const table = new KeyTable(24);
  const row = table.add('k');
  for (const length of LENGTHS) {
    table.setValue(row, new Uint8Array(length).fill(1));
    const value = table.value(row);
    table.setValue(row, new Uint8Array(length).fill(2));
    expect(value?.every((byte) => byte === 1)).toBe(true);
  }
});

test('the hash depends on the secret and on every byte of the key', () => {
  const keys = [''];
  for (let length = 1; length <= 12; length++)
    for (let at = -1; at < length; at++)
      keys.push(Array.from({ length }, (_, i) => (i === at ? '\xff' : '\0')).join(''));
  const hashes = keys.flatMap((key) =>
    [0, 1, 2].map((k) => halfSipHash(toView(key), k & 1, k & 2)),
  );
  expect(new Set(hashes).size).toBe(hashes.length);
});
