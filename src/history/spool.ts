/**
 * Copies piped input to a temporary file, because a history is read more than once. The file is removed when the
 * process exits. If the process is killed, the next hermes process that reads a pipe removes the file.
 */
import {
  createReadStream,
  createWriteStream,
  existsSync,
  fstatSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
} from 'node:fs';
import { constants } from 'node:os';
import { basename, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { isatty } from 'node:tty';
import { fileError } from '../base/file-error.ts';
import { UserError } from '../base/user-error.ts';
import { limitingPipeGaps } from './limits.ts';
import { largeTempDirectory } from './scratch-file.ts';

/** The names of the temporary directories consist of this prefix and the ID of the process that owns them. */
const DIRECTORY_PREFIX = 'hermes-pipe-';
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/**
 * Copies all input from a pipe to a temporary file and returns the file's path. Throws a `UserError` if the copy fails
 * or the input exceeds a limit.
 */
export async function spool(pipe: string): Promise<string> {
  if (pipe === '/dev/stdin' && isatty(0))
    throw new UserError(
      'standard input is a terminal; expected a piped history.',
      'For example: zcat run.edn.gz | hermes check -',
    );
  const directory = createSpoolDirectory();
  const path = join(directory, basename(pipe));
  try {
    // Standard input may be a socket, which cannot be opened by path.
    const source = pipe === '/dev/stdin' ? process.stdin : createReadStream(pipe);
    await pipeline(
      limitingPipeGaps(source, basename(pipe)),
      createWriteStream(path, { mode: 0o600 }),
    );
    return path;
  } catch (error) {
    throw error instanceof UserError ? error : fileError(directory, 'written', error);
  }
}

/** Creates a temporary directory that is removed when the process exits. */
export function createSpoolDirectory(): string {
  for (const name of readdirSync(largeTempDirectory()))
    if (
      name.startsWith(DIRECTORY_PREFIX) &&
      !isAlive(Number(name.slice(DIRECTORY_PREFIX.length).split('-')[0]))
    )
      rmSync(join(largeTempDirectory(), name), { recursive: true, force: true });
  const directory = mkdtempSync(join(largeTempDirectory(), `${DIRECTORY_PREFIX}${process.pid}-`));
  const remove = (): void => rmSync(directory, { recursive: true, force: true });
  process.once('exit', remove);
  for (const signal of SIGNALS)
    process.once(signal, () => process.exit(128 + constants.signals[signal]));
  return directory;
}

export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}

/**
 * Returns whether standard input is a file that nothing has read yet, as in `hermes check < history.edn`. This excludes
 * a file that an enclosing shell loop is reading. Only Linux reports the read offset, in `fdinfo`, so on other systems
 * every file counts as unread.
 */
export function isUnreadFileOnStdin(fdinfo = '/proc/self/fdinfo/0'): boolean {
  try {
    if (!fstatSync(0).isFile()) return false;
  } catch {
    return false; // `fstatSync` throws if standard input is closed.
  }
  return !existsSync(fdinfo) || /^pos:\s*0$/m.test(readFileSync(fdinfo, 'utf8'));
}
