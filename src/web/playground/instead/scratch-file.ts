/** `history/scratch-file.ts` in a browser, which has no disk: the pieces stay in memory. */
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
