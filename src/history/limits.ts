/** The limits on a history's input, which keep a corrupt or hostile file from exhausting the stack, memory or time. */
import { count, plural } from '../base/format.ts';
import { UserError } from '../base/user-error.ts';
import type { BlockConsumer } from './block-feeder.ts';
import { ValueCounter } from './value-counter.ts';

/** The maximum nesting depth of brackets within one event. */
export const NESTING_MAX = 200;
/** The maximum number of consecutive bytes in which no event ends. This also bounds the length of a line. */
export const GAP_MAX_BYTES = 128 * 2 ** 20;
/** The maximum number of consecutive lines without an event, in formats that are read line by line. */
export const GAP_MAX_LINES = 2_000_000;
/**
 * The maximum numbers of values, and of lists and maps, in consecutive input without an event. A parsed list takes
 * about 30 times the memory of its brackets, so the limit on bytes alone does not bound memory.
 */
const GAP_MAX_VALUES = 16_000_000;
export const GAP_MAX_LISTS = 3_000_000;
/** The maximum length to reserve for an array. V8 represents a much longer one with holes as a slow dictionary. */
export const RESERVED_MAX = 1 << 24;

/** The error message, without a final period, for input that is nested more deeply than `NESTING_MAX` allows. */
export const TOO_DEEP = `the input is nested too deeply: the limit is ${NESTING_MAX} levels`;

/** Values are counted only after this many bytes without an event, so that an ordinary history is never scanned. */
const UNCOUNTED_BYTES = 2 * 2 ** 20;
const COUNTED_BLOCK_BYTES = 2 ** 20;

export interface GapOptions {
  /** The file name to use in the error message. */
  readonly name: string;
  /** Returns the number of events that the reader has found so far. */
  readonly countEvents: () => number;
  /**
   * Returns whether the format has one event per line, in which case the limit on lines without an event applies.
   * Defaults to true.
   */
  readonly isLineBased?: () => boolean;
}

/** Wraps a reader so that it throws a `UserError` once it has been given too much input without finding an event. */
export function limitingGaps(take: BlockConsumer, options: GapOptions): BlockConsumer {
  const { name, countEvents, isLineBased = () => true } = options;
  let events = 0;
  let gapBytes = 0;
  let gapLines = 0;
  let counter = new ValueCounter();
  let countedBytes = UNCOUNTED_BYTES;
  const reject = (gap: string): never => {
    const position = events === 0 ? 'at the start' : `after ${plural(events, 'event')}`;
    throw gapError(name, `${gap} of input ${position}`);
  };
  return (bytes, last) => {
    if (gapBytes + bytes.length > GAP_MAX_BYTES) reject(GAP_MAX_BYTES_TEXT);
    while (countedBytes < gapBytes + bytes.length) {
      const from = countedBytes - gapBytes;
      const block = bytes.subarray(from, from + COUNTED_BLOCK_BYTES);
      counter.add(block);
      countedBytes += block.length;
      if (counter.lists > GAP_MAX_LISTS) reject(`${count(GAP_MAX_LISTS)} lists and maps`);
      if (counter.values > GAP_MAX_VALUES) reject(plural(GAP_MAX_VALUES, 'value'));
    }
    const consumed = take(bytes, last);
    if (consumed < 0 || last) return consumed;
    if (countEvents() > events) {
      [events, gapBytes, gapLines] = [countEvents(), 0, 0];
      [counter, countedBytes] = [new ValueCounter(), UNCOUNTED_BYTES];
    } else {
      gapBytes += consumed;
      if (isLineBased()) gapLines += countNewlines(bytes.subarray(0, consumed));
      if (gapLines > GAP_MAX_LINES) reject(plural(GAP_MAX_LINES, 'line'));
    }
    return consumed;
  };
}

/**
 * Yields the chunks of a pipe, and throws a `UserError` if too many consecutive bytes cannot contain an event. A pipe
 * is copied to disk before its format is known, so any chunk with a closing brace, or with a line break and a digit, is
 * assumed to contain one.
 */
export async function* limitingPipeGaps(
  chunks: AsyncIterable<Buffer>,
  name: string,
): AsyncIterable<Buffer> {
  let gapBytes = 0;
  for await (const chunk of chunks) {
    const endsLine = chunk.includes('\n') || chunk.includes('\r');
    const mayHaveEvent = chunk.includes('}') || (endsLine && /\d/.test(chunk.toString('latin1')));
    gapBytes = mayHaveEvent ? 0 : gapBytes + chunk.length;
    if (gapBytes > GAP_MAX_BYTES)
      throw gapError(name, `${GAP_MAX_BYTES_TEXT} of consecutive input`);
    yield chunk;
  }
}

const GAP_MAX_BYTES_TEXT = `${GAP_MAX_BYTES / 2 ** 20} MB`;

function gapError(name: string, gap: string): UserError {
  return new UserError(
    `${name}: no complete event was found in ${gap}, which is the limit.`,
    'Check that this is a history. If it is, remove the other text, or write one event per line.',
  );
}

function countNewlines(bytes: Buffer): number {
  let lines = 0;
  for (let at = 0; at < bytes.length; at++) if (bytes[at] === 0x0a) lines++;
  return lines;
}
