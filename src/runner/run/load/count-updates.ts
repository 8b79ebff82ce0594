/** Counts the updates of a run and how many of them contended, which is what gives its check a chance to fail. */
import type { Value } from '../../../base/operation.ts';
import { isResponse } from '../../../base/outcomes.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import { isUnserved } from '../../clients/count-races.ts';
import { type Classify, createClassifier, listWrittenKeys } from '../../clients/updates.ts';
import type { Workload } from '../../clients/workload.ts';

export interface UpdateCounts {
  /** The updates that got a response, including those whose condition did not hold. */
  readonly responded: number;
  /** The updates that changed data. */
  readonly succeeded: number;
  /** The successful updates during which another client tried to update the same key. */
  readonly contended: number;
}

interface Attempt {
  readonly start: number;
  readonly end: number;
  readonly completion: HistoryEvent;
  readonly keys: readonly Value[];
  readonly changed: boolean;
}

export function countUpdates(
  events: readonly HistoryEvent[],
  workload: Pick<Workload, 'isUpdate'>,
): UpdateCounts {
  const attempts = listAttempts(events, createClassifier(workload, events));
  return {
    responded: attempts.filter(({ completion }) => isResponse(completion.f, completion)).length,
    succeeded: attempts.filter(({ changed }) => changed).length,
    contended: findOverlapping(attempts).filter(({ changed }) => changed).length,
  };
}

/** Returns the operations that may write and that reached the system, in the order of their completions. */
function listAttempts(events: readonly HistoryEvent[], classify: Classify): Attempt[] {
  const invocations = new Map<HistoryEvent['process'], HistoryEvent>();
  const attempts: Attempt[] = [];
  for (const event of events) {
    if (event.type === 'invoke') {
      invocations.set(event.process, event);
      continue;
    }
    const invocation = invocations.get(event.process) as HistoryEvent;
    if (classify(invocation) === 'read' || invocation.final === true || isUnserved(event)) continue;
    const keys = listWrittenKeys(invocation);
    const changed = classify(event) === 'update';
    attempts.push({ start: invocation.index, end: event.index, completion: event, keys, changed });
  }
  return attempts;
}

function findOverlapping(attempts: readonly Attempt[]): Attempt[] {
  const overlapping = new Set<Attempt>();
  // Each key keeps the attempts that overlap no other yet, and the end of its latest attempt.
  const byKey = new Map<Value, { alone: Attempt[]; end: number }>();
  for (const attempt of attempts)
    for (const key of attempt.keys) {
      const earlier = byKey.getOrInsertComputed(key, () => ({ alone: [], end: -1 }));
      while ((earlier.alone.at(-1)?.end ?? -1) > attempt.start)
        overlapping.add(earlier.alone.pop() as Attempt);
      if (earlier.end > attempt.start) overlapping.add(attempt);
      else earlier.alone.push(attempt);
      earlier.end = attempt.end;
    }
  return [...overlapping];
}
