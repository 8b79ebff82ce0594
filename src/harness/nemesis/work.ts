/**
 * Asynchronous functions that work in both virtual and real time. They are generators that read like async functions,
 * with `yield*` in place of `await`. Results arrive by callback in the simulator and by promise from real processes. A
 * callback resumes the generator synchronously rather than on a later turn of the event loop, which keeps simulated
 * runs deterministic.
 */

type Tell = (value: unknown) => void;
/** Starts an operation and calls exactly one of the callbacks when it finishes, possibly synchronously. */
type Begin = (done: Tell, failed: Tell) => void;

export type Work<T> = Generator<Begin, T, unknown>;

/** Waits until `begin` calls `done`, and returns the value. */
export function* told<T>(
  begin: (done: (value: T) => void, failed: (error: unknown) => void) => void,
): Work<T> {
  return (yield begin as Begin) as T;
}

/** Wraps a synchronous function as work. */
export function now<T>(act: () => T): Work<T> {
  return told((done) => done(act()));
}

export function promised<T>(promise: () => Promise<T>): Work<T> {
  return told((done, failed) => void promise().then(done, failed));
}

/** Runs the work and calls `done` or `failed` when it finishes. */
export function carryOut<T>(
  work: Work<T>,
  done: (value: T) => void,
  failed: (error: unknown) => void,
): void {
  const goOn = (first: () => IteratorResult<Begin, T>): void => {
    let next: (() => IteratorResult<Begin, T>) | undefined = first;
    while (next !== undefined) {
      let result: IteratorResult<Begin, T>;
      try {
        result = next();
      } catch (error) {
        return failed(error);
      }
      if (result.done === true) return done(result.value);
      next = undefined;
      let returned = false;
      const take = (then: () => IteratorResult<Begin, T>): void => {
        if (returned) goOn(then);
        else next = then;
      };
      const fails = (error: unknown): void => take(() => work.throw(error));
      try {
        result.value((value) => take(() => work.next(value)), fails);
      } catch (error) {
        fails(error);
      }
      returned = true;
    }
  };
  goOn(() => work.next());
}

export function promiseOf<T>(work: Work<T>): Promise<T> {
  return new Promise((resolve, reject) => carryOut(work, resolve, reject));
}

/** Runs the works concurrently, like `Promise.allSettled`. */
export function settled<T>(works: readonly Work<T>[]): Work<readonly PromiseSettledResult<T>[]> {
  return told((done) => {
    const results: PromiseSettledResult<T>[] = [];
    let open = works.length;
    if (open === 0) return done(results);
    const over = (i: number, result: PromiseSettledResult<T>): void => {
      results[i] = result;
      if (--open === 0) done(results);
    };
    for (const [i, work] of works.entries())
      carryOut(
        work,
        (value) => over(i, { status: 'fulfilled', value }),
        (reason) => over(i, { status: 'rejected', reason }),
      );
  });
}

/** Runs the works concurrently and waits for all of them. If any failed, throws the error of the first in the list. */
export function* all<T>(works: readonly Work<T>[]): Work<readonly T[]> {
  return (yield* settled(works)).map((result) => {
    if (result.status === 'rejected') throw result.reason;
    return result.value;
  });
}
