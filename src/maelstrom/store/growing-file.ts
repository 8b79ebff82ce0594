/** An append-only file with buffered writes. */
import { closeSync, openSync, writeSync } from 'node:fs';

const BLOCK = 1 << 14;

export class GrowingFile {
  readonly #fd: number;
  #text = '';

  constructor(path: string) {
    this.#fd = openSync(path, 'w');
  }

  add(text: string): void {
    this.#text += text;
    if (this.#text.length > BLOCK) this.#flush();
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
