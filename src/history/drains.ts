/**
 * Rewrites the `drain` operations of Jepsen's older queue tests, which record their dequeues individually while the
 * drain itself is open. The Disque test invokes each dequeue inside one drain. The RabbitMQ test invokes a drain for
 * each element, and completes it as a dequeue.
 */
import type { HistoryEvent } from './event.ts';
import { isEmptyDequeue, mayBeUnacknowledged } from './normalize/empty-dequeues.ts';

type Process = HistoryEvent['process'];

interface RunningDrain {
  readonly invoke: HistoryEvent;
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
  start(invoke: HistoryEvent): void {
    this.#running.set(invoke.process, { invoke });
    this.#replacements.set(invoke, undefined);
  }

  /** Records the completion of a dequeue, which may be inside a drain. */
  observe(completion: HistoryEvent): void {
    const drain = this.#running.get(completion.process);
    if (drain !== undefined) drain.last = completion;
  }

  /** Turns the invocation of a drain that completed as a dequeue into that of a dequeue. */
  asDequeue(invoke: HistoryEvent): HistoryEvent {
    const dequeue: HistoryEvent = { ...invoke, f: 'dequeue', final: true };
    this.#replacements.set(invoke, dequeue);
    return dequeue;
  }

  /**
   * Ends the running drain of the completion's process. A successful drain found the queue empty, unless its last
   * dequeue ended in an error. If no dequeue says so, the drain is kept as one that does, in a process of its own.
   */
  end(completion: HistoryEvent): void {
    const { invoke, last } = this.#running.get(completion.process) as RunningDrain;
    this.#running.delete(completion.process);
    this.#replacements.set(completion, undefined);
    if (completion.type !== 'ok' || last === undefined) return;
    if (isEmptyDequeue(last) || mayBeUnacknowledged(last)) return;
    const dequeue = { ...invoke, process: `${invoke.process}/drain`, f: 'dequeue' };
    const { index, time } = completion;
    this.#replacements.set(invoke, { ...dequeue, final: true });
    this.#replacements.set(completion, { ...dequeue, index, time, type: 'fail', error: 'empty' });
  }

  rewrite(events: readonly HistoryEvent[]): readonly HistoryEvent[] {
    const replacements = this.#replacements;
    if (replacements.size === 0) return events;
    return events.flatMap((event) =>
      replacements.has(event) ? (replacements.get(event) ?? []) : event,
    );
  }
}
