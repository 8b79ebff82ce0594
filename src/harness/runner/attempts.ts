/**
 * Work that the verdict does not depend on: files, drawings, cleaning up. If it fails, this is reported beside the
 * verdict and not in its place.
 */
import { reasonOf } from '../../base/file-error.ts';
import { UserError } from '../../base/user-error.ts';

export class Attempts {
  /** What failed, and why: a sentence each, without its full stop. */
  readonly failed: string[] = [];

  /** The result of the work; undefined: it failed. `what` names the work where the error is no `UserError`. */
  async try<T>(what: string, work: () => T | Promise<T>): Promise<T | undefined> {
    try {
      return await work();
    } catch (error) {
      const told = error instanceof UserError ? error.message : `${what}: ${reasonOf(error)}`;
      this.failed.push(told.replace(/\.$/, ''));
      return undefined;
    }
  }
  /** True: it succeeded. */
  async done(what: string, work: () => Promise<void>): Promise<boolean> {
    const all = async (): Promise<true> => work().then(() => true);
    return (await this.try(what, all)) ?? false;
  }
}
