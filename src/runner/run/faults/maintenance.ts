/** Repeats a target's maintenance operation until a fault is injected, so that the fault may interrupt it. */
import { describeError } from '../../../base/client-error.ts';
import { redact } from '../../../base/secrets.ts';
import { waitAtMost, waitUntil } from '../../../base/timers.ts';

/** The calls of a maintenance operation before one fault, or in the background. They never affect the verdict, because faults make them fail. */
export interface MaintenanceRecord {
  readonly name: string;
  succeeded: number;
  /** The first error, unless the operation's own fault had been injected by then. */
  error?: string;
}

const INTERVAL_MS = 100;
const FIRST_CALL_TIMEOUT_MS = 2000;

/**
 * Updates the record until `isOver` returns true. Resolves after the first call, which shows the operation's disk operations
 * before a breakpoint chooses among them.
 */
export function repeatMaintenance(
  record: MaintenanceRecord,
  perform: () => Promise<void>,
  isOver: () => boolean,
  isInjected: () => boolean,
): Promise<unknown> {
  const called = Promise.withResolvers<void>();
  const attempt = async (): Promise<boolean> => {
    if (isOver()) return true;
    try {
      await perform();
      record.succeeded += 1;
    } catch (error) {
      if (!isOver() && !isInjected()) record.error ??= redact(describeError(error));
    }
    // Some operations continue in the background after their response.
    setTimeout(called.resolve, INTERVAL_MS);
    return isOver();
  };
  const repeating = waitUntil(attempt, { intervalMs: INTERVAL_MS });
  return waitAtMost(FIRST_CALL_TIMEOUT_MS, Promise.race([called.promise, repeating]));
}
