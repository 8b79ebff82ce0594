/** Collects the anomalies of a Kafka history. One bug can cause thousands, so only a few of each type are explained. */
import type { Call } from '../calls.ts';
import type { Anomaly } from '../verdict.ts';
import type { LogRecord, LogRecords } from './kafka-records.ts';
import { type Calls, createAnomaly } from './property.ts';

/** Jepsen's names for the anomalies, in reporting order. Causes come before the anomalies that they lead to. */
export const LOG_ANOMALIES = [
  'inconsistent-offsets',
  'duplicate',
  'G1a',
  'precommitted-read',
  'G1c',
  'G1c-realtime',
  'lost-write',
  'poll-skip',
  'nonmonotonic-poll',
  'nonmonotonic-send',
  'int-poll-skip',
  'int-nonmonotonic-poll',
  'int-nonmonotonic-send',
  'unseen',
  'unexpected',
] as const;

export type LogAnomalyType = (typeof LOG_ANOMALIES)[number];

/** A record as it appears in `detail.records` of an anomaly. `event` is the index of its operation's invocation. */
export interface CitedRecord extends Pick<LogRecord, 'key' | 'message' | 'offset'> {
  readonly event: number;
}

export function citedRecords({ detail }: Anomaly): readonly CitedRecord[] {
  return (detail?.['records'] ?? []) as readonly CitedRecord[];
}

/** Describes an anomaly, given the up to three records that it cites. */
export type Explanation = (first: LogRecord, second: LogRecord, third: LogRecord) => string;

const EXPLAINED_PER_TYPE = 8;

export class LogFindings {
  readonly #byType = new Map<LogAnomalyType, { count: number; readonly explained: Anomaly[] }>();
  readonly #calls: Calls;
  readonly #records: LogRecords;

  constructor(calls: Calls, records: LogRecords) {
    this.#calls = calls;
    this.#records = records;
  }

  /**
   * Counts an anomaly that the numbered records demonstrate. `explain` receives those records, and is called only for
   * the first few anomalies of each type.
   */
  add(type: LogAnomalyType, numbers: readonly number[], explain: Explanation): void {
    if (this.#isRefutable(type, numbers.at(-1) as number)) return;
    const found = this.#byType.getOrInsertComputed(type, () => ({ count: 0, explained: [] }));
    if (found.count++ >= EXPLAINED_PER_TYPE) return;
    const records = numbers.map((record) => this.#records.at(record));
    const cited = records.map(({ call, key, message, offset }): CitedRecord => ({
      event: call.invoke.index,
      key,
      message,
      offset,
    }));
    const calls = [...new Set(records.map(({ call }) => call))];
    const why = explain(...(records as Parameters<Explanation>));
    found.explained.push(createAnomaly(type, why, calls, { log: records[0]?.key, records: cited }));
  }

  /** An operation without a key may use several logs, so it is presented with the log of the record as its key. */
  #isRefutable(type: LogAnomalyType, record: number): boolean {
    const { isRefutable } = this.#calls;
    if (isRefutable === undefined) return false;
    const { call, key } = this.#records.at(record);
    return isRefutable(type, { ...call, invoke: { key, ...call.invoke } });
  }

  /** Records a dependency cycle. The checker stops at the first cycle, so the count is always 1. */
  addCycle(type: 'G1c' | 'G1c-realtime', cycle: readonly Call[], why: string): void {
    this.#byType.set(type, { count: 1, explained: [createAnomaly(type, why, cycle)] });
  }

  /** Lists the first anomaly of every type, then the second, and so on, so that a truncated list shows all types. */
  anomalies(): Anomaly[] {
    return Array.from({ length: EXPLAINED_PER_TYPE }).flatMap((_, i) =>
      LOG_ANOMALIES.flatMap((type) => this.#byType.get(type)?.explained[i] ?? []),
    );
  }

  /** Returns the number of anomalies of each type that occurred. */
  counts(): Record<string, number> {
    const types = LOG_ANOMALIES.filter((type) => this.#byType.has(type));
    return Object.fromEntries(types.map((type) => [type, this.#byType.get(type)?.count ?? 0]));
  }
}
