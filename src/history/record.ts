/** Implements `record()`, which records a history from operations that a user's own test performs. */
import { outcomeFromError, outcomeFromValue } from '../base/client-outcome.ts';
import { findNonJson } from '../base/json.ts';
import type { Op, Value } from '../base/operation.ts';
import type { History } from './event.ts';
import { recordInMemory } from './recorder.ts';

export interface Recording<V = Value> {
  /**
   * Runs `f` as one operation of a client and records it. The return value of `f` becomes the value of a read, or the
   * result of any other operation. If `f` throws a `Definite`, the operation is recorded as failed. Any other error
   * makes it indeterminate, except that a read is recorded as failed. In both cases the error is rethrown. A client can
   * have only one pending operation; starting a second one throws a `TypeError`. After an indeterminate operation, the
   * client continues with an unused process id. A value that is not JSON, such as a `Map`, throws a `TypeError`.
   */
  run<T>(client: number, op: Op<unknown>, f: () => Promise<T>): Promise<T>;
  /** The history so far, which grows as operations are recorded. */
  readonly history: History<V>;
}

/** Creates an empty recording. Times are measured from this call with the monotonic clock of the process. */
export function record<V = Value>(): Recording<V> {
  const startedAt = process.hrtime.bigint();
  const recorder = recordInMemory({ nowNs: () => Number(process.hrtime.bigint() - startedAt) });
  /** Maps each client to its current process ID, which changes after an indeterminate operation. */
  const processIds = new Map<number, number>();
  const usedProcessIds = new Set<number>();
  const busyClients = new Set<number>();

  /**
   * Returns a process ID for a client: the client's own number if no process has used it, and otherwise the next unused
   * number.
   */
  const allocateProcessId = (client: number): number => {
    let candidate = client;
    while (usedProcessIds.has(candidate)) candidate += 1;
    usedProcessIds.add(candidate);
    return candidate;
  };

  return {
    history: recorder.history as History<V>,
    async run<T>(client: number, op: Op, f: () => Promise<T>): Promise<T> {
      requireJson(op.value, `the value of ${op.f}`);
      if (busyClients.has(client))
        throw new TypeError(`client ${client} already has a pending operation`);
      busyClients.add(client);
      const processId = processIds.getOrInsertComputed(client, () => allocateProcessId(client));
      const invocation = recorder.invoke(processId, op);
      try {
        const response = await f();
        const outcome = outcomeFromValue(op, response as Value | undefined);
        requireJson(outcome, `the result of ${op.f}`);
        recorder.complete(invocation, outcome);
        return response;
      } catch (thrown) {
        const outcome = outcomeFromError(op, thrown);
        recorder.complete(invocation, outcome);
        if (outcome.type === 'info') processIds.delete(client);
        throw thrown;
      } finally {
        busyClients.delete(client);
      }
    },
  };
}

/** Such values would all have the same JSON text, so a wrong one could pass the check. */
function requireJson(value: unknown, subject: string): void {
  const nonJson = findNonJson(value);
  if (nonJson !== undefined)
    throw new TypeError(`${subject} must be JSON, but contains ${nonJson}`);
}
