/** An append-only file with buffered writes. */
import { closeSync, openSync, writeSync } from 'node:fs';

const BUFFER_SIZE = 1 << 14;

export class BufferedFile {
  readonly #fd: number;
  #text = '';

  constructor(path: string) {
    this.#fd = openSync(path, 'w');
  }

  add(text: string): void {
    this.#text += text;
    if (this.#text.length > BUFFER_SIZE) this.#flush();
  }

  close(): void {
    this.#flush();
    closeSync(this.#fd);
  }

  #flush(): void {
    writeSync(this.#fd, this.#text);
    this.#text = '';
  }
}
