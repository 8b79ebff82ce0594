/**
 * Locates the state of running clusters. Each has a directory `STATE/<name>/` with the supervisor's control socket and
 * the nodes' sockets, data and logs.
 *
 * STATE is `$HERMES_STATE`, `$XDG_STATE_HOME/hermes` or `~/.local/state/hermes`. Socket paths must be shorter than 100
 * bytes, so a STATE that is too long is replaced by a short per-user directory under /tmp.
 */
import { createHash } from 'node:crypto';
import { lstatSync, readdirSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { errorReason } from '../../base/file-error.ts';
import { UserError } from '../../base/user-error.ts';
import { makeDirectory } from '../../history/make-directory.ts';

/** The maximum length of a socket path in bytes. The kernel's own limit is 104 or 108. */
const MAX_SOCKET_PATH = 99;
const MAX_NAME_LENGTH = 24;
/** The prefix of the fallback directory, to which the user's id is appended. */
const FALLBACK_PREFIX = '/tmp/hermes-';
/** The longest socket name in a cluster's directory. */
const LONGEST_SOCKET = '/control.sock';

/** Returns the directory that holds all of this user's clusters, without creating it. */
export function stateRoot(env: NodeJS.ProcessEnv = process.env): string {
  const preferred = resolve(
    env['HERMES_STATE'] ??
      join(env['XDG_STATE_HOME'] ?? join(homedir(), '.local', 'state'), 'hermes'),
  );
  const longestSocketPath =
    Buffer.byteLength(preferred) + 1 + MAX_NAME_LENGTH + LONGEST_SOCKET.length;
  if (longestSocketPath <= MAX_SOCKET_PATH) return preferred;
  const pathHash = createHash('sha256').update(preferred).digest('hex').slice(0, 8);
  return `${FALLBACK_PREFIX}${process.getuid?.() ?? -1}/${pathHash}`;
}

/** Returns a cluster's directory. Throws a `UserError` if the name is invalid. */
export function clusterDir(name: string, env: NodeJS.ProcessEnv = process.env): string {
  if (!/^[a-z0-9][a-z0-9._-]*$/i.test(name) || name.length > MAX_NAME_LENGTH) {
    throw new UserError(
      `Invalid cluster name "${name}".`,
      `Use at most ${MAX_NAME_LENGTH} letters, digits, dots, dashes and underscores, starting with a letter or digit.`,
    );
  }
  return join(stateRoot(env), name);
}

/**
 * Creates STATE with access for this user only, and returns the directories that were created, outermost first. Throws
 * a `UserError` if another user owns it.
 */
export function makeStateRoot(): string[] {
  const root = stateRoot();
  let created: string[];
  try {
    created = makeDirectory(root, 0o700);
  } catch (error) {
    throw new UserError(
      `cannot create the state directory ${root}: ${errorReason(error)}.`,
      'Set HERMES_STATE to a directory that you own.',
    );
  }
  const uid = process.getuid?.();
  // Under /tmp, another user may have created the parent directory first.
  const parent = dirname(root);
  for (const directory of parent.startsWith(FALLBACK_PREFIX) ? [root, parent] : [root]) {
    if (uid === undefined || lstatSync(directory).uid === uid) continue;
    throw new UserError(
      `${directory} belongs to another user.`,
      'Set HERMES_STATE to a directory that you own.',
    );
  }
  return created;
}

/** Returns the names of all directories in STATE, including those of crashed clusters. */
export function clusterNames(): string[] {
  try {
    return readdirSync(stateRoot(), { withFileTypes: true })
      .filter((entry) => entry.isDirectory() && !entry.name.startsWith('.'))
      .map((entry) => entry.name)
      .sort();
  } catch {
    return [];
  }
}

/** The paths within a cluster's directory. */
export const FILES = {
  control: (dir: string) => join(dir, 'control.sock'),
  /** The proxy through which clients reach the addresses of a Compose project. */
  gateway: (dir: string) => join(dir, 'gateway.sock'),
  program: (dir: string, number: number) => join(dir, `io-${number}.sock`),
  /** The replica's client socket. */
  socket: (dir: string, node: string) => join(dir, `${node}.sock`),
  /** The socket that forwards to a node's TCP port when that port is not directly reachable. */
  forward: (dir: string, node: string, port: number) => join(dir, `${node}.${port}.fwd`),
  data: (dir: string, node: string) => join(dir, 'data', node),
  logs: (dir: string) => join(dir, 'nodes'),
  faults: (dir: string) => join(dir, 'faults.json'),
  record: (dir: string) => join(dir, 'cluster.json'),
  holderLog: (dir: string) => join(dir, 'holder.log'),
} as const;
