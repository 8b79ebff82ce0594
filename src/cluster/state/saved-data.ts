/** Keeps the data of a cluster that is about to be removed or reset. */
import { execFileSync } from 'node:child_process';
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readlinkSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { shellQuote } from '../../base/shell-quote.ts';
import { readRecord } from './cluster-record.ts';
import { stateRoot } from './state-directory.ts';

/** The script that starts the replicas of the built-in store on their data. */
export function getStartScript(data: string): string {
  return join(data, 'start.sh');
}

/** Moves the data in a cluster's directory to `STATE/.saved`, and returns its new path. The nodes must be down. */
export function moveDataAside(clusterDir: string): string {
  const time = new Date().toISOString().replaceAll(/[-:]/g, '');
  const saved = join(stateRoot(), '.saved', `${basename(clusterDir)}-${time}`);
  mkdirSync(dirname(saved), { recursive: true, mode: 0o700 });
  const data = join(clusterDir, 'data');
  saveTargetState(clusterDir, data);
  if (lstatSync(data).isSymbolicLink()) {
    // The data of nodes that run as `nobody` may be on another file system.
    execFileSync('mv', ['--', readlinkSync(data), saved], { stdio: 'pipe' });
    rmSync(data);
  } else renameSync(data, saved);
  return saved;
}

/** The data may be unreadable without the target's state, which may hold its encryption key. */
function saveTargetState(clusterDir: string, data: string): void {
  const entries = readRecord(clusterDir)?.state?.targetState ?? [];
  if (entries.length === 0) return;
  const path = join(data, 'cluster-state.json');
  // The nodes' user may own the directory, so an existing entry is not followed.
  rmSync(path, { force: true });
  writeFileSync(path, JSON.stringify(Object.fromEntries(entries)), { mode: 0o600, flag: 'wx' });
}

export function describeSavedData(saved: string): string {
  const script = getStartScript(saved);
  return [
    'its data may hold your keys, so it was moved aside',
    existsSync(script)
      ? `  to use it:    ${shellQuote(script)}`
      : '  to use it:    start a server on the directory of a node in it',
    `  to delete it: rm -r ${shellQuote(saved)}`,
  ].join('\n');
}
