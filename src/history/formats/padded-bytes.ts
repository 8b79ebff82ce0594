/** The number of zero bytes after the text. They end every loop, and let a comparison read whole words. */
const PADDING = 512;

/** A reusable buffer for text that is scanned without bounds checks. */
export class PaddedBytes {
  protected bytes = Buffer.alloc(PADDING);
  protected words = new DataView(this.bytes.buffer);

  /** Prepares the buffer for a text of the given length, which the caller then writes. */
  protected reserve(length: number): void {
    if (this.bytes.length < length + PADDING) {
      this.bytes = Buffer.alloc(2 * length + PADDING);
      this.words = new DataView(this.bytes.buffer);
    }
    this.bytes.fill(0, length, length + PADDING);
  }
}
