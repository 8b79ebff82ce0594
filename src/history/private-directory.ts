/** Creates the directories of runs, which only their owner may read, because logs and histories may hold private data. */
import { chmodSync, lchownSync, readdirSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { makeDirectory } from './make-directory.ts';

const OWNER_ONLY = 0o700;

/** The directories whose contents get their owner when the process exits. */
const transferred = new Set<string>();

/** Creates a directory and its parents. Returns false if it exists. */
export function makePrivateDirectory(dir: string): boolean {
  makeStoreDirectory(dirname(dir));
  if (makeDirectory(dir, OWNER_ONLY).length === 0) return false;
  restrictDirectory(dir);
  return true;
}

/** Creates a directory for runs, and its parents. If root creates them, they belong to the owner of the existing one. */
export function makeStoreDirectory(dir: string): void {
  for (const created of makeDirectory(dir)) inheritOwner(created);
}

/**
 * Closes a directory to other users. Root gives it to the owner of its parent, who can then read a run even if it is killed.
 */
export function restrictDirectory(dir: string): void {
  try {
    chmodSync(dir, OWNER_ONLY);
  } catch {
    // File systems such as FAT have no modes.
  }
  if (!inheritOwner(dir)) return;
  if (transferred.size === 0) process.once('exit', () => transferred.forEach(transferContents));
  transferred.add(resolve(dir));
}

function transferContents(dir: string): void {
  if (!statSync(dir, { throwIfNoEntry: false })) return;
  for (const entry of readdirSync(dir, { withFileTypes: true }))
    if (inheritOwner(join(dir, entry.name)) && entry.isDirectory())
      transferContents(join(dir, entry.name));
}

/** Returns whether root has given the path to another user. */
function inheritOwner(path: string): boolean {
  if (process.getuid?.() !== 0) return false;
  try {
    const { uid, gid } = statSync(dirname(path));
    if (uid !== 0) lchownSync(path, uid, gid);
    return uid !== 0;
  } catch {
    // Root may not change owners in a user namespace, or on NFS.
    return false;
  }
}
