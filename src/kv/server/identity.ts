/**
 * A replica's identity is `(id, incarnation)`. `DATA/incarnation` is durable before the first message is sent. A first
 * boot (`--bootstrap` on an empty directory) is incarnation 1, and every later boot has a higher number. An empty
 * directory without `--bootstrap` takes its number from the wall clock, so a replica that lost its disk is never
 * mistaken for its earlier incarnation.
 *
 * A first boot stores its first record and then `DATA/cluster`; until then the file says incarnation 0. A replica that
 * crashed in between has sent no messages, so the next start repeats the first boot instead of treating it as a lost disk.
 */
import { existsSync } from 'node:fs';
import { link, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { nodeName } from '../../base/node-name.ts';
import type { NodeId } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import { checkOutput } from '../../history/check-output.ts';
import { LOG, createDurableDirectory, replaceFile } from './file-log.ts';
import { CorruptFileError } from './replacement.ts';

const FILE = 'incarnation';
const LOCK = 'lock';
/** See `cluster-file.ts`. */
export const CLUSTER_FILE = 'cluster';

/** Creates the data directory. Throws a `UserError` if it cannot be created or is not writable. */
export async function createDataDirectory(dir: string): Promise<void> {
  try {
    // Creating a directory resolves its path, and a replica that has dropped root may not have access to its ancestors.
    if (!existsSync(dir)) await createDurableDirectory(dir);
    const probe = join(dir, `.probe-${process.pid}`);
    await writeFile(probe, '');
    await rm(probe);
  } catch (error) {
    throw new UserError(
      `cannot write to the data directory ${dir}: ${(error as Error).message}`,
      'Choose another directory with --data, or fix its permissions.',
    );
  }
}

/** The replica that owns a data directory. */
export interface Owner {
  readonly id: NodeId;
  /** The name of the replica's cluster, in printable characters without spaces. */
  readonly cluster: string;
  /** The name of the protocol that wrote the directory's log. */
  readonly protocol: string;
  /** See `Protocol.dataFormat`. */
  readonly format?: number | undefined;
}

/** The latest format version of a data directory. In format 2, the log of Hermes and CRAQ also holds the data. */
const FORMAT = 2;
/** The protocol and the format of a data directory that does not record them. */
const DEFAULTS = { protocol: 'hermes', format: 1 };

/** The incarnation of a first boot. Until its first record is durable, the file holds `UNFINISHED_BOOT` instead. */
export const FIRST_INCARNATION = 1;
const UNFINISHED_BOOT = 0;

/**
 * Stores and returns the incarnation number for this boot. The first boot is marked as unfinished until the caller
 * calls `storeIncarnation`. Later boots derive their number from `wallMs`, the wall clock time. Throws a `UserError` if
 * the directory belongs to another replica, protocol or cluster, because its log would hold that cluster's views.
 */
export async function nextIncarnation(
  dir: string,
  owner: Owner,
  bootstrap: boolean,
  wallMs: number,
): Promise<number> {
  const storedIncarnation = await readIncarnation(dir, owner);
  if (storedIncarnation === UNFINISHED_BOOT) {
    // One flipped bit also turns 1 into 0, and a repeated first boot would then serve as a full member without its data.
    if (!existsSync(join(dir, CLUSTER_FILE))) return FIRST_INCARNATION;
  } else if (bootstrap) {
    // A first start on a full disk leaves the temporary file of `replaceFile`.
    const files = (await readdir(dir)).filter((name) => name !== LOCK && !/^\.|\.new$/.test(name));
    if (storedIncarnation !== undefined || files.length > 0)
      throw new UserError(
        `--bootstrap is only for the first start, but ${dir} is not empty (${files.join(', ')})`,
        storedIncarnation === undefined
          ? 'Use an empty directory.'
          : 'Omit --bootstrap to restart as a new incarnation, or use an empty directory.',
      );
    await storeIncarnation(dir, owner, UNFINISHED_BOOT);
    return FIRST_INCARNATION;
  }
  return storeIncarnation(dir, owner, Math.max((storedIncarnation ?? 0) + 1, Math.floor(wallMs)));
}

/** Stores an incarnation and returns it. */
export async function storeIncarnation(
  dir: string,
  owner: Owner,
  incarnation: number,
): Promise<number> {
  const text = `${incarnation} ${nodeName(owner.id)} ${owner.cluster} ${owner.protocol}/${owner.format ?? 1}\n`;
  await replaceFile(dir, FILE, text);
  return incarnation;
}

/**
 * Undoes a first boot that failed before sending any message, for example because a port was in use, so that the same
 * command can be retried.
 */
export async function undoFirstBoot(dir: string): Promise<void> {
  for (const name of [CLUSTER_FILE, FILE, LOG]) await rm(join(dir, name), { force: true });
}

async function readIncarnation(dir: string, owner: Owner): Promise<number | undefined> {
  const path = join(dir, FILE);
  const text = await readFile(path, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return undefined;
    throw error;
  });
  if (text === undefined) return undefined;
  const [, number, name, cluster, protocol = DEFAULTS.protocol, format = DEFAULTS.format] =
    /^(\d{1,15}) (n\d+) ([!-~]+)(?: ([a-z][a-z0-9-]*)\/(\d{1,9}))?\n$/.exec(text) ?? [];
  if (number === undefined)
    throw new CorruptFileError(`${path} does not contain a valid incarnation`);
  if (name !== nodeName(owner.id))
    throw new UserError(
      `${dir} is the data directory of ${name}, not of ${nodeName(owner.id)}`,
      'Each replica needs its own data directory.',
    );
  if (cluster !== owner.cluster)
    throw new UserError(
      `${dir} belongs to the cluster "${cluster}", not to "${owner.cluster}"`,
      'Pass the name of that cluster with --cluster. To start a new cluster, give every replica an empty directory and --bootstrap.',
    );
  if (Number(format) > FORMAT)
    throw new UserError(
      `${dir} was written by a newer version of hermes (format ${format}; this one reads ${FORMAT})`,
      'Start the replica with that version.',
    );
  if (protocol !== owner.protocol)
    throw new UserError(
      `${dir} holds the data of a replica that runs ${protocol}, not ${owner.protocol}`,
      `Start it with --protocol ${protocol}, or use an empty directory.`,
    );
  return Number(number);
}

