/** Test helpers that read a history from a string into columns, exactly as from a file. */
import { EMPTY, feeding } from '../feeding.ts';
import type { PackedHistory } from './packed-history.ts';
import { type PackedOptions, Reading } from './read-packed.ts';

/** Returns undefined if the columnar reader does not support the text. */
export function packText(text: string, options?: PackedOptions): PackedHistory | undefined {
  return packBlocks([Buffer.from(text)], options);
}

/** Like `textToColumns`, but reads from blocks of bytes of any size. */
export function packBlocks(
  blocks: Iterable<Buffer>,
  options: PackedOptions = {},
): PackedHistory | undefined {
  const reading = new Reading(options);
  const feed = feeding(reading.take);
  for (const block of blocks) if (!feed(block, false)) return undefined;
  return feed(EMPTY, true) ? reading.finish() : undefined;
}
