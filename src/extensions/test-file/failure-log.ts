/** Remembers why each function of a test has failed, for as long as it has never worked. */
import { describeRequestFailure } from './call-errors.ts';

export class FailureLog {
  /** The last error of each function, by a subject such as `the action book`. */
  readonly errors = new Map<string, unknown>();
  readonly #succeeded = new Set<string>();

  async watch<T>(subject: string, call: Promise<T>): Promise<T> {
    try {
      const result = await call;
      this.#succeeded.add(subject);
      this.errors.delete(subject);
      return result;
    } catch (error) {
      if (!this.hasSucceeded(subject)) this.errors.set(subject, error);
      throw error;
    }
  }

  hasSucceeded(subject: string): boolean {
    return this.#succeeded.has(subject);
  }

  describe(): Record<string, string> {
    return Object.fromEntries(
      Array.from(this.errors, ([subject, error]) => [subject, describeRequestFailure(error)]),
    );
  }
}