/**
 * Locks the directory for this process, because two replicas that share one would have the same identity. A lock left
 * by a dead process is taken over. Returns a function that releases the lock.
 */
export async function lockDirectory(dir: string): Promise<() => Promise<void>> {
  const path = join(dir, LOCK);
  // In a directory that no replica has used, a file of this name may be the user's.
  if (!existsSync(join(dir, FILE))) checkOutput(path, 'lock');
  const lockText = `${process.pid} ${(await processStartTime(process.pid)) ?? 'unknown'}\n`;
  const tempLock = join(dir, `.lock-${process.pid}`);
  try {
    await writeFile(tempLock, lockText);
    for (let tries = 0; tries < 5; tries++) {
      if (await tryLink(tempLock, path)) return async () => rm(path, { force: true });
      await removeStaleLock(dir, path);
    }
  } finally {
    await rm(tempLock, { force: true });
  }
  throw inUseError(dir, 'another process');
}

async function tryLink(from: string, to: string): Promise<boolean> {
  try {
    await link(from, to);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw error;
  }
}

/** Removes a stale lock. Throws if its owner is still running. */
async function removeStaleLock(dir: string, path: string): Promise<void> {
  const text = await readFile(path, 'utf8').catch(() => '');
  const [number, start] = text.trim().split(' ');
  const pid = Number(number);
  if (Number.isInteger(pid) && pid > 0 && pid !== process.pid && (await isRunning(pid, start)))
    throw inUseError(dir, `process ${pid}`);
  const stalePath = join(dir, `.stale-${process.pid}`);
  await rename(path, stalePath).catch(() => undefined);
  const movedText = await readFile(stalePath, 'utf8').catch(() => text);
  // Another process has locked the directory in the meantime, so restore its lock.
  if (movedText !== text) await tryLink(stalePath, path);
  await rm(stalePath, { force: true });
}

async function isRunning(pid: number, start: string | undefined): Promise<boolean> {
  try {
    process.kill(pid, 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EPERM') return false;
  }
  const currentStart = await processStartTime(pid);
  return (
    currentStart === undefined ||
    start === undefined ||
    start === 'unknown' ||
    currentStart === start
  );
}

/** Returns a process's start time in kernel ticks, which distinguishes it from a later process with the same pid. */
async function processStartTime(pid: number): Promise<string | undefined> {
  const stat = await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => undefined);
  return stat?.slice(stat.lastIndexOf(')') + 2).split(' ')[19];
}

function inUseError(dir: string, by: string): UserError {
  return new UserError(
    `the data directory ${dir} is in use by ${by}`,
    'Stop that replica first, or choose another directory with --data.',
  );
}
