/** Runs tasks concurrently and yields their results in input order. */

/** The number of results per concurrent worker that may be buffered while an earlier result is pending. */
const BUFFERED_RESULTS_PER_WORKER = 8;

/**
 * Runs `work` for every item on `lanes` concurrent workers (at least 1), and yields the results in item order. Each
 * worker takes the next item as soon as it is free, unless too many results are buffered. If `work` rejects, the
 * generator throws the error of the earliest failed item. No new work starts after a failure or after the consumer
 * stops.
 */
export async function* mapConcurrently<T, R>(
  items: readonly T[],
  lanes: number,
  work: (item: T, lane: number) => Promise<R>,
): AsyncGenerator<R, void> {
  const results: Promise<R>[] = [];
  const idleWorkers = Array.from({ length: lanes }, (_, i) => lanes - 1 - i);
  let consumedCount = 0;
  let stopped = false;
  const startTasks = (): void => {
    while (
      !stopped &&
      results.length < Math.min(items.length, consumedCount + BUFFERED_RESULTS_PER_WORKER * lanes)
    ) {
      const lane = idleWorkers.pop();
      if (lane === undefined) return;
      const result = work(items[results.length] as T, lane);
      results.push(result);
      const onSettled = (failed: boolean): void => {
        idleWorkers.push(lane);
        stopped ||= failed;
        startTasks();
      };
      result.then(
        () => onSettled(false),
        () => onSettled(true),
      );
    }
  };
  try {
    startTasks();
    while (consumedCount < results.length) {
      const result = await (results[consumedCount] as Promise<R>);
      consumedCount++;
      startTasks();
      yield result;
    }
  } finally {
    stopped = true;
  }
}
