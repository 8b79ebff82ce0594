import { appendFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { watchWrites } from './watch-writes.ts';

function createDirectory() {
  const directory = mkdtempSync(join(tmpdir(), 'hermes-writes-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

test('a write to a file in a subdirectory is reported', async () => {
  const dataDir = createDirectory();
  const log = join(dataDir, 'member', 'wal', '0.wal');
  mkdirSync(join(log, '..'), { recursive: true });
  appendFileSync(log, 'a');
  const onWrite = vi.fn();
  const cancel = watchWrites(dataDir, onWrite);
  appendFileSync(log, 'b');
  await vi.waitFor(() => expect(onWrite).toHaveBeenCalledOnce(), 10_000);
  cancel();
});

test('a missing directory has no writes', () => {
  const onWrite = vi.fn();
  watchWrites(join(createDirectory(), 'missing'), onWrite)();
  expect(onWrite).not.toHaveBeenCalled();
});
