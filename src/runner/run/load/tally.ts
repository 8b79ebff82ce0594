/** Running totals of a run: outcomes and latencies by operation, and errors by message. */
import type { NodeName } from '../../../base/operation.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import { count } from '../../../base/format.ts';
import { Histogram } from '../../../base/histogram.ts';
import { isResponse, isSilence } from '../../../base/outcomes.ts';

/** A `mismatch` is a compare-and-set that found a different value, and so acts as a read. */
const OUTCOMES = ['ok', 'mismatch', 'fail', 'info'] as const;
type Outcomes = Record<(typeof OUTCOMES)[number], number>;

/**
 * The number of failed attempts after which an operation is reported as never succeeding. Fewer attempts can all fail
 * by chance, for example during one partition.
 */
const MIN_ATTEMPTS = 20;
/** An HTTP status is the kind of an error, not a detail of it. */
const NUMBER_OR_MARK = /(?<!HTTP \d*)\d+(?:\.\d+)*|#/g;

export interface OperationTally extends Outcomes {
  /** The nanoseconds from invocation to response, for `ok` and `mismatch` outcomes. */
  readonly latency: Histogram;
}

/** The metrics of one operation, as stored in `results.json`. */
export interface OperationMetrics extends Readonly<Outcomes> {
  /** Latencies cover `ok` and `mismatch` outcomes, and are null if there were none. */
  readonly p50Ms: number | null;
  readonly p99Ms: number | null;
  readonly maxMs: number | null;
}

/** An operation that has had no response so far. */
export interface Unanswered {
  readonly operation: string;
  readonly attempts: number;
  readonly lastError: string;
}

export class Tally {
  invoked = 0;
  readonly byOperation = new Map<string, OperationTally>();
  readonly okByNode = new Map<NodeName, number>();
  /** The nodes that rejected their first request and have served none since, each with that first error. */
  readonly rejecting = new Map<NodeName, string>();
  /** The number of errors by message. Messages that differ only in numbers count as one, with `#` where they differ. */
  get errors(): Map<string, number> {
    return new Map([...this.#errors.values()].map(({ text, count }) => [text, count]));
  }

  /** The errors of the failed attempts to connect, in order. */
  readonly connectErrors: string[] = [];
  get connectError(): string | undefined {
    return this.connectErrors.at(-1);
  }

  readonly #asked = new Set<NodeName>();
  readonly #errors = new Map<string, { text: string; count: number }>();
  /** The failed attempts of each operation, or null once the operation has had a response. */
  readonly #unanswered = new Map<string, Unanswered | null>();

  /** The operations that never got a response in at least `MIN_ATTEMPTS` attempts. */
  get unanswered(): Unanswered[] {
    const entries = [...this.#unanswered.values()].filter((entry) => entry !== null);
    return entries.filter(({ attempts }) => attempts >= MIN_ATTEMPTS);
  }

  takeConnectError(text: string): void {
    this.connectErrors.push(text);
    this.#error(text.startsWith('connect') ? text : `connect: ${text}`);
  }

  take(event: HistoryEvent, invocation: HistoryEvent | undefined): void {
    if (event.type === 'invoke' || invocation === undefined) {
      this.invoked += 1;
      return;
    }
    this.#attempt(invocation, event);
    this.#noteRejection(event);
    const tally = this.#operation(event.f);
    const kind = event.type === 'fail' && event.error === 'mismatch' ? 'mismatch' : event.type;
    tally[kind] += 1;
    if (kind === 'ok' || kind === 'mismatch') tally.latency.add(event.time - invocation.time);
    else if (event.error !== undefined) this.#error(event.error);
    if (kind === 'ok' && event.node !== undefined) {
      this.okByNode.set(event.node, (this.okByNode.get(event.node) ?? 0) + 1);
    }
  }

  /** The totals over all operations. */
  get outcomes(): Readonly<Outcomes> {
    const sums = { ok: 0, mismatch: 0, fail: 0, info: 0 };
    for (const tally of this.byOperation.values())
      for (const outcome of OUTCOMES) sums[outcome] += tally[outcome];
    return sums;
  }

  /** Returns the metrics by operation, in order of first appearance. */
  metrics(): Record<string, OperationMetrics> {
    return Object.fromEntries(
      [...this.byOperation].map(([f, { ok, mismatch, fail, info, latency }]) => {
        const ms = (ns: number): number | null =>
          latency.count === 0 ? null : Math.round(ns / 1e3) / 1e3;
        const p50Ms = ms(latency.percentile(50));
        const p99Ms = ms(latency.percentile(99));
        return [f, { ok, mismatch, fail, info, p50Ms, p99Ms, maxMs: ms(latency.max) }];
      }),
    );
  }

  #operation(f: string): OperationTally {
    const make = () => ({ ok: 0, mismatch: 0, fail: 0, info: 0, latency: new Histogram() });
    return this.byOperation.getOrInsertComputed(f, make);
  }

  /**
   * Records whether an operation got a response. Transactions that write are counted separately, so that successful
   * read-only ones cannot hide their failure.
   */
  #attempt({ f, value }: HistoryEvent, completion: HistoryEvent): void {
    const writes =
      f === 'txn' &&
      Array.isArray(value) &&
      value.some((micro) => Array.isArray(micro) && micro[0] !== 'r' && micro[0] !== 'rp');
    const operation = writes ? 'txn with writes' : f;
    const before = this.#unanswered.get(operation);
    if (before === null) return;
    const attempts = (before?.attempts ?? 0) + 1;
    const entry = { operation, attempts, lastError: completion.error ?? '' };
    this.#unanswered.set(operation, isResponse(f, completion) ? null : entry);
  }

  #noteRejection(completion: HistoryEvent): void {
    const { f, node = '', error = '' } = completion;
    if (isResponse(f, completion)) this.rejecting.delete(node);
    else if (!this.#asked.has(node) && !isSilence(error)) this.rejecting.set(node, error);
    this.#asked.add(node);
  }

  #error(text: string): void {
    const kind = text.replaceAll(NUMBER_OR_MARK, '#');
    const entry = this.#errors.getOrInsertComputed(kind, () => ({ text, count: 0 }));
    entry.count += 1;
    if (entry.text === text) return;
    const numbers = entry.text.match(NUMBER_OR_MARK) ?? [];
    let i = 0;
    entry.text = text.replaceAll(NUMBER_OR_MARK, (number) =>
      numbers[i++] === number ? number : '#',
    );
  }
}

/** Formats the outcomes as `ok 1,086`, `mismatch 94`, and so on. */
export function outcomeTexts(outcomes: Readonly<Outcomes>): string[] {
  return OUTCOMES.map((outcome) => `${outcome} ${count(outcomes[outcome])}`);
}
