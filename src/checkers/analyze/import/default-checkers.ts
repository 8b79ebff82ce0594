/**
 * Recognizes the Jepsen and Maelstrom workloads that have a dedicated checker by their characteristic operations:
 * transfers, generated IDs, echoes, drained queues, Kafka's sends and polls, watches, increments that return a map,
 * broadcasts, and final reads after the network has recovered. Maelstrom's sets and counters only have to converge, so
 * they are not checked for linearizability. The choice must not depend on whether the final operations succeeded,
 * because a run whose final reads fail would then get a stricter checker.
 */
import { plural } from '../../../base/format.ts';
import type { Value } from '../../../base/operation.ts';
import type { History, HistoryEvent } from '../../../history/event.ts';
import { asPair } from '../../../history/independent.ts';
import { itemsOf } from '../../../history/written.ts';
import {
  firstUnacknowledged,
  isEmptyDequeue,
} from '../../../history/conventions/empty-dequeues.ts';
import { surveyEvents } from '../../../history/survey.ts';
import type { CheckJob } from '../check-types.ts';
import { isConvergent, isOverridden } from '../logged-options.ts';
import type { Step } from './recorded-operations.ts';

/** Maelstrom heals all faults and waits this long before its final reads. */
const RECOVERY_NS = 10e9;

/** Selects a checker that needs the operations as they were recorded. This choice alone precedes their normalization. */
export function withRawChecker(history: History, job: CheckJob): Step {
  return withChecker(history, findRawChecker(history.events), job);
}

/** Selects the checker that the original tool would use for normalized operations. */
export function withDefaultChecker(history: History, job: CheckJob): Step {
  return withChecker(history, findChecker(history.events, job.jepsenRun?.workload), job);
}

function withChecker(history: History, check: string | undefined, job: CheckJob): Step {
  if (check === undefined) return { history };
  const note = `checked with ${check}, as in Jepsen or Maelstrom (inferred from the operations; override with --model or --checker)`;
  const header = { ...history.header, checks: [check] };
  return { history: { ...history, header }, note: isOverridden(job) ? undefined : note };
}

/** Adapts the operations for which `set-full` was selected to Maelstrom's rules. */
export function withMaelstromSet(history: History, { jepsenRun }: CheckJob): Step | undefined {
  if (history.header.checks?.includes('set-full') !== true) return undefined;
  const hasRecovery = jepsenRun?.workload === 'g-set' || jepsenRun?.workload === 'broadcast';
  const header = hasRecovery ? { ...history.header, recoveryNs: RECOVERY_NS } : history.header;
  let duplicateReads = 0;
  const events = history.events.map((event): HistoryEvent => {
    if (event.f === 'broadcast') return { ...event, f: 'add' };
    // Some languages serialize an empty list as null.
    if (event.f !== 'read' || event.type !== 'ok' || !Array.isArray(event.value ?? []))
      return event;
    const value = deduplicate(itemsOf(event.value));
    if (value.length < itemsOf(event.value).length) duplicateReads++;
    return { ...event, value };
  });
  const note = `${plural(duplicateReads, 'read')} ${duplicateReads === 1 ? 'contains' : 'contain'} a duplicate element, which Maelstrom allows`;
  return { history: { ...history, header, events }, note: duplicateReads > 0 ? note : undefined };
}

function findRawChecker(events: readonly HistoryEvent[]): string | undefined {
  const { names: fs, microNames } = surveyEvents(events);
  if (['send', 'poll'].some((f) => fs.has(f) || microNames.has(f)) && events.some(isLogTransaction))
    return 'kafka';
  if (
    isOnly(fs, 'write', 'watch', 'final-watch') &&
    (fs.has('final-watch') || events.some(hasWatchLog))
  )
    return 'watch-log';
  return fs.has('inc') && isOnly(fs, 'inc', 'read') && isMonotonic(events)
    ? 'monotonic'
    : undefined;
}

