/** Asks whether a dequeue that returns a list has removed one element, or each element of the list. */
import type { History, HistoryEvent } from '../../../history/event.ts';
import { cellText } from '../../../history/import/rows/row-record.ts';
import { surveyEvents } from '../../../history/survey.ts';
import { itemsOf } from '../../../history/written.ts';
import type { CheckJob } from '../check-types.ts';
import type { Reading } from '../reading.ts';
import { type Operation, listOperations } from './recorded-operations.ts';

export function chooseBatches(history: History, job: CheckJob, reading: Reading): History {
  const { events } = history;
  if (!surveyEvents(events).names.has('dequeue') || !events.some(returnsList)) return history;
  if (job.customCheckers?.length) return history;
  const operations = listOperations(history);
  const enqueues = new Map(
    operations.filter(({ f }) => f === 'enqueue').map((op) => [cellText(op.invoke.value), op]),
  );
  const dequeues = operations.filter(({ f }) => f === 'dequeue');
  const results = dequeues.filter(({ end }) => end.type === 'ok' && end.value !== null);
  const batches = results.filter(
    ({ end }) => returnsList(end) && !enqueues.has(cellText(end.value)),
  );
  const hasElement = ({ end }: Operation): boolean =>
    itemsOf(end.value).some((item) => enqueues.has(cellText(item)));
  if (!batches.some((batch) => hasElement(batch) || itemsOf(batch.end.value).length === 0))
    return history;
  const allowed = ['element', 'batch'] as const;
  // If every result is a list that was never enqueued, none of them can be an element.
  const answers = batches.length === results.length ? (['batch'] as const) : allowed;
  if (reading.choose({ id: 'dequeue:result', answers, allowed }) === 'element') return history;
  reading.facts.add('a dequeue returns a batch');
  const checkers = job.request.checkers ?? history.header.checks ?? ['linearizable'];
  const isFifo =
    job.model === undefined ? checkers.includes('linearizable') : job.model === 'queue';
  if (isFifo && batches.some((batch) => isReordered(batch, enqueues)))
    reading.gaps.push(
      'the elements of a batch are not in the order of their enqueues. Use --model unordered-queue if they need not be.',
    );
  if (isFifo && dequeues.some(({ end }) => end.type === 'info'))
    reading.doubts.push(
      'an indeterminate dequeue may have removed any number of elements. Use --model unordered-queue or --checker total-queue.',
    );
  return { ...history, events: splitBatches(events, batches) };
}

function returnsList({ f, type, value }: HistoryEvent): boolean {
  return f === 'dequeue' && type === 'ok' && Array.isArray(value);
}

/** The dequeues that replace a batch are concurrent, so the models cannot see the order within it. */
function isReordered({ end }: Operation, enqueues: ReadonlyMap<string, Operation>): boolean {
  let lastInvocation = -1;
  return itemsOf(end.value).some((item) => {
    const enqueue = enqueues.get(cellText(item));
    lastInvocation = Math.max(lastInvocation, enqueue?.invoke.index ?? -1);
    return enqueue?.end.type === 'ok' && enqueue.end.index < lastInvocation;
  });
}

/** Replaces each batch with concurrent dequeues of its elements, and an empty one with a dequeue of nil. */
function splitBatches(
  events: readonly HistoryEvent[],
  batches: readonly Operation[],
): HistoryEvent[] {
  const replacements = new Map<HistoryEvent, HistoryEvent[]>();
  for (const { invoke, end } of batches) {
    const [first = null, ...others] = itemsOf(end.value);
    const dequeues = [first, ...others].map((value, i) => ({
      process: i === 0 ? invoke.process : `${invoke.process}#${i + 1}`,
      value,
    }));
    // The dequeues of a batch have no order among themselves, so only the first keeps its place in the client's order.
    const { tiedClient: _, ...concurrent } = invoke;
    replacements.set(
      invoke,
      dequeues.map(({ process }, i) => ({
        ...(i === 0 ? invoke : concurrent),
        process,
        value: null,
      })),
    );
    replacements.set(
      end,
      dequeues.map((dequeue) => ({ ...end, ...dequeue })),
    );
  }
  return events
    .flatMap((event) => replacements.get(event) ?? event)
    .map((event, index) => ({ ...event, index }));
}
