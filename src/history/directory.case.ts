/** Provides a temporary directory for one test, or for the tests of one file. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, onTestFinished, TestRunner } from 'vitest';

/** Creates a directory that is removed after the current test or, outside a test, after all tests of the file. */
export function testDirectory(): string {
  const path = mkdtempSync(join(tmpdir(), 'hermes-test-'));
  // Vitest never runs an `afterAll` hook that a test has registered.
  const after = TestRunner.getCurrentTest() === undefined ? afterAll : onTestFinished;
  after(() => rmSync(path, { recursive: true, force: true }));
  return path;
}
