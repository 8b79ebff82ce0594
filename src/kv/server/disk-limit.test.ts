import { expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { DiskLimit } from './disk-limit.ts';

const dir = testDirectory();

test('writes are rejected only while the next checkpoint would not fit', async () => {
  let neededBytes = 2 ** 60;
  const limit = new DiskLimit(dir, () => neededBytes);
  await limit.start();
  try {
    expect(limit).toMatchObject({ isExceeded: true, isCritical: true, isExhausted: false });
    neededBytes = 0;
    await expect.poll(() => limit.isExceeded).toBe(false);
    expect(limit.isCritical).toBe(false);
  } finally {
    limit.stop();
  }
});
