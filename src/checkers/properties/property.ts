/**
 * Properties of histories other than linearizability and transactional consistency: what a set, a counter, a queue or
 * a bank must never show. Each is judged in one pass, and a second function verifies the evidence.
 */
import type { Value } from '../../base/operation.ts';
import type { HistoryHeader } from '../../history/event.ts';
import type { Call } from '../calls.ts';
import type { Anomaly } from '../verdict.ts';

/** A history as properties use it. Ranks count the events of all keys, so that calls of different keys compare. */
export interface Calls {
  readonly header: HistoryHeader;
  /** In the order of their invocations. */
  readonly all: readonly Call[];
}

/** The result of one pass. */
export interface Finding {
  /** Number of observations that could have been wrong. If it is 0 the verdict is unknown. */
  readonly observed: number;
  readonly keys: number;
  readonly anomalies: readonly Anomaly[];
  /** Numbers for people, in the order in which they are shown. */
  readonly figures: Readonly<Record<string, number>>;
  /** Why the history cannot be judged, or says too little although something was observed. */
  readonly unfit?: string;
}

/** The finding for a history that cannot be judged, and why. */
export function cannotJudge(why: string): Finding {
  return { observed: 0, keys: 0, anomalies: [], figures: {}, unfit: why };
}

export interface Property {
  /** Its name for `--checker`. */
  readonly name: string;
  /** What it demands, in one line. */
  readonly demands: string;
  /** What a history must contain to be judged. */
  readonly wants: string;
  /** Never throws, whatever operations and answers the history holds. */
  judge(calls: Calls): Finding;
  /**
   * Checks evidence by the definition, from the history alone. Returns what is wrong; undefined: it holds. Absent for
   * properties that find no anomalies.
   */
  verify?(evidence: Evidence): string | undefined;
  /** Copies of the history with one violation each, for every kind that it has a place for. */
  plants?(calls: Calls): readonly Calls[];
}

/** An anomaly with the operations that it names, in its order. */
export interface Evidence {
  readonly calls: Calls;
  readonly anomaly: Anomaly;
  readonly ops: readonly Call[];
  readonly first: Call;
  readonly last: Call;
}

/** The anomaly that these calls show, the most telling one last. `key`: the only key that it concerns. */
export function anomalyOf(
  type: string,
  why: string,
  calls: readonly Call[],
  detail?: Anomaly['detail'],
  key?: number | string,
): Anomaly {
  const operations = calls.map(({ invoke }) => invoke.index);
  return { type, ...(key !== undefined && { key }), why, operations, ...(detail && { detail }) };
}

/** As `anomalyOf`, for an anomaly of one key: that of the last call. */
export function keyAnomaly(
  type: string,
  why: string,
  calls: readonly Call[],
  detail?: Anomaly['detail'],
): Anomaly {
  return anomalyOf(type, why, calls, detail, calls.at(-1)?.invoke.key);
}

/** A copy of the history with another answer to one completed call. */
export function answering(
  calls: Calls,
  at: Call,
  answer: { value?: Value; result?: Value },
): Calls {
  const changed = { ...at, end: { ...(at.end as NonNullable<Call['end']>), ...answer } };
  return { ...calls, all: calls.all.map((call) => (call === at ? changed : call)) };
}
