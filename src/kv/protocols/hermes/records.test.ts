import { expect, test } from 'vitest';
import { cases } from '../../../base/cases.case.ts';
import { KeyView } from '../../../base/key-view.ts';
import { toDataView } from '../../../base/memory.ts';
import { random } from '../../../base/random.ts';
import type { KeyRecord } from './key-record.ts';
import { KeyRecords } from './records.ts';
import { copyTs } from './timestamp.ts';

const SELF = { id: 0, inc: 1 };

const toView = (key: string) => new KeyView(toDataView(Buffer.from(` ${key}`)), 1, key.length);
const describeRecord = (rec: KeyRecord | undefined) =>
  rec &&
  JSON.stringify([rec.key, copyTs(rec.ts), rec.state, rec.rmw, rec.lastWriter, rec.value?.join()]);

test('records keep their contents, and only those in use or with a huge timestamp stay loaded', () => {
  for (let seed = 0; seed < cases(20); seed++) {
    const source = random(seed);
    const records = new KeyRecords();
    const expected = new Map<string, string | undefined>();
    const inUse = new Set<string>();
    const keyCount = source.pick([2, 30, 300]);
    for (let step = 1; step <= 1000; step++) {
      const index = source.below(keyCount);
      const key = `k${index}`.padEnd([0, 39, 40][index % 3]!, '.');
      const form = source.pick([key, toView(key)]);
      records.expect(form);
      records.prefetch();
      const found = records[source.pick(['peek', 'borrow', 'get', 'getInUse'] as const)](form);
      if (describeRecord(found) !== expected.get(key)) expect.fail(`seed ${seed}, step ${step}`);
      const rec = records.get(form) ?? records.add(form, 'V', SELF);
      expect(String(records.borrowKey(rec))).toBe(key);
      if (source.chance(1, 2)) {
        const c = source.pick([2 ** 15 - 1, 2 ** 15, ...Array(20).fill(source.below(1280))]);
        rec.ts = { v: source.chance(1, 20) ? 2 ** 31 + step : step, c, g: 3 };
        rec.rmw = source.chance(1, 2);
        rec.value = source.chance(1, 5) ? null : new Uint8Array(source.pick([0, 3, 60])).fill(step);
      }
      if (source.chance(1, 2))
        rec.lastWriter = { id: source.below(3), inc: 2 ** 40 + source.below(3) };
      rec.state = source.pick(['V', 'V', 'I']);
      expected.set(key, describeRecord(rec));
      if (rec.state === 'V' && rec.ts.v < 2 ** 31 && rec.ts.c < 2 ** 15) inUse.delete(key);
      else inUse.add(key);
      records.mayBeIdle(rec);
      records.storeIdle();
    }
    expect(new Set(records.loaded().map(({ key }) => String(key)))).toEqual(inUse);
    expect(records.values().map(describeRecord)).toEqual([...expected.values()]);
  }
});

test('a sweep drops exactly the idle records without a value, and their rows are reused', () => {
  for (let seed = 0; seed < cases(10); seed++) {
    const source = random(seed);
    const records = new KeyRecords();
    const expected = new Map<string, 'present' | 'deleted' | 'in use'>();
    const listDeleted = () => [...expected.keys()].filter((key) => expected.get(key) === 'deleted');
    for (let step = 1; step <= 2000; step++) {
      const key = `k${source.below(60)}`.padEnd(source.pick([0, 100]), '.');
      const form = source.pick([key, toView(key)]);
      const found = records[source.pick(['peek', 'borrow', 'get', 'getInUse'] as const)](form);
      if ((found !== undefined) !== expected.has(key)) expect.fail(`seed ${seed}, step ${step}`);
      const rec = records.get(form) ?? records.add(form, 'V', SELF);
      if (source.chance(2, 3)) {
        rec.ts = { v: step, c: 0, g: 1 };
        rec.value = source.pick([null, new Uint8Array(60)]);
      }
      rec.state = source.pick(['V', 'V', 'V', 'I']);
      expected.set(key, rec.state === 'I' ? 'in use' : rec.hasValue ? 'present' : 'deleted');
      records.mayBeIdle(rec);
      records.storeIdle();
      if (source.chance(1, 100)) records.reclaim(step * 10_000);
      if (!source.chance(1, 40)) continue;
      const deleted = listDeleted();
      const sizes = deleted.map(({ length }) => (length === 100 ? 156 : 56));
      expect(records.deletedBytes).toBe(sizes.reduce((sum, size) => sum + size, 0));
      expect(records.dropDeleted()).toBe(deleted.length);
      for (const dropped of deleted) expected.delete(dropped);
      expect([records.size, new Set(records.keys())]).toEqual([
        expected.size,
        new Set(expected.keys()),
      ]);
    }
    records.reclaim(Infinity);
    expect(records.freeBytes).toBeGreaterThanOrEqual((records.rowCount - expected.size) * 56);
  }
});
