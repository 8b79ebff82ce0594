/** Takes the times of a log's events from the prefixes of their lines. */

/** Matches a date before the first colon. A time in whole seconds is too coarse to show a pause. */
const LINE_DATE = /^[^:]*?(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d)[.,](\d{3})/;

export class LogClock {
  #firstMs: number | undefined;
  #elapsedMs = 0;

  /**
   * Returns the nanoseconds since the first event, or undefined if the line has no date. Threads take the time before they
   * write their lines, so it may decrease slightly, and the order of the lines prevails.
   */
  read(line: string): number | undefined {
    const [, day, time, fraction] = LINE_DATE.exec(line) ?? [];
    const ms = day === undefined ? Number.NaN : Date.parse(`${day}T${time}.${fraction}Z`);
    if (Number.isNaN(ms)) return undefined;
    this.#firstMs ??= ms;
    this.#elapsedMs = Math.max(this.#elapsedMs, ms - this.#firstMs);
    return this.#elapsedMs * 1e6;
  }
}
