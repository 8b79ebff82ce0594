/**
 * Lets a columnar reader call the general reader's parsers. Any parse error makes the columnar reader decline the file,
 * so that the general reader reads it again and reports the error.
 */
import type { RecordSink } from '../../formats/record-sink.ts';

/**
 * Thrown instead of a `UserError` when a parser rejects its input, so that the columnar reader can decline the file.
 */
class InputRejected extends Error {}

/** Returns a record sink that forwards notes to `note` and throws on any record, outer field, truncation or error. */
export function rejectingSink(note: (action: string) => void = () => {}): RecordSink {
  const reject = (): never => {
    throw new InputRejected();
  };
  return {
    record: reject,
    truncated: reject,
    outerField: reject,
    reject,
    note,
    markReadsHaveResults() {},
  };
}

/** Runs `action`, and returns false if it was interrupted by a sink from `rejectingSink`. */
export function tryParse(action: () => void): boolean {
  try {
    action();
    return true;
  } catch (error) {
    if (error instanceof InputRejected) return false;
    throw error;
  }
}
