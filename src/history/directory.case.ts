/** Provides a temporary directory for the tests of one file. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll } from 'vitest';

/** Creates a directory that is removed after the tests. */
export function testDirectory(): string {
  const path = mkdtempSync(join(tmpdir(), 'hermes-test-'));
  afterAll(() => rmSync(path, { recursive: true, force: true }));
  return path;
}
