/** Stores the current contents of files in real files, with a bounded number of descriptors. */
import {
  closeSync,
  constants,
  ftruncateSync,
  mkdirSync,
  openSync,
  readSync,
  rmSync,
  type StatsFs,
  statfsSync,
  writeSync,
} from 'node:fs';

export const MAX_OPEN_FILES = 128;

export interface BackingFile {
  readonly path: string | Buffer;
  /** Whether the file has been created. A file that disappears later is an error, not an empty file. */
  exists: boolean;
}

export class BackingStore {
  readonly #directory: string;
  /** The open files, least recently used first. */
  readonly #descriptors = new Map<BackingFile, number>();

  constructor(directory: string) {
    this.#directory = directory;
    rmSync(directory, { recursive: true, force: true });
    mkdirSync(directory, 0o700);
  }

  allocate(id: number): BackingFile {
    return { path: `${this.#directory}/${id}`, exists: false };
  }

  capacity(): StatsFs {
    return statfsSync(this.#directory);
  }

  /** Reads exactly `length` bytes. Those beyond the end of the backing file are zeros. */
  read(file: BackingFile, offset: number, length: number): Buffer {
    const bytes = Buffer.allocUnsafeSlow(length);
    const count = file.exists ? readSync(this.#open(file), bytes, 0, length, offset) : 0;
    return bytes.fill(0, count);
  }

  write(file: BackingFile, offset: number, bytes: Buffer): void {
    for (let done = 0; done < bytes.length;)
      done += writeSync(this.#open(file), bytes, done, bytes.length - done, offset + done);
  }

  truncate(file: BackingFile, size: number): void {
    if (file.exists) ftruncateSync(this.#open(file), size);
  }

  remove(file: BackingFile): void {
    this.#close(file);
    if (file.exists) rmSync(file.path, { force: true });
  }

  #open(file: BackingFile): number {
    const flags = constants.O_RDWR | constants.O_NOFOLLOW | (file.exists ? 0 : constants.O_CREAT);
    const descriptor = this.#descriptors.get(file) ?? openSync(file.path, flags, 0o600);
    file.exists = true;
    this.#descriptors.delete(file);
    this.#descriptors.set(file, descriptor);
    if (this.#descriptors.size > MAX_OPEN_FILES)
      this.#close(this.#descriptors.keys().next().value as BackingFile);
    return descriptor;
  }

  #close(file: BackingFile): void {
    const descriptor = this.#descriptors.get(file);
    if (descriptor !== undefined) closeSync(descriptor);
    this.#descriptors.delete(file);
  }
}
