/** Packs a run into one file, a .tar.gz of its folder, and unpacks such files into a store. */
import { mkdtemp, readdir, rename, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { create, extract } from 'tar';
import { reasonOf } from '../../base/file-error.ts';
import { UserError } from '../../base/user-error.ts';
import { makeFolder } from '../../history/make-folder.ts';

/** `id`: the folder of the run in its store; the paths in the archive begin with it. */
export function packRun(store: string, id: string): Readable {
  return Readable.from(create({ gzip: true, cwd: store, portable: true }, [id]));
}

/** Paths of a run's folder, below that of its workload. Nothing else is taken from an archive. */
const IN_RUN = /^(?:\.\/)?[^/.][^/]*\/\d{8}T\d{6}[^/]*(?:\/|$)/;

/**
 * Unpacks the runs of an archive into the store, and returns their folders. Links, and files outside of runs, are
 * left out. Throws a `UserError` if the archive has no run, or if one is in the store already.
 */
export async function unpackRuns(file: string, store: string): Promise<string[]> {
  makeFolder(store);
  const fresh = await mkdtemp(join(store, '.added-'));
  try {
    const runs = await unpack(file, fresh);
    const [first] = runs;
    if (first === undefined)
      throw new UserError(`${file} holds no run.`, 'The page of hermes serve gives such files.');
    for (const run of runs) await expectNew(join(store, run));
    for (const run of runs) {
      makeFolder(dirname(join(store, run)));
      await rename(join(fresh, run), join(store, run));
    }
    return runs.map((run) => join(store, run));
  } finally {
    await rm(fresh, { recursive: true, force: true });
  }
}

async function unpack(file: string, folder: string): Promise<string[]> {
  try {
    await extract({
      file,
      cwd: folder,
      strict: true,
      filter: (path, entry) =>
        IN_RUN.test(path) && 'type' in entry && ['File', 'Directory'].includes(entry.type),
    });
  } catch (error) {
    throw new UserError(
      `${file} cannot be unpacked: ${reasonOf(error)}.`,
      'It must be a .tar.gz of a run.',
    );
  }
  const workloads = await readdir(folder);
  const runs = await Promise.all(
    workloads.map(async (name) =>
      (await readdir(join(folder, name))).map((run) => `${name}/${run}`),
    ),
  );
  return runs.flat();
}

async function expectNew(dir: string): Promise<void> {
  if ((await stat(dir).catch(() => undefined)) !== undefined)
    throw new UserError(
      `${dir} is there already.`,
      'Remove it first, or unpack into another --store.',
    );
}
