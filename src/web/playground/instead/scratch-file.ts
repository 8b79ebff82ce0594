/** The browser substitute for `history/scratch-file.ts`, which keeps its chunks in memory. */
export class ScratchFile {
  readonly #pieces: Int32Array[] = [];

  add(piece: Int32Array): number {
    return this.#pieces.push(piece.slice()) - 1;
  }

  read(piece: number, into: Int32Array): void {
    into.set(this.#pieces[piece] as Int32Array);
  }

  close(): void {
    this.#pieces.length = 0;
  }
}
