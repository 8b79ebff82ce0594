/**
 * Lets a columnar reader call into the general reader's parsers. Any error makes it decline the file, so that the
 * general reader reports the error.
 */
import type { RecordSink } from '../formats/record-sink.ts';

/** Thrown in place of the general reader's error. */
class Rejected extends Error {}

/** Returns a sink that accepts notes and throws on everything else. */
export function rejectingSink(note: (action: string) => void = () => {}): RecordSink {
  const reject = (): never => {
    throw new Rejected();
  };
  return { record: reject, truncated: reject, reject, note, markReadsHaveResults() {} };
}

/** Runs `action`, and returns false if a rejecting sink threw. */
export function tryParse(action: () => void): boolean {
  try {
    action();
    return true;
  } catch (error) {
    if (error instanceof Rejected) return false;
    throw error;
  }
}
