/**
 * Temporary disk storage for chunks of equal size. The file is unlinked immediately, so it disappears however the
 * process exits.
 */
import {
  accessSync,
  closeSync,
  constants,
  openSync,
  readSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { errorReason } from '../base/file-error.ts';
import { UserError } from '../base/user-error.ts';

/**
 * Returns the directory for large temporary files. /var/tmp is preferred, because /tmp is in memory on many machines.
 */
export function largeTempDirectory(): string {
  if (process.env['TMPDIR'] !== undefined) return tmpdir();
  try {
    accessSync('/var/tmp', constants.W_OK | constants.X_OK);
    return '/var/tmp';
  } catch {
    return tmpdir();
  }
}

export class ScratchFile {
  readonly #directory = largeTempDirectory();
  readonly #file: number;
  #chunks = 0;

  constructor() {
    this.#file = this.#withUserError(() => {
      const path = join(this.#directory, `hermes-${crypto.randomUUID()}`);
      const file = openSync(path, 'wx+', 0o600);
      unlinkSync(path);
      return file;
    });
  }

  /** Appends a chunk to the temporary file and returns the chunk's index. Throws a `UserError` if the disk is full. */
  add(chunk: Int32Array): number {
    this.#withUserError(() => writeFileSync(this.#file, chunk));
    return this.#chunks++;
  }

  /** Reads the chunk with the given index into an array of the chunk's size. */
  read(chunk: number, into: Int32Array): void {
    const read = readSync(this.#file, into, 0, into.byteLength, chunk * into.byteLength);
    if (read !== into.byteLength)
      throw new Error(`a chunk of the temporary file is incomplete: only ${read} bytes were read`);
  }

  close(): void {
    closeSync(this.#file);
  }

  #withUserError<T>(action: () => T): T {
    try {
      return action();
    } catch (error) {
      throw new UserError(
        `a history of this size needs temporary space in ${this.#directory}: ${errorReason(error)}.`,
        'Free some space there, or specify another directory, as in TMPDIR=/home/me hermes check …',
      );
    }
  }
}
