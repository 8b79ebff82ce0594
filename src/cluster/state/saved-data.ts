/** Keeps the data of a cluster whose directory is about to be removed. */
import { existsSync, mkdirSync, renameSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { shellQuote } from '../../base/shell-quote.ts';

/** The script that starts the nodes on their data. Data without it is disposable. */
export function getStartScript(data: string): string {
  return join(data, 'start.sh');
}

export function hasDataToKeep(clusterDir: string): boolean {
  return existsSync(getStartScript(join(clusterDir, 'data')));
}

/** Moves the data of a stopped cluster to `STATE/.saved`, unless it is disposable, and returns its new path. */
export function moveDataAside(clusterDir: string): string | undefined {
  if (!hasDataToKeep(clusterDir)) return undefined;
  const time = new Date().toISOString().replaceAll(/[-:]/g, '');
  const saved = join(dirname(clusterDir), '.saved', `${basename(clusterDir)}-${time}`);
  mkdirSync(dirname(saved), { recursive: true, mode: 0o700 });
  renameSync(join(clusterDir, 'data'), saved);
  return saved;
}

export function describeSavedData(saved: string): string {
  return [
    'its data may hold your keys, so it was moved aside',
    `  to use it:    ${shellQuote(getStartScript(saved))}`,
    `  to delete it: rm -r ${shellQuote(saved)}`,
  ].join('\n');
}
