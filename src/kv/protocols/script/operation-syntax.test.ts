import { expect, test } from 'vitest';
import { parseCommand } from './operation-syntax.ts';

test('accepts Latin-1 keys and rejects all others', () => {
  expect(parseCommand('get', ['clé'])).toEqual({ f: 'get', key: 'clé' });
  expect(() => parseCommand('set', ['ключ', '1'])).toThrow(
    'Invalid key "ключ": expected only Latin-1 characters.',
  );
});
