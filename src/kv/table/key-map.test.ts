import { expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { KeyMap, type RowLayout } from './key-map.ts';
import { MAX_CACHED_KEYS } from './key-table.ts';

const LAYOUT: RowLayout<number> = {
  fieldBytes: 4,
  read: (table, row) => table.int(row, 0),
  write: (table, row, x) => table.setInt(row, 0, x),
};

test.each([0, MAX_CACHED_KEYS - 5])('behaves like a Map that has %i other keys', (others) => {
  const source = random(others);
  const model = new Map(Array.from({ length: others }, (_, i) => [`other${i}`, i]));
  const map = new KeyMap(LAYOUT, model);
  for (let step = 0; step < 2000; step++) {
    const key = `k${source.below(10)}`;
    const action = source.below(4);
    for (const each of [map, model])
      if (action === 0) each.set(key, step);
      else if (action === 1) each.delete(key);
    if (map.get(key) !== model.get(key)) expect.fail(`${key} differs in step ${step}`);
    if (step % 200 === 0) expect([...map.keys()].sort()).toEqual([...model.keys()].sort());
  }
  map.clear();
  for (const key of model.keys()) if (map.get(key) !== undefined) expect.fail(`${key} remains`);
});
