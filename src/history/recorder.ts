/**
 * The recorder is the only writer of a history, and therefore determines the order of its events.
 *
 * Events receive an index and a timestamp when they are recorded, and are kept in memory for the check after the run.
 * They are serialized and written in batches, off the critical path of the operations. Batches are written
 * sequentially, so after a crash the file contains a prefix of the run. Every prefix is a well-formed history, in which
 * the pending operations are indeterminate. Values are copied, because their owner may change them afterwards.
 */
import { copySorted } from '../base/json.ts';
import type { NodeName, Op, Outcome, Value } from '../base/operation.ts';
import type { UserError } from '../base/user-error.ts';
import { type BatchWriter, openWriter } from './batch-writer.ts';
import {
  type FinalSample,
  hasObserver,
  type History,
  type HistoryEvent,
  type HistoryHeader,
  type NemesisEvent,
  type ObserverEvent,
} from './event.ts';

export interface RecorderOptions {
  /** The path of `history.jsonl`, which must not exist yet. If absent, the history is kept only in memory. */
  readonly path?: string;
  /** The header to write as the first line of the history. The recorder adds the format version `hermes: 1`. */
  readonly header?: Omit<HistoryHeader, 'hermes'>;
  /**
   * Returns the nanoseconds since the start of the run as a nondecreasing integer. The recorder uses no other clock.
   */
  nowNs(): number;
  /**
   * A callback that is invoked once if the history file can no longer be written. Recording then continues in memory.
   */
  onError?(error: UserError): void;
  /** Converts each event to the form in which it is written. The history in memory keeps the original. */
  readonly toStored?: ((event: object) => object) | undefined;
  /** Called just before the event with this index is added to the history. */
  readonly beforeEvent?: ((index: number, history: History) => void) | undefined;
}

/**
 * The value of one key on one replica at the end of a run, without the index, time and `process` that the recorder
 * adds.
 */
export type FinalReport = Omit<FinalSample, 'index' | 'process' | 'f' | 'time'>;

/** Creates the history file and writes its header. Throws a `UserError` if the file cannot be written. */
export async function openRecorder(options: RecorderOptions): Promise<Recorder> {
  const header: HistoryHeader = { hermes: 1, ...options.header };
  const writer =
    options.path === undefined ? undefined : await openWriter(options.path, options.onError);
  writer?.push(header);
  await writer?.flush();
  return new Recorder(header, options, writer);
}

/** Creates a recorder that writes no file. */
export function recordInMemory(options: Pick<RecorderOptions, 'header' | 'nowNs'>): Recorder {
  return new Recorder({ hermes: 1, ...options.header }, options, undefined);
}

/** Returns the lines that a recorder writes for a history. */
export function formatRecording({
  header,
  events,
  nemesis,
  final = [],
  observer = [],
}: History): string[] {
  const all = [...events, ...nemesis, ...final, ...observer].sort((a, b) => a.index - b.index);
  return [header, ...all].map((line) => `${JSON.stringify(line)}\n`);
}

export class Recorder {
  /** The history recorded so far. Its arrays grow while the run continues. */
  readonly history: History;
  readonly #events: HistoryEvent[] = [];
  readonly #nemesis: NemesisEvent[] = [];
  readonly #final: FinalSample[] = [];
  readonly #observer: ObserverEvent[] = [];
  readonly #nowNs: () => number;
  readonly #writer: BatchWriter | undefined;
  readonly #toStored: RecorderOptions['toStored'];
  readonly #beforeEvent: RecorderOptions['beforeEvent'];
  #index = 0;
  #time = 0;

