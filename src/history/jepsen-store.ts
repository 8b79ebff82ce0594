/**
 * Finds histories in the store directories of Jepsen and Maelstrom: `store/TEST/TIME/history.edn`, with the links
 * `latest` and `current` in `store` and in `store/TEST`.
 */
import { readdir, stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { UserError } from '../base/user-error.ts';

/** The files that contain all events of a test, most detailed first. */
const HISTORIES = ['history.edn', 'history.edn.gz', 'history.txt', 'history.txt.gz', 'jepsen.log'];
/** Other files of a test, which the user may specify instead of its history. */
const BESIDE = new Set(['test.jepsen', 'results.edn', 'test.fressian', 'timeline.html']);
/** Matches `20260303T100000.000Z`, or the same with a time zone offset. */
const RUN_NAME = /^\d{8}T\d{6}(\.\d+)?([+-]\d{4}|Z)?$/;

/** Returns whether the file identifies the test in its directory. */
export function standsForTest(path: string): boolean {
  return BESIDE.has(basename(path));
}

/**
 * Returns the history in a test directory, or that of the latest test below it, or `undefined` if there is none. Throws
 * a `UserError` if only Jepsen's binary file exists.
 */
export async function jepsenHistory(folder: string): Promise<string | undefined> {
  const names = new Set(await readdir(folder).catch(() => []));
  for (const name of HISTORIES) if (names.has(name)) return join(folder, name);
  if (names.has('test.jepsen')) throw onlyBinary(join(folder, 'test.jepsen'));
  for (const link of ['latest', 'current'])
    if (names.has(link) && (await isFolder(join(folder, link))))
      return jepsenHistory(join(folder, link));
  const [newest] = newestFirst(await foldersNamed(RUN_NAME, folder));
  return newest === undefined ? undefined : jepsenHistory(newest);
}

/** Returns all test directories of a store, which are named by a timestamp and contain a file that Jepsen writes. */
export async function jepsenRuns(store: string): Promise<string[]> {
  const named = await foldersNamed(RUN_NAME, store);
  const held = await Promise.all(named.map((dir) => readdir(dir).catch(() => [])));
  return named.filter((_, i) =>
    held[i]?.some((name) => BESIDE.has(name) || HISTORIES.includes(name)),
  );
}

/** Returns the history in the same directory as a test file. Throws a `UserError` if there is none. */
export async function historyBeside(path: string): Promise<string> {
  const found = await jepsenHistory(dirname(path));
  if (found === undefined)
    throw new UserError(
      `${path} contains no events, and its directory contains no history.`,
      'Specify the history.edn that Jepsen writes.',
    );
  return found;
}

function onlyBinary(path: string): UserError {
  return new UserError(
    `${path} is in Jepsen's binary format, which only Jepsen can read, and its directory contains no history.edn.`,
    `Export one in Jepsen's REPL: (jepsen.util/write-history! "history.edn" prn (:history (jepsen.store/load-jepsen-file "${path}")))`,
  );
}

/**
 * Returns the directories whose names match, up to two levels deep. If `links` is true, symbolic links are included.
 */
export async function foldersNamed(form: RegExp, folder: string, links = true): Promise<string[]> {
  const found: string[] = [];
  for (const name of await foldersIn(folder, links)) {
    if (form.test(name)) found.push(resolve(folder, name));
    else
      for (const inner of await foldersIn(join(folder, name), links))
        if (form.test(inner)) found.push(resolve(folder, name, inner));
  }
  return found;
}

async function foldersIn(path: string, links: boolean): Promise<string[]> {
  const entries = await readdir(path, { withFileTypes: true }).catch(() => []);
  return entries
    .filter((entry) => (links ? !entry.isFile() : entry.isDirectory()))
    .map(({ name }) => name);
}

/** Sorts run directories by the timestamps in their names, newest first. */
export function newestFirst(dirs: readonly string[]): string[] {
  return dirs.toSorted((a, b) => (basename(a) < basename(b) ? 1 : -1));
}

async function isFolder(path: string): Promise<boolean> {
  return (await stat(path).catch(() => undefined))?.isDirectory() === true;
}
