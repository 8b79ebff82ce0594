/** Exports a run as a .tar.gz of its directory, and imports such archives into a store. */
import { mkdtempDisposable, readdir, rename, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { create, extract } from 'tar';
import { errorReason } from '../../base/file-error.ts';
import { UserError } from '../../base/user-error.ts';
import { makeStoreDirectory, restrictDirectory } from '../../history/private-directory.ts';

/** Streams the archive of a run. `id` is the run's path in its store, and prefixes every path in the archive. */
export function packRun(store: string, id: string): Readable {
  return Readable.from(create({ gzip: true, cwd: store, portable: true }, [id]));
}

/** Matches the paths inside a run directory, below its workload's directory. Nothing else is extracted. */
const IN_RUN = /^(?:\.\/)?[^/.][^/]*\/\d{8}T\d{6}[^/]*(?:\/|$)/;

/**
 * Extracts an archive's runs into the store and returns their directories. Links and files outside runs are skipped.
 * Throws a `UserError` if the archive has no run or a run already exists.
 */
export async function unpackRuns(file: string, store: string): Promise<string[]> {
  makeStoreDirectory(store);
  await using staging = await mkdtempDisposable(join(store, '.added-'));
  const runs = await unpack(file, staging.path);
  const [first] = runs;
  if (first === undefined)
    throw new UserError(
      `${file} does not contain a run.`,
      'Export one from the page of hermes serve.',
    );
  for (const run of runs) await assertAbsent(join(store, run));
  for (const run of runs) {
    makeStoreDirectory(dirname(join(store, run)));
    await rename(join(staging.path, run), join(store, run));
    restrictDirectory(join(store, run));
  }
  return runs.map((run) => join(store, run));
}

async function unpack(file: string, dir: string): Promise<string[]> {
  try {
    await extract({
      file,
      cwd: dir,
      strict: true,
      filter: (path, entry) =>
        IN_RUN.test(path) && 'type' in entry && ['File', 'Directory'].includes(entry.type),
    });
  } catch (error) {
    throw new UserError(
      `Cannot extract ${file}: ${errorReason(error)}.`,
      'Expected a .tar.gz of a run.',
    );
  }
  const workloads = await readdir(dir);
  const runs = await Promise.all(
    workloads.map(async (name) => (await readdir(join(dir, name))).map((run) => `${name}/${run}`)),
  );
  return runs.flat();
}

async function assertAbsent(dir: string): Promise<void> {
  if ((await stat(dir).catch(() => undefined)) !== undefined)
    throw new UserError(`${dir} already exists.`, 'Remove it first, or choose another --store.');
}
