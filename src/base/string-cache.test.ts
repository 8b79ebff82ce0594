import fc from 'fast-check';
import { expect, test } from 'vitest';
import { cachedLatin1 } from './string-cache.ts';

test('decodes any bytes like Node, regardless of the cache contents', () => {
  const run = fc.oneof(fc.uint8Array({ maxLength: 40 }), fc.uint8Array({ maxLength: 2 }));
  fc.assert(
    fc.property(fc.array(run), (runs) => {
      const bytes = Buffer.concat(runs);
      let at = 0;
      for (const { length } of runs) {
        expect(cachedLatin1(bytes, at, at + length)).toBe(
          bytes.toString('latin1', at, at + length),
        );
        at += length;
      }
    }),
  );
});
