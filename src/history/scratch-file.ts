/**
 * Temporary disk storage for chunks of equal size. The file is unlinked immediately, so it disappears however the
 * process exits.
 */
import { randomUUID } from 'node:crypto';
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
import { reasonOf } from '../base/file-error.ts';
import { UserError } from '../base/user-error.ts';

/**
 * Returns the directory for large temporary files. /var/tmp is preferred, because /tmp is in memory on many machines.
 */
export function roomyFolder(): string {
  if (process.env['TMPDIR'] !== undefined) return tmpdir();
  try {
    accessSync('/var/tmp', constants.W_OK | constants.X_OK);
    return '/var/tmp';
  } catch {
    return tmpdir();
  }
}

export class ScratchFile {
  readonly #folder = roomyFolder();
  readonly #file: number;
  #pieces = 0;

  constructor() {
    this.#file = this.#trying(() => {
      const path = join(this.#folder, `hermes-${randomUUID()}`);
      const file = openSync(path, 'wx+', 0o600);
      unlinkSync(path);
      return file;
    });
  }

  /** Appends a chunk and returns its index. Throws a `UserError` if the disk is full. */
  add(piece: Int32Array): number {
    this.#trying(() => writeFileSync(this.#file, piece));
    return this.#pieces++;
  }

  /** Reads a chunk into an array of the same size. */
  read(piece: number, into: Int32Array): void {
    const read = readSync(this.#file, into, 0, into.byteLength, piece * into.byteLength);
    if (read !== into.byteLength) throw new Error(`short read of a chunk: got ${read} bytes`);
  }

  close(): void {
    closeSync(this.#file);
  }

  #trying<T>(act: () => T): T {
    try {
      return act();
    } catch (error) {
      throw new UserError(
        `a history of this size needs temporary space in ${this.#folder}: ${reasonOf(error)}.`,
        'Free some space there, or specify another directory, as in TMPDIR=/home/me hermes check …',
      );
    }
  }
}
