/** Keeps the most recent copy of data files, for `stale` damage. */
import { ftruncateSync, openSync, unlinkSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { CHUNK_BYTES, type DataFile, ifExists, isZero, readAt, readChunks } from './data-files.ts';

export interface SavedCopy {
  readonly size: number;
  /** Returns the chunk at an offset, which is empty beyond the end of the copy. */
  read(offset: number): Buffer;
}

export class SavedCopies {
  readonly #archive: number;
  readonly #copies = new Map<string, SavedCopy>();

  /** The copies share one unlinked file in `directory`, which uses no memory and disappears with the process. */
  constructor(directory: string) {
    const path = join(directory, `.hermes-copies-${process.pid}`);
    this.#archive = openSync(path, 'wx+', 0o600);
    unlinkSync(path);
  }

  /** Replaces all earlier copies. */
  save(files: readonly DataFile[]): void {
    this.#copies.clear();
    ftruncateSync(this.#archive, 0);
    let end = 0;
    for (const file of files) {
      const start = end;
      ifExists(() => {
        for (const { bytes } of readChunks(file)) {
          if (!isZero(bytes)) writeSync(this.#archive, bytes, 0, bytes.length, end);
          end += bytes.length;
        }
        const size = end - start;
        const read = (offset: number): Buffer =>
          readAt(this.#archive, start + offset, Math.max(0, Math.min(CHUNK_BYTES, size - offset)));
        this.#copies.set(file.path, { size, read });
      });
    }
    ftruncateSync(this.#archive, end);
  }

  get(file: DataFile): SavedCopy | undefined {
    return this.#copies.get(file.path);
  }
}
