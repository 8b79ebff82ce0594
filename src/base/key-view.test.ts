import { expect, test } from 'vitest';
import { isSameKey, KeyView } from './key-view.ts';
import { toDataView } from './memory.ts';

/** The bytes around the key differ, so that a comparison that reads past it fails. */
const toView = (key: string, padding: string): KeyView =>
  new KeyView(toDataView(Buffer.from(padding + key + padding, 'latin1')), 4, key.length);

test('keys are equal only if every byte is, in either form', () => {
  const keys = [''];
  for (let length = 1; length <= 9; length++)
    for (let at = -1; at < length; at++)
      keys.push(Array.from({ length }, (_, i) => (i === at ? '\xff' : 'k')).join(''));
  for (const a of keys) {
    expect(String(toView(a, '<<<<'))).toBe(a);
    for (const first of [a, toView(a, '<<<<')]) {
      expect(keys.filter((b) => isSameKey(first, b))).toEqual([a]);
      expect(keys.filter((b) => isSameKey(first, toView(b, '>>>>')))).toEqual([a]);
    }
  }
});
