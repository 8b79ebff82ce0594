/** How the fast path hands a history over to the general checker, at whatever stage it finds that it must. */

export class Declined extends Error {}

/** Abandons the fast path. `reason` is a clause that `hermes check --verbose` prints. */
export function decline(reason: string): never {
  throw new Declined(reason);
}

/** Returns undefined if `work` declines. */
export function unlessDeclined<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch (error) {
    if (error instanceof Declined) return undefined;
    throw error;
  }
}
