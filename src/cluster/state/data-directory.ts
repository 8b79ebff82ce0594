/**
 * The data directories of nodes that run as `nobody`. That user cannot enter the cluster's directory, which holds the
 * control socket, so the data is stored elsewhere and `data` in the cluster's directory is a symbolic link to it.
 */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  accessSync,
  chmodSync,
  constants,
  lstatSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { UserError } from '../../base/user-error.ts';

const PREFIX = '.hermes-data-';

/**
 * Returns a path to this data directory that every user can traverse. The first call for a cluster relocates the
 * directories of all its nodes, so it must precede the start of any program.
 */
export function exposeDataDirectory(dataDir: string): string {
  const link = dirname(dataDir);
  if (!lstatSync(link).isSymbolicLink()) relocate(link);
  return join(readlinkSync(link), basename(dataDir));
}

function relocate(link: string): void {
  const nodes = readdirSync(link);
  const data = join(publicParent(link), PREFIX + randomBytes(6).toString('hex'));
  rmSync(link, { recursive: true });
  // The link is created first, so that a crash cannot leave an unreferenced directory.
  symlinkSync(data, link);
  makeTraversable(data);
  for (const node of nodes) mkdirSync(join(data, node), { mode: 0o700 });
}

/** Creates a directory that other users can traverse but not list. Throws if it exists. */
export function makeTraversable(path: string): void {
  mkdirSync(path, { mode: 0o700 });
  // chmod sets the exact mode, whereas the mode of mkdir is subject to the umask.
  chmodSync(path, 0o711);
}

/**
 * Returns a directory that all users can traverse. It prefers the file system of the state directory, since the user
 * may have chosen that for its speed or size.
 */
function publicParent(path: string): string {
  const { dev } = statSync(path);
  const usable = ['/var/tmp', '/tmp', ...ancestors(realpathSync(path))].filter(isPublic);
  const parent = usable.find((each) => statSync(each).dev === dev) ?? usable[0];
  if (parent !== undefined) return parent;
  throw new UserError(
    'when hermes runs as root, servers run as the user nobody, but no directory is accessible to that user.',
    'Make /var/tmp or /tmp writable, or run hermes as an ordinary user.',
  );
}

function isPublic(directory: string): boolean {
  try {
    accessSync(directory, constants.W_OK);
    const realPath = realpathSync(directory);
    // The netns runtime hides /run behind a mount of its own.
    return !/^\/run(\/|$)/.test(realPath) && closedDirectory(join(realPath, PREFIX)) === undefined;
  } catch {
    return false;
  }
}

/** Returns the outermost ancestor of `path` whose mode denies traversal to other users, if there is one. */
export function closedDirectory(path: string): string | undefined {
  return ancestors(path).findLast((each) => (statSync(each).mode & constants.S_IXOTH) === 0);
}

/** Lists the ancestors of an absolute path, the innermost first. */
function ancestors(path: string): string[] {
  const parent = dirname(path);
  return parent === path ? [] : [parent, ...ancestors(parent)];
}

/** After a reboot has emptied /tmp, another user may have created a directory in the place of a cluster's data. */
export function hasOwnData(clusterDir: string): boolean {
  const link = join(clusterDir, 'data');
  const isLink = lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink() === true;
  return isOwnDirectory(isLink ? readlinkSync(link) : link);
}

export function isOwnDirectory(path: string): boolean {
  const stats = lstatSync(path, { throwIfNoEntry: false });
  return stats?.isDirectory() === true && stats.uid === process.getuid?.();
}

/** Removes a cluster's directory, and its data wherever that is stored. */
export function removeClusterDirectory(dir: string): void {
  const link = join(dir, 'data');
  if (lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink() === true) {
    const data = readlinkSync(link);
    if (isOwnDirectory(data) && basename(data).startsWith(PREFIX)) removeTree(data);
  }
  removeTree(dir);
}

/**
 * Removes a directory that may belong to `nobody`. Root uses rm(1), because `rmSync` resolves each path again and
 * would follow a symbolic link that the owner swapped in during the removal.
 */
export function removeTree(path: string): void {
  if (process.getuid?.() !== 0) rmSync(path, { recursive: true, force: true });
  else execFileSync('/bin/sh', ['-c', 'rm -rf -- "$0"', path], { env: {}, stdio: 'pipe' });
}
