import { setTimeout as sleep } from 'node:timers/promises';
import { UserError } from '../../src/cluster/target-api.ts';

const RETRY_MS = 100;

/**
 * Repeats a step of `setup` while the cluster is still forming. A `UserError` is final. If `signal` aborts, it rejects
 * with the last error.
 */
export async function retry<T>(
  signal: AbortSignal,
  attempt: (count: number) => Promise<T>,
): Promise<T> {
  let cause: unknown;
  for (let count = 0; count === 0 || !signal.aborted; count++) {
    try {
      return await attempt(count);
    } catch (error) {
      if (error instanceof UserError) throw error;
      // An attempt that the deadline cut short says nothing about why the others failed.
      if (!signal.aborted || cause === undefined) cause = error;
      await sleep(RETRY_MS);
    }
  }
  throw cause;
}
