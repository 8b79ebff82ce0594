import { expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { createTestDirectory } from './test-directory.ts';

const store = testDirectory();

test('tests that begin in the same millisecond get their own directories', async () => {
  const now = new Date();
  const directories = await Promise.all(
    [1, 2, 3].map(() => createTestDirectory(store, 'echo', now)),
  );
  expect(new Set(directories).size).toBe(3);
});
