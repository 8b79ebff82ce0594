/** Converts the records of a history without a header to events, and sorts them if the lines are out of order. */
import { isObject } from '../../../base/json.ts';
import type { EventClock } from '../../event-clock.ts';
import { noOpenOperationMessage } from '../../event-pairer.ts';
import type { Json, RecordSink } from '../../formats/record-sink.ts';
import type { LocatedRecord, RecordImporter } from '../../record-importer.ts';
import type { TimeoutPolicy } from '../../timed-out.ts';
import { jsonRecord } from '../readers/json-events.ts';
import { withNamedMicros } from '../readers/named-micros.ts';
import type { Row } from '../rows/order-by-time.ts';
import { parseTimestamp } from '../rows/timestamps.ts';
import { EventNormalizer } from './event-normalizer.ts';
import { type Order, OutOfOrder, reorder } from '../rows/reorder.ts';

/**
 * With `detect`, the importer throws `OutOfOrder` if the lines are not in order. With a function, it sorts the events
 * (`reorder`). Without either, the lines define the order.
 */
export type Ordering = 'detect' | (() => Order) | undefined;

export class EventImporter implements RecordImporter {
  readonly #normalizer: EventNormalizer;
  readonly #order: Ordering;
  readonly #isPart: boolean;
  /** The records that are held back until they can be sorted. */
  readonly #unsorted: Row[] = [];
  /** The index of the first record, until another one differs from it. */
  #constantIndex: unknown;
  #isFirst = true;

  constructor(timedOut: TimeoutPolicy = 'failed', order?: Ordering, isPart = false) {
    this.#normalizer = new EventNormalizer(timedOut);
    this.#order = order;
    this.#isPart = isPart;
  }

  get annotations(): ReadonlySet<string> {
    return this.#normalizer.annotations;
  }

  convertValues(parsed: Json): Json {
    return Object.values(parsed).some(needsNormalizing)
      ? withNamedMicros(jsonRecord(parsed))
      : parsed;
  }

  isNormal(record: Json): boolean {
    return this.#normalizer.isNormal(record);
  }

  accept(record: Json, text: string, line: number, clock: EventClock): boolean {
    if (this.#isPart || this.#isUnassigned(record['index'], clock)) record['index'] = undefined;
    if (typeof this.#order === 'function') {
      this.#unsorted.push({ record, at: parseTimestamp(record['time']), run: null, text, line });
      return false;
    }
    if (!this.#normalizer.normalize(record, text, line)) return false;
    if (this.#order === 'detect' && clock.goesBack(record)) throw new OutOfOrder();
    return true;
  }

  /** A program that never assigns the index writes its default, such as 0 or −1, in every event. */
  #isUnassigned(index: unknown, clock: EventClock): boolean {
    // Regular events bypass the importer, so only the clock knows whether their indices have increased.
    const isRepeated = index !== undefined && index === this.#constantIndex && !clock.hasIndices;
    this.#constantIndex = this.#isFirst || isRepeated ? index : undefined;
    this.#isFirst = false;
    return isRepeated || index === -1;
  }

  *release(sink: RecordSink): Iterable<LocatedRecord> {
    if (typeof this.#order === 'function')
      for (const row of reorder(this.#unsorted, this.#order, sink.chooseReading))
        if (this.#normalizer.normalize(row.record, row.text, row.line)) yield row;
    const unpaired = this.#normalizer.firstUnpaired;
    if (unpaired !== undefined)
      sink.reject(noOpenOperationMessage(unpaired.record), unpaired.text, unpaired.line);
    yield* this.#normalizer.deferredEvents();
    for (const note of this.#normalizer.notes()) sink.note(note);
  }
}

function needsNormalizing(x: unknown): boolean {
  const hasObject = (item: unknown): boolean =>
    isObject(item) || (Array.isArray(item) && item.some(isObject));
  return typeof x === 'boolean' || isObject(x) || (Array.isArray(x) && x.some(hasObject));
}
