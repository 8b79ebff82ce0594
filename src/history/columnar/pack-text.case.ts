/** Histories from text into columns, for tests: the same as from a file. */
import { EMPTY, feeding } from '../feeding.ts';
import type { PackedHistory } from './packed-history.ts';
import { type PackedOptions, Reading } from './read-packed.ts';

/** Undefined: it is not of a usual form. */
export function packText(text: string, options?: PackedOptions): PackedHistory | undefined {
  return packBlocks([Buffer.from(text)], options);
}

/** The same from the bytes of a file, in blocks of any size. */
export function packBlocks(
  blocks: Iterable<Buffer>,
  options: PackedOptions = {},
): PackedHistory | undefined {
  const reading = new Reading(options);
  const feed = feeding(reading.take);
  for (const block of blocks) if (!feed(block, false)) return undefined;
  return feed(EMPTY, true) ? reading.finish() : undefined;
}
