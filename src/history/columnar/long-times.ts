/**
 * Converts 64-bit timestamps, such as nanoseconds since the epoch, to offsets from the first one so that they fit in a
 * double. Timestamps that already fit are unchanged.
 */

/** The number of digits in the low part of a timestamp. */
export const LOW_DIGITS = 9;

export class LongTimes {
  #first: readonly [high: number, low: number] | undefined;

  /** Whether any 64-bit timestamp has been seen. */
  get began(): boolean {
    return this.#first !== undefined;
  }

  /** Returns the offset from the first timestamp, given the high and low digits. */
  since(high: number, low: number): number {
    const [firstHigh, firstLow] = (this.#first ??= [high, low]);
    return (high - firstHigh) * 10 ** LOW_DIGITS + (low - firstLow);
  }

  /** Converts the time field of an event. Any other kind of value is returned unchanged. */
  read(time: unknown): unknown {
    if (typeof time !== 'string' || !/^\d{16,24}$/.test(time)) return time;
    if (Number.isSafeInteger(Number(time))) return Number(time);
    return this.since(Number(time.slice(0, -LOW_DIGITS)), Number(time.slice(-LOW_DIGITS)));
  }
}
