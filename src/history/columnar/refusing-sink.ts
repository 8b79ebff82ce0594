/**
 * Lets a columnar reader call into the general reader's parsers. Any error makes it decline the file, so that the
 * general reader reports the error.
 */
import type { RecordSink } from '../formats/record-sink.ts';

/** Thrown in place of the general reader's error. */
class Refused extends Error {}

/** Returns a sink that accepts notes and throws on everything else. */
export function refusingSink(note: (what: string) => void = () => {}): RecordSink {
  const refuse = (): never => {
    throw new Refused();
  };
  return { record: refuse, torn: refuse, refuse, note, answered() {} };
}

/** Runs `action`, and returns false if a rejecting sink threw. */
export function asks(what: () => void): boolean {
  try {
    what();
    return true;
  } catch (error) {
    if (error instanceof Refused) return false;
    throw error;
  }
}
