import { appendFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { awaitWrite } from './await-write.ts';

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
  const written = awaitWrite(dataDir, 10_000);
  appendFileSync(log, 'b');
  expect(await written).toBe(true);
});

test('an idle or missing directory has no writes', async () => {
  const dataDir = createDirectory();
  expect(await awaitWrite(dataDir, 10)).toBe(false);
  expect(await awaitWrite(join(dataDir, 'missing'), 10)).toBe(false);
});
