import { expect, test } from 'vitest';
import { KeyedMutex } from './keyed-mutex.ts';

test('serializes tasks with the same key, even after a failure, without blocking other keys', async () => {
  const turns = new KeyedMutex();
  const output: string[] = [];
  let release = (): void => {};
  const held = new Promise<void>((resolve) => (release = resolve));
  const first = turns.run('a', async () => {
    await held;
    output.push('a1');
    throw new Error('no');
  });
  const second = turns.run('a', async () => void output.push('a2'));
  await turns.run('b', async () => void output.push('b1'));
  expect(output).toEqual(['b1']);
  release();
  await expect(first).rejects.toThrow('no');
  await second;
  expect(output).toEqual(['b1', 'a1', 'a2']);
});
