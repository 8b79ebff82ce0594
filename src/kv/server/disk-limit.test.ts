import { expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { DiskLimit } from './disk-limit.ts';

const dir = testDirectory();

test('writes are rejected only while the next checkpoint would not fit', async () => {
  let checkpointBytes = 2 ** 60;
  const limit = new DiskLimit(dir, () => checkpointBytes);
  await limit.start();
  try {
    expect(limit).toMatchObject({ isExceeded: true, isExhausted: false });
    checkpointBytes = 0;
    await expect.poll(() => limit.isExceeded).toBe(false);
  } finally {
    limit.stop();
  }
});
