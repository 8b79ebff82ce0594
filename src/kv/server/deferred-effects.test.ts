import { utf8Text } from '../../base/encodings.ts';
import { expect, test } from 'vitest';
import { DeferredEffects } from './deferred-effects.ts';

test('keeps the order of frames on one link without blocking other links or replies', () => {
  const held = new DeferredEffects();
  const out: string[] = [];
  const release = (durable: number): string[] => {
    held.release(
      durable,
      (to, frame) => out.push(`${to}:${utf8Text(frame)}`),
      (id) => out.push(`reply ${id}`),
    );
    return out.splice(0);
  };
  held.deferFrame(1, 7, Buffer.from('a'));
  held.deferFrame(1, 5, Buffer.from('b'));
  held.deferFrame(2, 5, Buffer.from('c'));
  held.deferReply(10, 6, { type: 'done' });
  held.deferReply(11, 5, { type: 'done' });
  expect(held.size).toBe(5);
  expect(release(4)).toEqual([]);
  expect(release(5)).toEqual(['2:c', 'reply 11']);
  expect(release(7)).toEqual(['1:a', '1:b', 'reply 10']);
  expect(held.size).toBe(0);
});
