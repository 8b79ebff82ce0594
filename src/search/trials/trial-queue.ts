/** Runs tasks in the order of their arrival, and as many at once as a `JobLimit` allows. */
import type { JobLimit } from './job-limit.ts';

export class JobQueue {
  readonly #jobs: Pick<JobLimit, 'limit' | 'record'>;
  readonly #waiting: (() => void)[] = [];
  readonly #createdAtMs = performance.now();
  #running = 0;

  constructor(jobs: Pick<JobLimit, 'limit' | 'record'>) {
    this.#jobs = jobs;
  }

  async run<T>(task: () => Promise<T>): Promise<T> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#waiting.push(resolve);
    this.#admit();
    await promise;
    const startMs = performance.now() - this.#createdAtMs;
    try {
      return await task();
    } finally {
      const endMs = performance.now() - this.#createdAtMs;
      // Without a backlog, idle processors do not show that the machine can hold more jobs than the limit.
      if (this.#waiting.length > 0) this.#jobs.record({ startMs, endMs, overloaded: false });
      this.#running--;
      this.#admit();
    }
  }

  #admit(): void {
    for (const start of this.#waiting.splice(0, this.#jobs.limit - this.#running)) {
      this.#running++;
      start();
    }
  }
}
