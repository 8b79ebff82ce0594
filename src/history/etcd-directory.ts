/** Recognizes the report of an etcd robustness test, which is a directory with one `client-N/operations.json` per client. */
import { existsSync } from 'node:fs';
import { open, readdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { fileError } from '../base/file-error.ts';
import { isEtcdOperations } from './formats/etcd-operations.ts';

const CLIENT_DIRECTORY = /^client-\d+$/;
/** etcd saves each report in the directory of its test, and names it after the time in nanoseconds. */
const REPORT_DIRECTORY = /^\d{19}$/;

/**
 * Returns the `operations.json` files of an etcd robustness report, or an empty list if the path is not such a
 * directory.
 */
export async function etcdOperationFiles(directory: string): Promise<string[]> {
  const names = await readdir(directory).catch(() => []);
  return names
    .filter((name) => CLIENT_DIRECTORY.test(name))
    .toSorted()
    .map((name) => join(directory, name, 'operations.json'))
    .filter((path) => existsSync(path));
}

/**
 * Returns the report that a path refers to, if any. The path may be a report, one of its clients, or the directory of a
 * test, which stands for its latest report.
 */
export async function findEtcdReport(path: string): Promise<string | undefined> {
  const client = basename(path) === 'operations.json' ? dirname(path) : path;
  if (CLIENT_DIRECTORY.test(basename(client)))
    return (await hasEtcdOperations(dirname(client))) ? dirname(client) : undefined;
  const reports = (await readdir(path).catch(() => [])).filter((name) =>
    REPORT_DIRECTORY.test(name),
  );
  for (const name of ['', ...reports.sort().reverse()])
    if (await hasEtcdOperations(join(path, name))) return join(path, name);
  return undefined;
}

/** Other programs may use the same file names, and each of their files is then a history of its own. */
async function hasEtcdOperations(directory: string): Promise<boolean> {
  for (const path of await etcdOperationFiles(directory))
    try {
      const file = await open(path);
      const { buffer, bytesRead } = await file.read().finally(() => file.close());
      if (bytesRead > 0) return isEtcdOperations(buffer.toString('utf8', 0, bytesRead));
    } catch (error) {
      throw fileError(path, 'read', error);
    }
  return false;
}
