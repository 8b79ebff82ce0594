import { expect, test } from 'vitest';
import { type Bson, decodeBson, encodeBson, Opaque, uuid } from './bson.ts';

test.each([
  [{ hello: 'world' }, '\x16\0\0\0\x02hello\0\x06\0\0\0world\0\0'],
  [
    { BSON: ['awesome', 5.05, 1986] },
    '1\0\0\0\x04BSON\0&\0\0\0\x020\0\x08\0\0\0awesome\0\x011\x00333333\x14@\x102\0\xc2\x07\0\0\0\0',
  ],
])('encodes the example from bsonspec.org: %j', (document, bytes) => {
  expect(encodeBson(document).toString('latin1')).toBe(bytes);
  expect(decodeBson(Buffer.from(bytes, 'latin1'))).toEqual(document);
});

test('round-trips every supported value', () => {
  const values: readonly Bson[] = [
    ...[null, true, false, 0, -1, 2 ** 31 - 1, -(2 ** 31), 2 ** 31, 2 ** 53 - 1, 0.5, '', 'é'],
    ...[[], [1, [2], {}], { a: { b: null } }],
    ...[uuid(), new Opaque(0x11, Buffer.from('12345678')), new Opaque(0x07, Buffer.alloc(12, 1))],
  ];
  const document = Object.fromEntries(values.map((value, i) => [`field ${i}`, value]));
  expect(decodeBson(encodeBson(document))).toEqual(document);
});

test('omits undefined fields and encodes a bigint as a 64-bit integer', () => {
  expect(encodeBson({ a: undefined, b: 1n })).toEqual(
    Buffer.from([16, 0, 0, 0, 0x12, 0x62, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0]),
  );
  expect(decodeBson(encodeBson({ a: undefined, b: -2n }))).toEqual({ b: -2 });
});

test('rejects an unknown type', () => {
  const bytes = encodeBson({ a: null });
  bytes[4] = 0x0d; // This is the type byte of JavaScript code.
  expect(() => decodeBson(bytes)).toThrow('type 13');
});