  constructor(header: HistoryHeader, options: RecorderOptions, writer: BatchWriter | undefined) {
    this.#nowNs = () => options.nowNs();
    this.#writer = writer;
    this.#toStored = options.toStored;
    this.#beforeEvent = options.beforeEvent;
    this.history = {
      header,
      events: this.#events,
      nemesis: this.#nemesis,
      final: this.#final,
      ...(hasObserver(header) && { observer: this.#observer }),
    };
  }

  /** Records an invocation and returns the event. Call this before the first byte of the request is sent. */
  invoke(process: number, op: Op, node?: NodeName): HistoryEvent {
    return this.#client(
      {
        index: this.#nextIndex(),
        process,
        type: 'invoke',
        f: op.f,
        key: op.key,
        value: copySorted(op.value),
        ...(op.id !== undefined && { id: op.id }),
        ...(op.final === true && { final: true }),
        ...(op.current === true && { current: true }),
        time: this.#now(),
      },
      node,
    );
  }

  /**
   * Records a completion. Call this once, with the event that `invoke` returned, after the last byte of the response
   * has been read.
   */
  complete(invocation: HistoryEvent, outcome: Outcome): HistoryEvent {
    const { process, f, key, node } = invocation;
    const value: Value = outcome.type === 'ok' ? copySorted(outcome.value) : invocation.value;
    const event: Mutable<HistoryEvent> = {
      index: this.#nextIndex(),
      process,
      type: outcome.type,
      f,
      ...(key !== undefined && { key }),
      value,
      time: this.#now(),
    };
    if (outcome.type === 'ok') {
      if (outcome.result !== undefined) event.result = copySorted(outcome.result);
    } else {
      event.error = outcome.error;
      if (outcome.type === 'fail' && outcome.unavailable) event.unavailable = true;
      if (outcome.type === 'fail' && outcome.observed !== undefined)
        event.observed = copySorted(outcome.observed);
    }
    return this.#client(event, node);
  }

  /**
   * Records a nemesis event, such as `start partition` before a fault is injected or `stop partition` after it is
   * healed.
   */
  nemesis(f: string, value: NemesisEvent['value']): NemesisEvent {
    const event: NemesisEvent = {
      index: this.#nextIndex(),
      process: 'nemesis',
      type: 'info',
      f,
      value,
      time: this.#now(),
    };
    this.#nemesis.push(event);
    this.#write(event);
    return event;
  }

  /** Records an observation. The header must list the assertions that it concerns. */
  observe(f: string, value: object, key?: number): void {
    const event: ObserverEvent = {
      index: this.#nextIndex(),
      process: 'observer',
      type: 'info',
      f,
      ...(key !== undefined && { key }),
      value,
      time: this.#now(),
    };
    this.#observer.push(event);
    this.#write(event);
  }

  /** Records the final value of a key on one replica. */
  final(report: FinalReport): FinalSample {
    const sample: FinalSample = {
      index: this.#nextIndex(),
      process: 'final',
      f: 'peek',
      ...report,
      value: copySorted(report.value),
      time: this.#now(),
    };
    this.#final.push(sample);
    this.#write(sample);
    return sample;
  }

  /**
   * Resolves when all recorded events have been passed to the kernel. Throws the error that `onError` received, if any.
   */
  async flush(): Promise<void> {
    await this.#writer?.flush();
  }

  /**
   * Flushes and closes the file. Nothing may be recorded afterwards. This method is idempotent and throws like `flush`.
   */
  async close(): Promise<void> {
    await this.#writer?.close();
  }

  #client(event: HistoryEvent, node: NodeName | undefined): HistoryEvent {
    const eventWithNode: HistoryEvent = node === undefined ? event : { ...event, node };
    this.#events.push(eventWithNode);
    this.#write(eventWithNode);
    return eventWithNode;
  }

  #write(event: object): void {
    this.#writer?.push(this.#toStored?.(event) ?? event);
  }

  #nextIndex(): number {
    this.#beforeEvent?.(this.#index, this.history);
    return this.#index++;
  }

  /** Returns a timestamp that never decreases, even if rounding makes the clock go backward. */
  #now(): number {
    this.#time = Math.max(this.#time, Math.round(this.#nowNs()));
    return this.#time;
  }
}

type Mutable<T> = { -readonly [K in keyof T]: T[K] };
