import { setTimeout as sleep } from 'node:timers/promises';
import { redact, UserError } from '../../src/cluster/target-api.ts';

const RETRY_MS = 100;
/** A rejection is final once it has been repeated for this long and this often, so a stall of the machine is not enough. */
const PERSISTENCE = { ms: 10_000, attempts: 10 };

/** Tells hermes why a hook is still waiting. `signal` is the one that the hook received. */
export function reportRetry(signal: AbortSignal, error: unknown): void {
  signal.dispatchEvent(new CustomEvent('retry', { detail: error }));
}

/**
 * Repeats a step of `setup` while the cluster is still forming. A `UserError` is final. So is a persistent rejection,
 * which is a response of the server that no election or slow start explains. If `signal` aborts, it rejects with the
 * last error.
 */
export async function retry<T>(
  signal: AbortSignal,
  isRejection: (error: unknown) => boolean,
  attempt: (count: number) => Promise<T>,
): Promise<T> {
  let cause: unknown;
  let first = { count: 0, ms: 0 };
  for (let count = 0; count === 0 || !signal.aborted; count++) {
    try {
      return await attempt(count);
    } catch (error) {
      if (error instanceof UserError) throw error;
      const ms = performance.now();
      if (!isRejection(error) || String(error) !== String(cause)) first = { count, ms };
      if (ms - first.ms >= PERSISTENCE.ms && count - first.count >= PERSISTENCE.attempts)
        throw new UserError(
          `the server keeps rejecting the set-up: ${redact((error as Error).message)}`,
          "Check the server's configuration, and the limits of the account.",
        );
      // An attempt that the deadline cut short says nothing about why the others failed.
      if (!signal.aborted || cause === undefined) cause = error;
      reportRetry(signal, cause);
      await sleep(RETRY_MS);
    }
  }
  throw cause;
}
