/** Creates test directories in Maelstrom's layout, `store/WORKLOAD/TIME`, with links to the latest. */
import { join, resolve } from 'node:path';
import { makeFolder } from '../../history/make-folder.ts';
import { pointLatest } from '../../history/store.ts';

/** Creates the directory for a test that begins at `now` and updates the links. */
export async function makeTestFolder(store: string, workload: string, now: Date): Promise<string> {
  const folder = join(store, workload, stampOf(now));
  // A concurrent test that began in the same millisecond already has this name.
  if (!makeFolder(folder).includes(resolve(folder)))
    return makeTestFolder(store, workload, new Date(now.getTime() + 1));
  await pointLatest(store, folder);
  await pointLatest(store, folder, 'current');
  await pointLatest(join(store, workload), folder);
  return folder;
}

/** Formats the local time with its UTC offset, such as `20261219T021138.000Z` or `20261219T021138.000+0200`. */
function stampOf(now: Date): string {
  const minutes = -now.getTimezoneOffset();
  const local = new Date(now.getTime() + minutes * 60_000).toISOString().replaceAll(/[-:]/g, '');
  if (minutes === 0) return local;
  const away = Math.abs(minutes);
  const zone = String(100 * Math.floor(away / 60) + (away % 60)).padStart(4, '0');
  return `${local.slice(0, -1)}${minutes > 0 ? '+' : '-'}${zone}`;
}
