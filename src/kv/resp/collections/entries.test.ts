import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Bytes } from '../../../base/operation.ts';
import { readKind } from '../../codec/value-kind.ts';
import { Entries } from './entries.ts';

const entry = fc
  .tuple(fc.constantFrom(0, 1, 2, 254, 255, 256, 5000), fc.constantFrom(0, 1, 255))
  .map(([length, byte]) => new Uint8Array(length).fill(byte));

const splice = fc.record({
  place: fc.nat(),
  removed: fc.nat(3),
  added: fc.array(entry, { maxLength: 4 }),
  isStored: fc.boolean(),
});

const hex = (bytes: Bytes): string => Buffer.from(bytes).toString('hex');

test('behaves like an array and never mutates a value that it has returned', async () => {
  const property = fc.property(fc.array(splice, { maxLength: 40, size: 'max' }), (splices) => {
    let entries = new Entries('list', null);
    const reference: Bytes[] = [];
    const stored: [Bytes, string][] = [];
    for (const { place, removed, added, isStored } of splices) {
      const index = place % (reference.length + 1);
      entries.splice(index, reference.splice(index, removed, ...added).length, added);
      const all = reference.map(hex);
      expect(entries.slice().map(hex)).toEqual(all);
      expect(reference.map((_, i) => hex(entries.at(i)))).toEqual(all);
      for (const each of added) expect(entries.indexOf(each)).toBe(all.indexOf(hex(each)));
      if (!isStored || !entries.changed) continue;
      const value = entries.value();
      expect(value && [readKind(value), value.length]).toEqual(
        reference.length === 0 ? null : ['list', entries.size],
      );
      if (value !== null) stored.push([value, hex(value)]);
      entries = new Entries('list', value);
    }
    for (const [value, asItWas] of stored) expect(hex(value)).toBe(asItWas);
  });
  await fc.assert(property, { seed: 1 });
});

test('keeps the stored byte format of a collection stable', () => {
  const entries = new Entries('hash', null);
  entries.splice(0, 0, [Buffer.from('f'), Buffer.alloc(255, 1)]);
  expect(hex(entries.value() as Bytes)).toBe(
    `f83db109e25e871ccb70059a47eea30202000000016601ffff000000${'01'.repeat(255)}ff000000ff`,
  );
});
