/** The one definition of an update. A workload supplies it with `isUpdate`, or accepts the default. */
import type { Op, OpName, Value } from '../../base/operation.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Workload } from './workload.ts';

/**
 * What an event does to the data. An `update` is the success of an operation that changed data. An `attempt` is any
 * other event of an operation that may change data, and a `read` is an event of one that cannot.
 */
export type Access = 'read' | 'attempt' | 'update';

export type Classify = (event: HistoryEvent) => Access;

const READS: ReadonlySet<string> = new Set(['read', 'get', 'list', 'poll', 'watch']);
const MICRO_READS: ReadonlySet<Value | undefined> = new Set(['r', 'rp']);

/**
 * Returns the workload's classifier. `isUpdate` accepts only successes, so an operation counts as a read until one with
 * its name has changed data. Pass the `history` of a finished run to classify its earliest events correctly too.
 */
export function createClassifier(
  workload: Pick<Workload, 'isUpdate'>,
  history: readonly HistoryEvent[] = [],
): Classify {
  if (workload.isUpdate === undefined) return classifyByDefault;
  const updating = new Set<OpName>();
  const classify: Classify = (event) => {
    if (event.type !== 'ok' || !workload.isUpdate?.(event))
      return updating.has(event.f) ? 'attempt' : 'read';
    updating.add(event.f);
    return 'update';
  };
  for (const event of history) classify(event);
  return classify;
}

function classifyByDefault(event: HistoryEvent): Access {
  const { f, type, value } = event;
  if (isReadName(f) || listWrittenKeys(event).length === 0) return 'read';
  return type === 'ok' && (f !== 'dequeue' || value !== null) ? 'update' : 'attempt';
}

/** Returns whether the default counts the operations with this name as reads. */
export function isReadName(f: OpName): boolean {
  return READS.has(f);
}

/** Returns the keys that an operation writes, provided that it is an update. */
export function listWrittenKeys({
  f,
  key = 0,
  value,
}: Pick<HistoryEvent, 'f' | 'key' | 'value'>): Value[] {
  if (f !== 'txn' || !Array.isArray(value) || !value.every(Array.isArray)) return [key];
  const writes = (value as readonly (readonly Value[])[]).filter(
    ([name]) => !MICRO_READS.has(name),
  );
  return [...new Set(writes.map((micro) => micro[1] ?? null))];
}

/** Returns whether a client may serve the update from its prefetch buffer, so that it shows nothing about the nodes. */
export function mayBePrefetched({ f }: Pick<Op, 'f'>): boolean {
  return f === 'dequeue';
}
