/**
 * Runs work that the verdict does not depend on, such as writing files or cleaning up. A failure is reported alongside
 * the verdict instead of replacing it.
 */
import { errorReason } from '../../base/file-error.ts';
import { UserError } from '../../base/user-error.ts';

export class BestEffort {
  /** A sentence for each failure, without its final full stop. */
  readonly failed: string[] = [];

  /**
   * Runs `work` and returns its result, or undefined on failure. `what` describes the work in the message for errors
   * other than a `UserError`.
   */
  async try<T>(what: string, work: () => T | Promise<T>): Promise<T | undefined> {
    try {
      return await work();
    } catch (error) {
      const message = error instanceof UserError ? error.message : `${what}: ${errorReason(error)}`;
      this.failed.push(message.replace(/\.$/, ''));
      return undefined;
    }
  }
  /** Returns whether the work succeeded. */
  async succeeds(what: string, work: () => Promise<void>): Promise<boolean> {
    const runWork = async (): Promise<true> => work().then(() => true);
    return (await this.try(what, runWork)) ?? false;
  }
}
