/** Runs tasks concurrently and yields their results in input order. */

/** The number of results per lane that may be buffered while waiting for earlier ones. */
const AHEAD = 8;

/**
 * Runs `work` for every item with a concurrency of `lanes` (at least 1), and yields the results in item order. Each
 * lane runs one item at a time and takes the next as soon as it is free, unless too many results are buffered. If
 * `work` rejects, this rejects with the error of the earliest failed item. No new work starts after a failure or after
 * the consumer stops.
 */
export async function* mapConcurrently<T, R>(
  items: readonly T[],
  lanes: number,
  work: (item: T, lane: number) => Promise<R>,
): AsyncGenerator<R, void> {
  const results: Promise<R>[] = [];
  const free = Array.from({ length: lanes }, (_, i) => lanes - 1 - i);
  let taken = 0;
  let stopped = false;
  const begin = (): void => {
    while (!stopped && results.length < Math.min(items.length, taken + AHEAD * lanes)) {
      const lane = free.pop();
      if (lane === undefined) return;
      const result = work(items[results.length] as T, lane);
      results.push(result);
      const ended = (failed: boolean): void => {
        free.push(lane);
        stopped ||= failed;
        begin();
      };
      result.then(
        () => ended(false),
        () => ended(true),
      );
    }
  };
  try {
    begin();
    while (taken < results.length) {
      const result = await (results[taken] as Promise<R>);
      taken++;
      begin();
      yield result;
    }
  } finally {
    stopped = true;
  }
}
