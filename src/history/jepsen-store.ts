/**
 * Finds histories in the store directories of Jepsen and Maelstrom: `store/TEST/TIME/history.edn`, with the links
 * `latest` and `current` in `store` and in `store/TEST`.
 */
import { readdir, stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { UserError } from '../base/user-error.ts';

/** The files in a Jepsen test directory that contain the whole history, most detailed first. */
export const HISTORY_FILES = [
  'history.edn',
  'history.edn.gz',
  'history.txt',
  'history.txt.gz',
  'jepsen.log',
];
/** The other files in a Jepsen test directory. If the user specifies one of them, the history next to it is used. */
const TEST_FILES = new Set(['test.jepsen', 'results.edn', 'test.fressian', 'timeline.html']);
/**
 * Matches the name of a Jepsen test directory, which is a timestamp such as `20260303T100000.000Z` with an optional
 * time zone offset.
 */
const TEST_DIRECTORY_NAME = /^\d{8}T\d{6}(\.\d+)?([+-]\d{4}|Z)?$/;

/** Returns whether the path is a Jepsen output file other than a history, such as `results.edn`. */
export function isTestFile(path: string): boolean {
  return TEST_FILES.has(basename(path));
}

/**
 * Returns the path of the history in a Jepsen test directory, or of the latest test below the directory, or `undefined`
 * if there is none. Throws a `UserError` if the test has only Jepsen's binary `test.jepsen` file.
 */
export async function jepsenHistory(directory: string): Promise<string | undefined> {
  const names = new Set(await readdir(directory).catch(() => []));
  for (const name of HISTORY_FILES) if (names.has(name)) return join(directory, name);
  if (names.has('test.jepsen')) throw binaryOnlyError(join(directory, 'test.jepsen'));
  for (const link of ['latest', 'current'])
    if (names.has(link) && (await isDirectory(join(directory, link))))
      return jepsenHistory(join(directory, link));
  const [newest] = newestFirst(await findDirectories(TEST_DIRECTORY_NAME, directory));
  return newest === undefined ? undefined : jepsenHistory(newest);
}

/** Returns all test directories of a store, which are named by a timestamp and contain a file that Jepsen writes. */
export async function jepsenRuns(store: string): Promise<string[]> {
  const timestamped = await findDirectories(TEST_DIRECTORY_NAME, store);
  const contents = await Promise.all(timestamped.map((dir) => readdir(dir).catch(() => [])));
  return timestamped.filter((_, i) =>
    contents[i]?.some((name) => TEST_FILES.has(name) || HISTORY_FILES.includes(name)),
  );
}

/**
 * Returns the path of the history next to a Jepsen output file such as `results.edn`. Throws a `UserError` if there is
 * none.
 */
export async function siblingHistory(path: string): Promise<string> {
  const found = await jepsenHistory(dirname(path));
  if (found === undefined)
    throw new UserError(
      `${path} contains no events, and its directory contains no history.`,
      'Specify the history.edn that Jepsen writes.',
    );
  return found;
}

function binaryOnlyError(path: string): UserError {
  return new UserError(
    `${path} is in Jepsen's binary format, which only Jepsen can read, and its directory contains no history.edn.`,
    `Export one in Jepsen's REPL: (jepsen.util/write-history! "history.edn" prn (:history (jepsen.store/load-jepsen-file "${path}")))`,
  );
}

/**
 * Returns the subdirectories, up to two levels deep, whose names match the pattern. Symbolic links are included if
 * `links` is true.
 */
export async function findDirectories(
  pattern: RegExp,
  directory: string,
  links = true,
): Promise<string[]> {
  const found: string[] = [];
  for (const name of await subdirectories(directory, links)) {
    if (pattern.test(name)) found.push(resolve(directory, name));
    else
      for (const inner of await subdirectories(join(directory, name), links))
        if (pattern.test(inner)) found.push(resolve(directory, name, inner));
  }
  return found;
}

async function subdirectories(path: string, links: boolean): Promise<string[]> {
  const entries = await readdir(path, { withFileTypes: true }).catch(() => []);
  return entries
    .filter((entry) => (links ? !entry.isFile() : entry.isDirectory()))
    .map(({ name }) => name);
}

/** Sorts run directories by the timestamps in their names, newest first. */
export function newestFirst(dirs: readonly string[]): string[] {
  return dirs.toSorted((a, b) => (basename(a) < basename(b) ? 1 : -1));
}

async function isDirectory(path: string): Promise<boolean> {
  return (await stat(path).catch(() => undefined))?.isDirectory() === true;
}
