/** Finds a stored test by its directory or its index. */
import { existsSync, readdirSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { UserError } from '../../base/user-error.ts';
import { isTestFolder, isWhole } from './stored-test.ts';

/**
 * Resolves a directory or a Jepsen-style index (-1 for the latest, 0 for the first). Throws a `UserError` if no test
 * matches.
 */
export function findTest(which: string, store: string): string {
  if (/^-?\d+$/.test(which) && !existsSync(which)) {
    const all = testFolders(store);
    const found = all.at(Number(which));
    if (found !== undefined) return found;
    throw new UserError(
      all.length === 0
        ? `No tests were found in ${store}.`
        : `Test index ${which} is out of range: ${store} has ${all.length} tests.`,
      'Use -1 for the latest test, or --store for another directory.',
    );
  }
  const folder = [which, join(store, which)].find((path) => isTestFolder(path));
  if (folder !== undefined) return realpathSync(folder);
  throw new UserError(
    `${which} is not a test directory.`,
    `Expected a directory such as ${join(store, 'latest')}.`,
  );
}

/** Returns the directories of all completed tests in a store, oldest first. */
export function testFolders(store: string): string[] {
  const folders = (path: string): string[] =>
    existsSync(path)
      ? readdirSync(path, { withFileTypes: true }).flatMap((entry) =>
          entry.isDirectory() ? [entry.name] : [],
        )
      : [];
  return folders(store)
    .flatMap((workload) => folders(join(store, workload)).map((time) => ({ workload, time })))
    .filter(({ workload, time }) => isWhole(join(store, workload, time)))
    .toSorted((a, b) => (a.time < b.time ? -1 : 1))
    .map(({ workload, time }) => join(store, workload, time));
}
