/**
 * Creates test directories in Maelstrom's layout, `store/WORKLOAD/TIME`, and the `latest` and `current` links to the
 * newest one.
 */
import { join } from 'node:path';
import { makePrivateDirectory } from '../../history/private-directory.ts';
import { updateLatestLink } from '../../history/store.ts';

/** Creates the directory for a test that begins at `now` and updates the links. */
export async function createTestDirectory(
  store: string,
  workload: string,
  now: Date,
): Promise<string> {
  const dir = join(store, workload, formatTimestamp(now));
  // If the directory already exists, a concurrent test began in the same millisecond, so the next one is tried.
  if (!makePrivateDirectory(dir))
    return createTestDirectory(store, workload, new Date(now.getTime() + 1));
  await updateLatestLink(store, dir);
  await updateLatestLink(store, dir, 'current');
  await updateLatestLink(join(store, workload), dir);
  return dir;
}

/** Formats the local time with its UTC offset, such as `20261219T021138.000Z` or `20261219T021138.000+0200`. */
function formatTimestamp(now: Date): string {
  const minutes = -now.getTimezoneOffset();
  const local = new Date(now.getTime() + minutes * 60_000).toISOString().replaceAll(/[-:]/g, '');
  if (minutes === 0) return local;
  const offset = Math.abs(minutes);
  const zone = String(100 * Math.floor(offset / 60) + (offset % 60)).padStart(4, '0');
  return `${local.slice(0, -1)}${minutes > 0 ? '+' : '-'}${zone}`;
}
