import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { concatBytes, copyBytes, copyRange, sameBytes, toDataView } from './memory.ts';

test('keeps a copy intact despite later allocations and changes to its source', async () => {
  const run = fc.uint8Array({ maxLength: 300 });
  await fc.assert(
    fc.property(fc.array(run, { maxLength: 200 }), (runs) => {
      const kept = runs.map((bytes) => {
        const source = Buffer.concat([Buffer.from('<'), bytes, Buffer.from('>')]);
        const copy = copyBytes(source, 1, source.length - 1);
        source.fill(0);
        return copy;
      });
      expect(kept.map((copy) => [...copy])).toEqual(runs.map((bytes) => [...bytes]));
    }),
  );
});

test('copies a range of any length and leaves the bytes around it unchanged', () => {
  const source = Uint8Array.from({ length: 320 }, (_, i) => 1 + (i % 251)).subarray(3);
  for (let length = 0; length <= 300; length++) {
    const target = new Uint8Array(length + 7).subarray(1);
    copyRange(toDataView(target), 2, toDataView(source), 5, length);
    expect(target.join()).toBe([0, 0, ...source.subarray(5, 5 + length), 0, 0, 0, 0].join());
  }
});

test('compares bytes by content and treats null as equal only to null', () => {
  expect(sameBytes(null, null)).toBe(true);
  expect(sameBytes(null, new Uint8Array())).toBe(false);
  expect(sameBytes(Buffer.from('a'), null)).toBe(false);
  expect(sameBytes(Buffer.from('ab'), Buffer.from('ac'))).toBe(false);
  expect(sameBytes(Buffer.from('a'), Buffer.from('ab'))).toBe(false);
  expect(sameBytes(Buffer.from('ab'), new Uint8Array([97, 98]))).toBe(true);
});

test('concatenates arrays in the same way as Node', async () => {
  await fc.assert(
    fc.property(fc.array(fc.uint8Array({ maxLength: 3000 }), { maxLength: 5 }), (runs) => {
      expect(Buffer.from(concatBytes(runs)).equals(Buffer.concat(runs))).toBe(true);
    }),
  );
});
