/**
 * A log in a folder. Groups of records are appended to one file, and each is synced. A group that replaces everything
 * before it goes into a new file, which is written, synced and renamed.
 */
import { fdatasync, fsync } from 'node:fs';
import { type FileHandle, open, readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { UserError } from '../../base/user-error.ts';
import { groupOf, type LogContent, readLog } from './log-file.ts';
import type { LogGroup, LogRecords, ReplicaLog } from './replica-log.ts';

/** fsync by the file's descriptor, since the file handles of Yarn's Plug'n'Play have no sync. */
const sync = promisify(fsync);
const datasync = promisify(fdatasync);

/** What a log needs from a file. Faults of the disk are put in here. */
export interface LogFile {
  write(bytes: Buffer, at: number): Promise<void>;
  sync(): Promise<void>;
  close(): Promise<void>;
}

export type OpenFile = (path: string, truncate: boolean) => Promise<LogFile>;

/** Name of the log in the data folder. */
export const LOG = 'log';
const FRESH = 'log.new';

export class FileLog implements ReplicaLog {
  readonly #dir: string;
  readonly #openFile: OpenFile;
  #file: LogFile | undefined;
  #end = 0;

  constructor(dir: string, openFile: OpenFile = openLogFile) {
    this.#dir = dir;
    this.#openFile = openFile;
  }

  /** Cuts off an incomplete last group. Throws a `UserError` with file and offset for any other damage. */
  async read(): Promise<LogRecords> {
    const path = join(this.#dir, LOG);
    await rm(join(this.#dir, FRESH), { force: true });
    const { content, bytes } = await readLogFile(path);
    const { records, last, soundBytes } = content;
    this.#file ??= await this.#openFile(path, false);
    const cutBytes = bytes - soundBytes;
    if (cutBytes > 0) await changeFile(path, 'r+', (file) => file.truncate(soundBytes));
    await syncFolder(this.#dir);
    this.#end = soundBytes;
    return { records, last, cutBytes };
  }

  async append({ records, last }: LogGroup): Promise<void> {
    const file = this.#file as LogFile;
    const bytes = groupOf(records, last);
    await file.write(bytes, this.#end);
    this.#end += bytes.length;
    await file.sync();
  }

  async replace({ records, last }: LogGroup): Promise<void> {
    const path = join(this.#dir, FRESH);
    const file = await this.#openFile(path, true);
    const bytes = groupOf(records, last);
    await file.write(bytes, 0);
    await file.sync();
    await rename(path, join(this.#dir, LOG));
    await syncFolder(this.#dir);
    await this.#file?.close();
    this.#file = file;
    this.#end = bytes.length;
  }

  async close(): Promise<void> {
    await this.#file?.close();
  }
}

async function readLogFile(path: string): Promise<{ content: LogContent; bytes: number }> {
  const bytes = await readFile(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return Buffer.alloc(0);
    throw error;
  });
  const content = readLog(bytes);
  if (content.damage !== undefined)
    throw new UserError(
      `${path} is damaged at offset ${content.damage.offset}: ${content.damage.what}`,
      'It is not used, since what it promised cannot be kept. Move the folder away: the replica then starts as a new incarnation.',
    );
  return { content, bytes: bytes.length };
}

/** Opens a file, changes it, and returns once that is on disk. */
export async function changeFile(
  path: string,
  flags: string,
  change?: (file: FileHandle) => Promise<void>,
): Promise<void> {
  const file = await open(path, flags, 0o600);
  try {
    await change?.(file);
    await sync(file.fd);
  } finally {
    await file.close();
  }
}

/** Only then is the name of a new file on disk. */
export function syncFolder(dir: string): Promise<void> {
  return changeFile(dir, 'r');
}

/** Opens a file of the file system. */
export async function openLogFile(path: string, truncate: boolean): Promise<LogFile> {
  const handle = await openForWriting(path, truncate);
  return {
    async write(bytes, at) {
      for (let done = 0; done < bytes.length;) {
        const { bytesWritten } = await handle.write(bytes, done, bytes.length - done, at + done);
        done += bytesWritten;
      }
    },
    sync: () => datasync(handle.fd),
    close: () => handle.close(),
  };
}

async function openForWriting(path: string, truncate: boolean): Promise<FileHandle> {
  if (truncate) return open(path, 'w', 0o600);
  return open(path, 'r+').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return open(path, 'w+', 0o600);
    throw error;
  });
}
