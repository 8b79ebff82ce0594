/**
 * Asynchronous functions that work in both virtual and real time. They are generators that read like async functions,
 * with `yield*` in place of `await`. Results arrive by callback in the simulator and by promise from real processes. A
 * callback resumes the generator synchronously rather than on a later turn of the event loop, which keeps simulated
 * runs deterministic.
 */

type Callback = (value: unknown) => void;
/** Starts an operation and calls exactly one of the callbacks when it finishes, possibly synchronously. */
type Starter = (done: Callback, failed: Callback) => void;

export type Work<T> = Generator<Starter, T, unknown>;

/** Waits until `begin` calls `done`, and returns the value. */
export function* fromCallback<T>(
  begin: (done: (value: T) => void, failed: (error: unknown) => void) => void,
): Work<T> {
  return (yield begin as Starter) as T;
}

/** Wraps a synchronous function in a `Work` generator. */
export function fromSync<T>(act: () => T): Work<T> {
  return fromCallback((done) => done(act()));
}

export function fromPromise<T>(promise: () => Promise<T>): Work<T> {
  return fromCallback((done, failed) => void promise().then(done, failed));
}

/** Runs a `Work` generator and calls `done` or `failed` when it finishes. */
export function runWork<T>(
  work: Work<T>,
  done: (value: T) => void,
  failed: (error: unknown) => void,
): void {
  const advance = (first: () => IteratorResult<Starter, T>): void => {
    let next: (() => IteratorResult<Starter, T>) | undefined = first;
    while (next !== undefined) {
      let result: IteratorResult<Starter, T>;
      try {
        result = next();
      } catch (error) {
        return failed(error);
      }
      if (result.done === true) return done(result.value);
      next = undefined;
      let returned = false;
      const resume = (continuation: () => IteratorResult<Starter, T>): void => {
        if (returned) advance(continuation);
        else next = continuation;
      };
      const onError = (error: unknown): void => resume(() => work.throw(error));
      try {
        result.value((value) => resume(() => work.next(value)), onError);
      } catch (error) {
        onError(error);
      }
      returned = true;
    }
  };
  advance(() => work.next());
}

/** Starts work in the background, and returns a function that waits for its result. */
export function startWork<T>(work: Work<T>): () => Work<T> {
  let result: PromiseSettledResult<T> | undefined;
  const waiting: (() => void)[] = [];
  const settle = (outcome: PromiseSettledResult<T>): void => {
    result = outcome;
    for (const resume of waiting) resume();
  };
  runWork(
    work,
    (value) => settle({ status: 'fulfilled', value }),
    (reason) => settle({ status: 'rejected', reason }),
  );
  return function* () {
    while (result === undefined) yield* fromCallback<void>((done) => waiting.push(done));
    if (result.status === 'rejected') throw result.reason;
    return result.value;
  };
}

export function toPromise<T>(work: Work<T>): Promise<T> {
  return new Promise((resolve, reject) => runWork(work, resolve, reject));
}

/** Runs several `Work` generators concurrently, like `Promise.allSettled`. */
export function allSettled<T>(tasks: readonly Work<T>[]): Work<readonly PromiseSettledResult<T>[]> {
  return fromCallback((done) => {
    const results: PromiseSettledResult<T>[] = [];
    let pending = tasks.length;
    if (pending === 0) return done(results);
    const onSettled = (i: number, result: PromiseSettledResult<T>): void => {
      results[i] = result;
      if (--pending === 0) done(results);
    };
    for (const [i, work] of tasks.entries())
      runWork(
        work,
        (value) => onSettled(i, { status: 'fulfilled', value }),
        (reason) => onSettled(i, { status: 'rejected', reason }),
      );
  });
}

/**
 * Runs several `Work` generators concurrently and waits for all of them. If any failed, throws the error of the first
 * in the list.
 */
export function* all<T>(tasks: readonly Work<T>[]): Work<readonly T[]> {
  return (yield* allSettled(tasks)).map((result) => {
    if (result.status === 'rejected') throw result.reason;
    return result.value;
  });
}
