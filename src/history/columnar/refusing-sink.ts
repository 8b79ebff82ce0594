/** Lets a reader of columns ask a part of the ordinary reader, which has the last word on what it refuses. */
import type { RecordSink } from '../formats/record-sink.ts';

/** Thrown in the place of what the ordinary reader has to say. */
class Refused extends Error {}

/** Takes notes, and refuses everything else. */
export function refusingSink(note: (what: string) => void = () => {}): RecordSink {
  const refuse = (): never => {
    throw new Refused();
  };
  return { record: refuse, torn: refuse, refuse, note, answered() {} };
}

/** False: such a sink refused. */
export function asks(what: () => void): boolean {
  try {
    what();
    return true;
  } catch (error) {
    if (error instanceof Refused) return false;
    throw error;
  }
}
