import fc from 'fast-check';
import { expect, test } from 'vitest';
import { KeyTable, hashKey } from './key-table.ts';

interface Numbered {
  readonly key: string;
  readonly at: number;
}

function filled(keys: Iterable<string>): KeyTable<Numbered> {
  const table = new KeyTable<Numbered>();
  for (const key of keys) if (table.get(key) === undefined) table.add({ key, at: table.size });
  return table;
}

test('behaves like a Map, including insertion order', () => {
  const key = fc.oneof(fc.string({ unit: 'binary', maxLength: 3 }), fc.nat(500).map(String));
  fc.assert(
    fc.property(fc.array(key, { maxLength: 400 }), fc.array(key), (keys, others) => {
      const table = filled(keys);
      const known = new Map([...new Set(keys)].map((one, at) => [one, at]));
      expect([...table.keys()]).toEqual([...known.keys()]);
      expect([...table.values()].map(({ at }) => at)).toEqual([...known.values()]);
      const requested = [...keys, ...others];
      expect(requested.map((one) => table.get(one)?.at)).toEqual(
        requested.map((one) => known.get(one)),
      );
    }),
  );
});

test('grows to many keys and can be cleared', () => {
  const keys = Array.from({ length: 50_000 }, (_, i) => `key:${i}`);
  const table = filled(keys);
  expect(keys.every((key, at) => table.get(key)?.at === at)).toBe(true);
  expect(table.get('key:50000')).toBeUndefined();
  table.clear();
  expect([table.size, table.get('key:1')]).toEqual([0, undefined]);
});

test('finds keys that were crafted to collide', () => {
  const keys: string[] = [];
  for (let i = 0; keys.length < 200; i++) if (hashKey(`${i}`) % 1024 === 7) keys.push(`${i}`);
  const table = filled(keys);
  expect(keys.every((key, at) => table.get(key)?.at === at)).toBe(true);
  expect(table.get('none')).toBeUndefined();
});
