/**
 * Rewrites the `drain` operations of Jepsen's older queue tests, which record their dequeues individually. The Disque
 * test invokes each dequeue inside one drain. The RabbitMQ test invokes a drain for each element and completes it as a
 * dequeue, and then completes the last of those drains again.
 */
import type { HistoryEvent } from './event.ts';
import { isEmptyDequeue, mayBeUnacknowledged } from './conventions/empty-dequeues.ts';

type Process = HistoryEvent['process'];

interface RunningDrain {
  readonly invoke: HistoryEvent;
  /** Whether the dequeues have invocations of their own. */
  readonly isNested: boolean;
  /** The completion of the last dequeue. */
  last?: HistoryEvent;
}

export class Drains {
  readonly #running = new Map<Process, RunningDrain>();
  /** The replacement of each event, or undefined if the event is dropped. */
  readonly #replacements = new Map<HistoryEvent, HistoryEvent | undefined>();

  get isAnyRunning(): boolean {
    return this.#running.size > 0;
  }

  isRunning(process: Process): boolean {
    return this.#running.has(process);
  }

  /** Records that a dequeue was invoked inside the drain. */
  nest(invoke: HistoryEvent): void {
    this.#running.set(invoke.process, { invoke, isNested: true });
    this.#replacements.set(invoke, undefined);
  }

  /** Turns the invocation of a drain that completed as a dequeue into that of a dequeue. */
  asDequeue(invoke: HistoryEvent): HistoryEvent {
    const dequeue: HistoryEvent = { ...invoke, f: 'dequeue', final: true };
    this.#running.set(invoke.process, { invoke, isNested: false });
    this.#replacements.set(invoke, dequeue);
    return dequeue;
  }

  /** Records an event of a process, which may be running a drain. */
  observe(event: HistoryEvent): void {
    const drain = this.#running.get(event.process);
    if (drain === undefined) return;
    if (event.type !== 'invoke') drain.last = event;
    else if (!drain.isNested) this.#running.delete(event.process);
  }

  /** Ends the running drain of the completion's process. */
  end(completion: HistoryEvent): void {
    const { invoke, isNested, last } = this.#running.get(completion.process) as RunningDrain;
    this.#running.delete(completion.process);
    if (isNested) this.#endNested(invoke, last, completion);
    else this.#joinLast(invoke, last as HistoryEvent, completion);
  }

  rewrite(events: readonly HistoryEvent[]): readonly HistoryEvent[] {
    const replacements = this.#replacements;
    if (replacements.size === 0) return events;
    return events.flatMap((event) =>
      replacements.has(event) ? (replacements.get(event) ?? []) : event,
    );
  }

  /** Restores the last invocation of a drain, which then returns the element of its dequeue. */
  #joinLast(invoke: HistoryEvent, last: HistoryEvent, completion: HistoryEvent): void {
    this.#replacements.delete(invoke);
    this.#replacements.set(last, undefined);
    const value = last.type === 'ok' ? [last.value] : [];
    this.#replacements.set(completion, { ...completion, value });
  }

  /**
   * A drain is redundant if its last dequeue found the queue empty. Any other is kept as a dequeue in a process of
   * its own, which finds the queue empty if the drain succeeded, and is indeterminate otherwise.
   */
  #endNested(invoke: HistoryEvent, last: HistoryEvent | undefined, completion: HistoryEvent): void {
    this.#replacements.set(completion, undefined);
    if (last !== undefined && isEmptyDequeue(last)) return;
    const dequeue = { ...invoke, process: `${invoke.process}/drain`, f: 'dequeue' };
    const { index, time, type } = completion;
    const reachedEnd = type === 'ok' && (last === undefined || !mayBeUnacknowledged(last));
    const outcome = reachedEnd
      ? ({ type: 'fail', error: 'empty' } as const)
      : ({ type: 'info' } as const);
    this.#replacements.set(invoke, { ...dequeue, final: true });
    this.#replacements.set(completion, { ...dequeue, index, time, final: true, ...outcome });
  }
}