function findChecker(
  events: readonly HistoryEvent[],
  workload: string | undefined,
): string | undefined {
  const { names: fs, hasRareField, hasOnlySuccesses } = surveyEvents(events);
  if (fs.has('echo')) return fs.size === 1 ? 'echo' : undefined;
  if (fs.has('generate')) return fs.size === 1 ? 'unique-ids' : undefined;
  if (fs.has('transfer') && isOnly(fs, 'transfer', 'read', 'final-read')) return 'bank';
  if (isOnly(fs, 'read') && events.some(({ type, value }) => type === 'ok' && isBalances(value)))
    return 'bank';
  if (fs.has('drain')) return isOnly(fs, 'enqueue', 'dequeue', 'drain') ? 'total-queue' : undefined;
  const hasFinal = hasRareField && events.some(({ final }) => final === true);
  if (isOnly(fs, 'enqueue', 'dequeue'))
    return hasFinal || (!hasOnlySuccesses && isBrokerQueue(events)) ? 'total-queue' : undefined;
  if (fs.has('broadcast')) return isOnly(fs, 'broadcast', 'read') ? 'set-full' : undefined;
  if (!isOnly(fs, 'add', 'read')) return undefined;
  if (isConvergent(workload)) return workload === 'g-set' ? 'set-full' : 'pn-counter';
  if (!hasFinal) return undefined;
  return isCounter(events) ? 'pn-counter' : 'set-full';
}

/** A counter and a set of numbers have the same invocations, so only the type of a result tells them apart. */
function isCounter(events: readonly HistoryEvent[]): boolean {
  const reads = events.filter(({ f, type }) => f === 'read' && type === 'ok');
  const sample =
    reads.findLast(({ value }) => value !== null) ??
    reads[0] ??
    events.find(({ f }) => f === 'add');
  return typeof sample?.value === 'number';
}

/** Returns whether the event has Kafka's micro-operations, `[send key message]` and `[poll]`. */
function isLogTransaction({ f, value }: HistoryEvent): boolean {
  if (f !== 'send' && f !== 'poll' && f !== 'txn') return false;
  const [name] = itemsOf(itemsOf(value)[0]);
  return name === 'send' || name === 'poll';
}

function hasWatchLog({ f, key, value }: HistoryEvent): boolean {
  return (
    f !== 'write' &&
    key === undefined &&
    itemsOf(value).some((field) => itemsOf(field)[0] === 'log')
  );
}

/** Returns whether increments or reads return a map, unlike those of a counter, which return a number. */
function isMonotonic(events: readonly HistoryEvent[]): boolean {
  return events.some(
    ({ type, value }) => type === 'ok' && Array.isArray(value) && value.every(Array.isArray),
  );
}

/**
 * Returns whether a queue must be checked as a message broker, in which an element may be delivered after a dequeue
 * found none. That is so if its empty dequeues follow Jepsen's convention, or follow an unacknowledged delivery.
 */
function isBrokerQueue(events: readonly HistoryEvent[]): boolean {
  const unacknowledged = firstUnacknowledged(events);
  return events.some(
    (event) =>
      isEmptyDequeue(event) &&
      (event.type === 'fail' || event.index > (unacknowledged.get(event.key) ?? Infinity)),
  );
}

/** Returns whether the value is a list of accounts with their balances. */
function isBalances(value: Value): boolean {
  const accounts = itemsOf(value);
  return accounts.length > 1 && accounts.every((pair) => typeof asPair(pair)?.[1] === 'number');
}

function isOnly(fs: ReadonlySet<string>, ...names: readonly string[]): boolean {
  return [...fs].every((f) => names.includes(f));
}

function deduplicate(elements: readonly Value[]): readonly Value[] {
  const seen = new Map(
    elements.map((element) => [
      typeof element === 'number' ? element : JSON.stringify(element),
      element,
    ]),
  );
  return seen.size === elements.length ? elements : [...seen.values()];
}
