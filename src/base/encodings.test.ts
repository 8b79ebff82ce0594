import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { exactText, latin1Bytes, latin1Text, utf8Bytes, utf8Text } from './encodings.ts';

const bytes = fc.oneof(
  fc.uint8Array({ maxLength: 80 }),
  fc.uint8Array({ maxLength: 80, max: 127 }),
  fc.string({ unit: 'binary', maxLength: 40 }).map((text) => Buffer.from(text)),
);

test('decodes bytes in the same way as Node', async () => {
  await fc.assert(
    fc.property(bytes, (run) => {
      const node = Buffer.from(run);
      expect(utf8Text(run)).toBe(node.toString('utf8'));
      expect(latin1Text(run)).toBe(node.toString('latin1'));
      expect(exactText(run)).toBe(
        Buffer.from(node.toString('utf8')).equals(node) ? node.toString('utf8') : undefined,
      );
    }),
  );
});

test('encodes text in the same way as Node', async () => {
  const text = fc.oneof(
    fc.string({ maxLength: 80 }),
    fc.string({ unit: 'binary', maxLength: 80 }),
    fc.array(fc.nat(0xffff)).map((units) => String.fromCharCode(...units)),
  );
  await fc.assert(
    fc.property(text, (input) => {
      expect([...utf8Bytes(input)]).toEqual([...Buffer.from(input, 'utf8')]);
    }),
  );
  await fc.assert(
    fc.property(bytes, (run) => {
      const node = Buffer.from(run);
      expect([...latin1Bytes(node.toString('latin1'))]).toEqual([...run]);
    }),
  );
});

test('preserves a byte order mark', () => {
  expect(utf8Text(Buffer.from('\ufeffa'))).toBe('\ufeffa');
});
