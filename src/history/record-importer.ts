/** The interface through which `HistoryParser` has the records of a history without a header converted to events. */
import type { EventClock } from './event-clock.ts';
import type { Json, RecordSink } from './formats/record-sink.ts';

/** An event record with its location in the input. */
export interface LocatedRecord {
  readonly record: Json;
  readonly text: string;
  readonly line: number;
}

export interface RecordImporter {
  /** The names of the events' properties that satisfy `isAnnotation`. */
  readonly annotations: ReadonlySet<string>;
  /** Converts the values of a parsed line that an event cannot hold, such as booleans and objects. */
  convertValues(parsed: Json): Json;
  /** Returns true only if `accept` would leave the record unchanged. */
  isNormal(record: Json): boolean;
  /** Converts a record to an event in place. Returns false if the record is held back until `release`. */
  accept(record: Json, text: string, line: number, clock: EventClock): boolean;
  /** Yields the events that were held back, in order, and then reports how the records were converted. */
  release(sink: RecordSink): Iterable<LocatedRecord>;
}
