/** Finds a stored test by its directory or its index. */
import { existsSync, readdirSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { UserError } from '../../base/user-error.ts';
import { isTestDirectory, isComplete } from './stored-test.ts';

/**
 * Resolves a directory or a Jepsen-style index (-1 for the latest, 0 for the first). Throws a `UserError` if no test
 * matches.
 */
export function findTest(selector: string, store: string): string {
  if (/^-?\d+$/.test(selector) && !existsSync(selector)) {
    const all = listTestDirectories(store);
    const found = all.at(Number(selector));
    if (found !== undefined) return found;
    throw new UserError(
      all.length === 0
        ? `No tests were found in ${store}.`
        : `Test index ${selector} is out of range: ${store} has ${all.length} tests.`,
      'Use -1 for the latest test, or --store for another directory.',
    );
  }
  const dir = [selector, join(store, selector)].find((path) => isTestDirectory(path));
  if (dir !== undefined) return realpathSync(dir);
  throw new UserError(
    `${selector} is not a test directory.`,
    `Expected a directory such as ${join(store, 'latest')}.`,
  );
}

/** Returns the directories of all completed tests in a store, oldest first. */
export function listTestDirectories(store: string): string[] {
  const subdirectories = (path: string): string[] =>
    existsSync(path)
      ? readdirSync(path, { withFileTypes: true }).flatMap((entry) =>
          entry.isDirectory() ? [entry.name] : [],
        )
      : [];
  return subdirectories(store)
    .flatMap((workload) =>
      subdirectories(join(store, workload)).map((time) => ({ workload, time })),
    )
    .filter(({ workload, time }) => isComplete(join(store, workload, time)))
    .toSorted((a, b) => (a.time < b.time ? -1 : 1))
    .map(({ workload, time }) => join(store, workload, time));
}
