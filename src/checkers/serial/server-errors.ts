/** Finds the server errors that occur in a race without any fault, but in none of its serial runs. */
import { toLetter } from './normalizer.ts';
import { getSubject, nameSubject, type ScheduledExecution } from './serial-events.ts';
import type { SerialModel } from './serial-model.ts';

export interface ServerError {
  /** For example, `B (publish) ended with HTTP 500`. */
  readonly text: string;
  /** Whether neither a reported conflict nor the delay of the held call can explain it. */
  readonly isDifference: boolean;
}

const SERVER_ERROR = /\b(?:HTTP|status(?: code)?) (5\d\d)\b/i;
/** With these statuses, a server or its gateway reports an overload or a timeout, which holding a call can cause. */
const DELAY_STATUSES: readonly string[] = ['502', '503', '504'];

export function findServerError(
  { calls, schedule, isConflictFree }: ScheduledExecution,
  model: SerialModel,
): ServerError | undefined {
  if (schedule.kind !== 'race') return undefined;
  const before = calls.slice(0, schedule.before.length);
  const racing = calls.slice(before.length);
  const call = racing.find(
    ({ outcome, error = '' }) => outcome === 'info' && SERVER_ERROR.test(error),
  );
  if (call === undefined) return undefined;
  const isErrorFree = (order: typeof racing): boolean => {
    const runs = model.listRuns([...before, ...order]);
    const serial = runs.flatMap((run) => run.calls.slice(before.length));
    return runs.length > 0 && !serial.some(({ error = '' }) => SERVER_ERROR.test(error));
  };
  if (!isErrorFree(racing) || !isErrorFree(racing.toReversed())) return undefined;
  const [, status = ''] = SERVER_ERROR.exec(call.error ?? '') ?? [];
  return {
    text: `${toLetter(calls.indexOf(call))} (${call.action}) ended with HTTP ${status}`,
    isDifference: isConflictFree === true && !DELAY_STATUSES.includes(status),
  };
}

/** Returns one note for each pair of actions that had a server error which is no difference. */
export function describeExcusedErrors(
  executions: readonly ScheduledExecution[],
  model: SerialModel,
): string[] {
  const notes = new Map<string, string>();
  for (const execution of executions) {
    const error = findServerError(execution, model);
    if (error === undefined || error.isDifference) continue;
    const subject = nameSubject(getSubject(execution.schedule));
    notes.set(
      subject,
      `in a race of ${subject}, ${error.text}, which a serialization failure, a deadlock or a timeout may explain`,
    );
  }
  return [...notes.values()];
}
