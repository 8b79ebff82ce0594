/** Test helpers that read a history from a string into columns, exactly as from a file. */
import { EMPTY, createFeeder } from './block-feeder.ts';
import type { ColumnarHistory } from './columnar/columnar-history.ts';
import { type ColumnarOptions, ColumnarRead } from './read-columnar.ts';

/** Returns undefined if the columnar reader does not support the text. */
export function textToColumns(
  text: string,
  options?: ColumnarOptions,
): ColumnarHistory | undefined {
  return blocksToColumns([Buffer.from(text)], options);
}

/** Like `textToColumns`, but reads from blocks of bytes of any size. */
export function blocksToColumns(
  blocks: Iterable<Buffer>,
  options: ColumnarOptions = {},
): ColumnarHistory | undefined {
  const reading = new ColumnarRead(options);
  const feed = createFeeder(reading.take);
  for (const block of blocks) if (!feed(block, false)) return undefined;
  return feed(EMPTY, true) ? reading.finish() : undefined;
}
