import { expect, test } from 'vitest';
import { Seq, edn, fromJson, keyword, prettyEdn } from './write-edn.ts';

test('prints maps, sets, sequences and keywords as Clojure does', () => {
  const x = {
    'valid?': true,
    lost: new Seq([1, 2]),
    not: new Set([keyword('a')]),
    at: new Map([[0.5, null]]),
  };
  expect(edn(x)).toBe('{:valid? true, :lost (1 2), :not #{:a}, :at {0.5 nil}}');
  expect(edn({ gone: undefined })).toBe('{}');
  expect(edn(fromJson({ a: [1, 'b'] }))).toBe('{"a" [1 "b"]}');
});

test('breaks long collections into aligned lines', () => {
  expect(prettyEdn({ first: 'x'.repeat(50), second: { third: 'y'.repeat(30) } })).toBe(
    `{:first "${'x'.repeat(50)}",\n :second {:third "${'y'.repeat(30)}"}}`,
  );
});

test('prints an unknown verdict as a keyword and other strings as strings', () => {
  expect(edn({ 'valid?': 'unknown', error: 'unknown' })).toBe(
    '{:valid? :unknown, :error "unknown"}',
  );
});
