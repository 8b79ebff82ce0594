/** Assigns and validates the indices and times of a history's events. */
import { plural } from '../base/format.ts';
import { describeValue } from './event-values.ts';
import type { Json } from './formats/record-sink.ts';

export class EventClock {
  /** The number of times that decreased and were raised to the previous time. */
  clampedTimes = 0;
  /** Whether an event after the first had an index that exceeds the previous one. */
  hasIndices = false;
  /** The first 64-bit time, to which the others are relative. */
  origin: bigint | undefined;
  readonly #external: boolean;
  readonly #reject: (why: string) => never;
  #index = -1;
  #time = 0;

  /** If `external` is set, invalid indices and times are repaired instead of being passed to `reject`. */
  constructor(external: boolean, reject: (why: string) => never) {
    this.#external = external;
    this.#reject = reject;
  }

  /** A shortcut for `assign`. Returns false, without any effect, if the index or the time is invalid. */
  assignIfRegular(json: Json): boolean {
    const { index = this.#index + 1, time = this.#time } = json as {
      index?: number;
      time?: number;
    };
    if (!Number.isSafeInteger(index) || index <= this.#index) return false;
    if (!Number.isFinite(time) || time < this.#time) return false;
    this.hasIndices ||= json['index'] !== undefined && this.#index >= 0;
    json['index'] = this.#index = index;
    json['time'] = this.#time = time;
    return true;
  }

  /** Returns whether an event's index decreases, or its time if it has no index. */
  goesBack({ index, time }: Json): boolean {
    if (typeof index === 'number') return index <= this.#index;
    return Number(this.#sinceFirst(time) ?? Infinity) < this.#time;
  }

  /** Sets the index and time of an event. Either may be missing in the input, but neither may decrease. */
  assign(json: Json): void {
    json['time'] = this.#sinceFirst(json['time']);
    if (this.#external) this.#repairIndexAndTime(json);
    const { index = this.#index + 1, time = this.#time } = json;
    if (typeof index !== 'number' || !Number.isSafeInteger(index) || index < 0)
      return this.#reject(`"index" is ${describeValue(index)}; expected a non-negative integer.`);
    if (index <= this.#index)
      return this.#reject(`"index" is ${index} after ${this.#index}; event indices must increase.`);
    if (typeof time !== 'number' || !Number.isFinite(time))
      return this.#reject(
        `"time" is ${describeValue(time)}; expected nanoseconds since the run began.`,
      );
    if (time < this.#time)
      return this.#reject(
        `the time decreases from ${this.#time} to ${time}; lines must be in event order.`,
      );
    this.hasIndices ||= json['index'] !== undefined && this.#index >= 0;
    this.#index = index;
    this.#time = time;
    json['index'] = index;
    json['time'] = time;
  }

  /**
   * Converts a 64-bit time, such as nanoseconds since the epoch, to an offset from the first one so that it fits in a
   * double.
   */
  #sinceFirst(time: unknown): unknown {
    if (typeof time !== 'string' || !/^\d{16,}$/.test(time)) return time;
    this.origin ??= BigInt(time);
    return Number(BigInt(time) - this.origin);
  }

  /**
   * Repairs an event from another tool by dropping an invalid index or time, and by raising a decreasing time to the
   * previous one.
   */
  #repairIndexAndTime(json: Json): void {
    const { index, time } = json;
    if (!Number.isSafeInteger(index) || (index as number) <= this.#index) json['index'] = undefined;
    if (typeof time !== 'number' || !Number.isFinite(time)) json['time'] = undefined;
    else if (time < this.#time) {
      this.clampedTimes++;
      json['time'] = this.#time;
    }
  }
}

/** Returns the note that says how many decreasing timestamps were raised to the previous time. */
export function clampedTimesNote(count: number): string {
  const summary = `${plural(count, 'timestamp')} decreased and ${count === 1 ? 'was' : 'were'} clamped`;
  return `${summary}; the order of the lines defines the order of events`;
}
