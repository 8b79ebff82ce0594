/**
 * Defines properties other than linearizability and transactional consistency, such as the invariants of sets,
 * counters, queues and bank accounts. Each is checked in one pass, and a separate function verifies the evidence.
 */
import type { Value } from '../../base/operation.ts';
import type { HistoryHeader, NemesisEvent } from '../../history/event.ts';
import type { Call, KeyName } from '../calls.ts';
import type { KeyAccess, Unreadable } from '../unreadable.ts';
import type { Anomaly } from '../verdict.ts';

/**
 * A history as a list of operations. Their `call` and `ret` positions count the events of all keys, so operations on
 * different keys can be compared in time.
 */
export interface Calls {
  readonly header: HistoryHeader;
  /** All operations of the history, in invocation order. */
  readonly all: readonly Call[];
  readonly nemesis?: readonly NemesisEvent[];
  /** Returns whether an unreadable operation could have refuted an anomaly, which must then not be reported. */
  readonly isRefutable?: (type: string, last: Call) => boolean;
}

/** The result of checking a property. */
export interface PropertyOutcome {
  /** The number of observations that could have violated the property. The verdict is unknown if it is 0. */
  readonly observed: number;
  readonly keys: number;
  /** The anomalies to report, which may be only the first few (`findings.ts`). */
  readonly anomalies: readonly Anomaly[];
  /** The metrics to report, in display order. */
  readonly figures: Readonly<Record<string, number>>;
  /** The reason why the history cannot be checked or is inconclusive despite its observations. */
  readonly inapplicable?: string;
  /** The reason why the verdict depends on an assumption, with the flag that states it. */
  readonly ambiguity?: string;
}

/** Returns the result for a history that the property does not apply to. */
export function notCheckable(why: string): PropertyOutcome {
  return { observed: 0, keys: 0, anomalies: [], figures: {}, inapplicable: why };
}

export interface Property extends KeyAccess {
  /** The name by which `--checker` selects the property. */
  readonly name: string;
  /** A one-line statement of the property. */
  readonly demands: string;
  /** A sentence that tells the user which operations a history must contain for the property to apply. */
  readonly requires: string;
  /** Set if the property parses values as Jepsen records them, so that keys and names must not be normalized. */
  readonly rawValues?: true;
  /** Lists the operations that the property cannot interpret. They prevent a pass, and `check` never receives them. */
  findUnreadable?(calls: Calls): readonly Unreadable[];
  /**
   * Returns whether an unreadable operation on the same key could have refuted an anomaly, as a later read refutes
   * the loss of an element by returning it. `last` is the last operation of the anomaly.
   */
  mayRefute?(unreadable: Unreadable, type: string, last: Call): boolean;
  /** Checks the property. It must not throw, whatever the history contains. */
  check(calls: Calls): PropertyOutcome;
  /**
   * Confirms a reported anomaly directly from the property's definition. Returns undefined if the anomaly is real, and
   * otherwise the reason why it is not. Properties that report no anomalies omit this method.
   */
  verify?(evidence: Evidence): string | undefined;
  /**
   * Selects the operations that `verify` needs for any of the anomalies, so that it does not scan the whole history for
   * each. By default, it receives all operations.
   */
  selectRelevant?(calls: Calls, evidence: readonly Evidence[]): readonly Call[];
  /** Reduces the history to about `size` operations for the self-check. The default is a prefix. */
  readonly sample?: (calls: Calls, size: number) => Calls;
  /** Returns copies of the history with one injected violation each, for the self-check. */
  mutations?(calls: Calls): readonly Calls[];
}

/** An anomaly together with the operations that it refers to, in the same order. */
export interface Evidence {
  readonly calls: Calls;
  readonly anomaly: Anomaly;
  readonly ops: readonly Call[];
  readonly first: Call;
  readonly last: Call;
}

/**
 * Builds an anomaly from the operations that exhibit it, with the most significant one last. Pass `key` if the anomaly
 * concerns a single key.
 */
export function createAnomaly(
  type: string,
  why: string,
  calls: readonly Call[],
  detail?: Anomaly['detail'],
  key?: number | string,
): Anomaly {
  const operations = calls.map(({ invoke }) => invoke.index);
  return { type, ...(key !== undefined && { key }), why, operations, ...(detail && { detail }) };
}

/** Builds an anomaly that concerns the key of the last of the given operations. */
export function keyAnomaly(
  type: string,
  why: string,
  calls: readonly Call[],
  detail?: Anomaly['detail'],
): Anomaly {
  return createAnomaly(type, why, calls, detail, calls.at(-1)?.invoke.key);
}

/** Names an operation without its value, which may be long, as in `poll on n1 (event 12)`. */
export function nameOperation({ invoke: { f, node, index } }: Call): string {
  return `${f}${node === undefined ? '' : ` on ${node}`} (event ${index})`;
}

/** Returns a copy of the history in which one completed call has a different result. */
export function withResult(
  calls: Calls,
  target: Call,
  result: { value?: Value; result?: Value },
): Calls {
  const changed = { ...target, end: { ...(target.end as NonNullable<Call['end']>), ...result } };
  return { ...calls, all: calls.all.with(calls.all.indexOf(target), changed) };
}

/** Returns the number of distinct keys. A history without keys has one, unless it is empty. */
export function countKeys({ all }: Pick<Calls, 'all'>): number {
  const keys = new Set<KeyName>();
  let last: KeyName | null = null;
  all.forEach(({ invoke: { key } }) => {
    if (key !== last) keys.add((last = key));
  });
  return keys.size;
}

/** Caches the result of a function for each list of calls. The function must not depend on the header. */
export function oncePerHistory<T extends object>(
  compute: (calls: Calls) => T,
): (calls: Calls) => T {
  const cache = new WeakMap<Calls['all'], T>();
  return (calls) => {
    const result = cache.get(calls.all) ?? compute(calls);
    cache.set(calls.all, result);
    return result;
  };
}
