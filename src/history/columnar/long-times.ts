/**
 * Times of 64 bits, as nanoseconds since 1970 are: a double holds what has passed since the first of them. Those that it
 * holds themselves stay as they are.
 */

/** So many digits stand in the lower part of a time. */
export const LOW = 9;

export class LongTimes {
  #first: readonly [high: number, low: number] | undefined;

  /** Was there one? */
  get began(): boolean {
    return this.#first !== undefined;
  }

  /** The time with these digits, in two parts: how much later it is than the first one. */
  since(high: number, low: number): number {
    const [firstHigh, firstLow] = (this.#first ??= [high, low]);
    return (high - firstHigh) * 10 ** LOW + (low - firstLow);
  }

  /** The same of a field of an event; what is no such time as it is. */
  read(time: unknown): unknown {
    if (typeof time !== 'string' || !/^\d{16,24}$/.test(time)) return time;
    if (Number.isSafeInteger(Number(time))) return Number(time);
    return this.since(Number(time.slice(0, -LOW)), Number(time.slice(-LOW)));
  }
}
