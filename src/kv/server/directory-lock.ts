/**
 * Gives a data directory one user, because two replicas that shared it would have the same identity. The kernel holds the
 * lock, so it ends with its process, and also excludes a process in another PID namespace.
 */
import { closeSync, constants, existsSync, fchownSync, openSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { pathToFileURL } from 'node:url';
import { UserError } from '../../base/user-error.ts';
import { checkOutput } from '../../history/check-output.ts';
import { INCARNATION_FILE, PID_FILE } from './identity.ts';

/** This file stays empty. It is never removed, because a process could still lock the removed file. */
const LOCK_FILE = '.lock';
const SQLITE_BUSY = 5;
/** The remedies for the other result codes of SQLite, whose own messages speak of a database. */
const REMEDIES: Readonly<Record<number, string>> = {
  14: 'Choose a directory whose absolute path this user can access, and that is shorter than 500 bytes.',
  26: 'That file must be empty. Remove it while no replica uses the directory.',
};

/**
 * Takes the kernel's lock. Node has no call for that, but SQLite locks its database with `fcntl`.
 * @param owner The user and group to which the file must belong.
 */
export function lockInKernel(dir: string, owner?: number): Disposable {
  const path = join(dir, LOCK_FILE);
  // A process of root must not create a file where a link of the directory's owner points.
  const fd = openSync(path, constants.O_CREAT | constants.O_NOFOLLOW, 0o600);
  if (owner !== undefined) fchownSync(fd, owner, owner);
  closeSync(fd);
  let database: DatabaseSync | undefined;
  try {
    database = new DatabaseSync(`${pathToFileURL(path).href}?mode=rw`);
    database.exec('PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE');
    return database;
  } catch (error) {
    database?.close();
    const { errcode = 0, message } = error as Error & { errcode?: number };
    // SQLite also reports ENOLCK as busy.
    if (errcode === SQLITE_BUSY)
      throw inUseError(dir, 'another process, or its file system has no working locks');
    throw new UserError(
      `cannot lock ${path}: ${message}`,
      REMEDIES[errcode] ?? 'Choose a directory on a file system that supports locks.',
    );
  }
}

/** Locks the directory, and returns a function that releases it. `held` is the result of an earlier `lockInKernel`. */
export async function lockDirectory(dir: string, held?: Disposable): Promise<() => Promise<void>> {
  const path = join(dir, PID_FILE);
  // In a directory that no replica has used, a file of this name may be the user's.
  if (!existsSync(join(dir, INCARNATION_FILE))) checkOutput(path, 'lock');
  // This names the process, and is the only lock of a replica of the previous release.
  const [pid, start] = (await readFile(path, 'utf8').catch(() => '')).trim().split(' ');
  if (Number(pid) !== process.pid && start === ((await readStartTime(Number(pid))) ?? null))
    throw inUseError(dir, `process ${pid}`);
  using stack = new DisposableStack();
  stack.use(held ?? lockInKernel(dir));
  await rm(path, { force: true });
  await writeFile(path, `${process.pid} ${(await readStartTime(process.pid)) ?? 'unknown'}\n`);
  const lock = stack.move();
  return async () => {
    await rm(path, { force: true });
    lock.dispose();
  };
}

/** Returns a process's start time in kernel ticks, which distinguishes it from a later process with the same pid. */
async function readStartTime(pid: number): Promise<string | undefined> {
  const stat = await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => undefined);
  const [state, ...fields] = stat?.slice(stat.lastIndexOf(')') + 2).split(' ') ?? [];
  // A process that has exited keeps its entry until its parent has noticed.
  return state === 'Z' ? undefined : fields[18];
}

function inUseError(dir: string, by: string): UserError {
  return new UserError(
    `the data directory ${dir} is in use by ${by}`,
    'Stop that replica first, or choose another directory with --data.',
  );
}
