/** Discards what a file system has not made durable, and describes the loss. */
import type { Random } from '../../../base/random.ts';
import type { DiskResult, PowerLoss } from '../../../nemesis/disk-requests.ts';
import type { FileSystem } from './file-system.ts';
import { walk } from './inode.ts';

const MAX_FILES_NAMED = 3;

export function cutPower(fs: FileSystem, loss: PowerLoss, random: Random): DiskResult {
  fs.writeBackExpired();
  const before = new Map(loss === 'entries' ? walk(fs.root) : []);
  const entriesDropped = loss === 'entries' ? fs.revertEntries() : 0;
  const after = new Map(walk(fs.root));
  const losses: { path: string; bytes: number }[] = [];
  let failedPages = 0;
  for (const [path, inode] of after) {
    failedPages += inode.contents.failedPages;
    const bytes = fs.revertContents(inode, (contents) =>
      contents.revert(loss === 'torn' ? random.split(path) : undefined),
    );
    if (bytes > 0) losses.push({ path, bytes });
  }
  const { bytesWritten } = fs;
  fs.flush();

  losses.sort((a, b) => b.bytes - a.bytes);
  const bytesDropped = losses.reduce((sum, { bytes }) => sum + bytes, 0);
  const counters = {
    bytesWritten,
    bytesDropped,
    entriesDropped,
    ...(failedPages > 0 && { failedPages }),
  };
  const dropped = losses.map(({ path, bytes }) => `${bytes} bytes of ${path}`);
  const reverted = [...new Set([...before.keys(), ...after.keys()])].filter(
    (path) => entriesDropped > 0 && before.get(path) !== after.get(path),
  );
  const detail = [...describe('dropped', dropped), ...describe('reverted', reverted)].join('; ');
  return detail === '' ? { counters } : { counters, detail };
}

function describe(verb: string, items: readonly string[]): string[] {
  if (items.length === 0) return [];
  const rest = items.length > MAX_FILES_NAMED ? ` and ${items.length - MAX_FILES_NAMED} more` : '';
  const named = Buffer.from(items.slice(0, MAX_FILES_NAMED).join(', '), 'latin1').toString();
  return [`${verb} ${named}${rest}`];
}
