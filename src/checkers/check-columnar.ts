/**
 * Checks a columnar register history with zones and the frontier search, without allocating an object per operation.
 * For each anomaly it lists the operations that the general checker must reread to explain it. Anything that it does
 * not support is left to the general checker.
 */
import type { ColumnarHistory } from '../history/columnar/columnar-history.ts';
import type { CheckRequest } from './check.ts';
import { requestedCheckers } from './check-names.ts';
import { checkDivergence } from './divergence.ts';
import { CAS, type Columns, WRITE } from './columns.ts';
import { NEVER } from './calls.ts';
import {
  type KeyCheckOptions,
  type KeyOutcome,
  checkKeyBySearch,
  checkKeyByZones,
} from './check-key-columns.ts';
import {
  type KeySummary,
  type VerdictContext,
  countKey,
  emptySummary,
  buildVerdict,
} from './key-summary.ts';
import { type Conflict, culpritRow, conflictRows } from './linearizability/conflict.ts';
import {
  type MutationPlan,
  mutateInOrder,
  selfCheckKey,
  planMutations,
} from './linearizability/self-check.ts';
import type { SearchPosition } from './linearizability/wgl.ts';
import type { CheckProgress } from './linearizable.ts';
import { type ColumnarKey, splitColumnsByKey } from './split-columns.ts';
import { suspectRows } from './suspect-rows.ts';
import { type Undecided, limitReached } from './undecided.ts';
import type { Anomaly, Verdict } from './verdict.ts';
import { decline, unlessDeclined } from './decline.ts';

/** Invalid keys are reread in full for their explanation, up to this many operations in total. */
const EXPLAIN_MAX = 100_000;
/** The maximum number of operations to reread from a key that is too large to reread in full. */
const SUSPECTS_MAX = 20_000;
/** The models that the columnar check supports. */
const REGISTERS = ['register', 'cas-register'];

export interface ColumnarRequest extends CheckRequest {
  /** Whether to skip building a linearization and running the self-check. */
  readonly verdictOnly?: boolean;
  /**
   * The total number of operations up to which invalid keys are listed in full for explanation. Defaults to 100,000.
   */
  readonly explainMax?: number;
  /** Whether the history's operations may be freed because they are not needed afterwards. */
  readonly last?: boolean;
  /** Whether the history is only a subset of the keys, in which case it is checked even if it has no observations. */
  readonly partial?: boolean;
}

/** Returns the verdict, or undefined if the history needs the general checker. */
export function checkColumnar(
  history: ColumnarHistory,
  request: ColumnarRequest,
): Verdict | undefined {
  return unlessDeclined(() => {
    const check = prepareColumnarCheck(history, request);
    for (const key of check.checkZonesFirst()) check.record(key, check.search(key));
    return check.verdict();
  });
}

/** Prepares the check, or declines if the history cannot be checked in columnar form. */
export function prepareColumnarCheck(
  history: ColumnarHistory,
  request: ColumnarRequest,
): ColumnarCheck {
  const { algorithm = 'auto', verify, partial = false } = request;
  const checkers = request.checkers ?? requestedCheckers(history.header);
  const model = request.model ?? history.header.model;
  if (algorithm === 'wgl') decline('--algorithm wgl was given');
  if (verify === true) decline('--verify was given');
  if (typeof model === 'object' || (model !== undefined && !REGISTERS.includes(model)))
    decline('the model is not a register');
  if (checkers?.includes('linearizable') === false) decline('linearizability was not requested');
  if (checkers?.some((name) => name !== 'linearizable' && name !== 'divergent'))
    decline('additional checkers were requested');
  if (history.n === 0 && !partial) decline('the history has no operations');
  const initial = request.initial ?? history.header.initial ?? null;
  const keys =
    splitColumnsByKey(history, initial, request, request.last) ??
    decline('not all operations are register operations');
  if (!partial && !keys.some(({ columns }) => hasObservation(columns)))
    decline('no operation observed a value');
  const sampled = checkers?.includes('divergent') !== false && history.final.length > 0;
  if (sampled && !replicasAgree(history)) decline('the replica samples differ');
  const options = { algorithm, limits: request.limits ?? {}, prove: request.verdictOnly !== true };
  return new ColumnarCheck(history, keys, request, options, sampled);
}

/** Returns whether all replicas responded to the final reads with the same values. */
function replicasAgree({ final }: ColumnarHistory): boolean {
  const { anomalies, notServed } = checkDivergence(final);
  return anomalies.length === 0 && notServed.length === 0;
}

/**
 * Returns whether any completed operation observed a value, without which no violation is possible. A lone replacement
 * of the initial value is left to the general checker.
 */
function hasObservation({ n, f, operand, ret }: Columns): boolean {
  let done = 0;
  let first = false;
  for (let i = 0; i < n; i++) {
    if (ret[i] === NEVER) continue;
    done++;
    if (f[i] === CAS && operand[i] === 0) first = true;
    else if (f[i] !== WRITE) return true;
    if (first && done > 1) return true;
  }
  return false;
}

/** Returns whether a cas replaced the initial value. */
function replacesInitial({ columns: { f, operand, ret, row }, nameOf }: ColumnarKey): boolean {
  return f.some(
    (each, i) =>
      each === CAS && operand[i] === 0 && ret[i] !== NEVER && nameOf(row[i] as number) === 'cas',
  );
}

/**
 * A columnar check in progress. Zones check the keys that they apply to, and the rest may be searched on any thread.
 */
export class ColumnarCheck {
  readonly keys: readonly ColumnarKey[];
  readonly #history: ColumnarHistory;
  readonly #request: ColumnarRequest;
  readonly #options: Omit<KeyCheckOptions, 'selfCheck'>;
  readonly #sampled: boolean;
  readonly #outcomes: (KeyOutcome | undefined)[];
  readonly #mutationPlan: MutationPlan;
  #done = 0;
  #invalid = false;

  constructor(
    history: ColumnarHistory,
    keys: readonly ColumnarKey[],
    request: ColumnarRequest,
    options: Omit<KeyCheckOptions, 'selfCheck'>,
    sampled: boolean,
  ) {
    this.#history = history;
    this.keys = keys;
    this.#request = request;
    this.#options = options;
    this.#sampled = sampled;
    this.#outcomes = keys.map(() => undefined);
    const share = history.allKeys ? keys.length / history.allKeys : 1;
    this.#mutationPlan = planMutations(
      keys.map(({ columns }) => columns.n),
      share,
    );
  }

  /** The event index of each row's invocation. */
  get event(): Int32Array {
    return (this.keys[0] as ColumnarKey).event;
  }

  /** Checks the keys that zones apply to, and returns the remaining ones. */
  checkZonesFirst(): number[] {
    return [...this.keys.keys()].filter((key) => {
      const outcome = checkKeyByZones(this.#key(key).columns, this.optionsFor(key));
      if (outcome !== undefined) this.record(key, outcome);
      return outcome === undefined;
    });
  }

  /** Searches one key in this thread, calling `meanwhile` periodically. */
  search(key: number, meanwhile?: () => void): KeyOutcome {
    const { onProgress } = this.#request;
    const onReached = (at: SearchPosition): void => {
      onProgress?.(this.#progress(key, at));
      meanwhile?.();
    };
    return checkKeyBySearch(this.#key(key).columns, this.optionsFor(key), onReached);
  }

  /** Returns the options for checking a key. The self-check is skipped once any key is invalid. */
  optionsFor(key: number): KeyCheckOptions {
    const selfCheck = this.#options.prove && !this.#invalid && this.#mutationPlan.required.has(key);
    return { ...this.#options, selfCheck };
  }

  record(key: number, outcome: KeyOutcome): void {
    this.#outcomes[key] = outcome;
    this.#done++;
    if (outcome.result.type !== 'invalid' || this.#invalid) return;
    this.#invalid = true;
    const found = this.verdict();
    if (found?.valid !== false) return;
    const anomalies = found.anomalies.map((anomaly) => ({ ...anomaly, optional: [] }));
    const so = { done: this.#done, of: this.keys.length, found: { ...found, anomalies } };
    this.#request.onProgress?.(so);
  }

  #progress(key: number, { at, width }: SearchPosition): CheckProgress {
    const event = this.event[at] as number;
    return { done: this.#done, of: this.keys.length, key: this.#key(key).key, event, width };
  }

  /** Returns the verdict on the keys checked so far, or undefined if they need the general checker. */
  verdict(): Verdict | undefined {
    return unlessDeclined(() => buildVerdict(this.sum(), this.context));
  }

  /** The context that is needed, in addition to the summary, to build a verdict. */
  get context(): VerdictContext {
    const { final, reads, nils } = this.#history;
    const silent = this.#request.nilRead === 'any' ? nils : 0;
    const sampled = this.#sampled ? new Set(final.map(({ key }) => key)).size : 0;
    return { reads, silent, sampled, selfCheckSkipped: !this.#options.prove };
  }

  /** Summarizes the keys checked so far, or declines if the result cannot be verified. */
  sum(): KeySummary {
    const sum = emptySummary(this.#history.n, this.keys.length);
    const { initial = this.#history.header.initial ?? null } = this.#request;
    sum.beganEmpty = initial === null && this.keys.some(replacesInitial);
    const conflicts: [number, Conflict][] = [];
    for (const [key, outcome] of this.#outcomes.entries()) {
      if (outcome === undefined) continue;
      const { result } = outcome;
      countKey(sum, outcome);
      if (result.type === 'invalid') conflicts.push([key, result.conflict]);
      else if (result.type === 'undecided' || result.type === 'lost')
        sum.undecided.push(this.#undecided(key, result));
      else if (result.type !== 'valid') decline('the result for a key could not be verified');
    }
    if (conflicts.length > 0) return { ...sum, anomalies: this.#anomalies(conflicts) };
    if (sum.undecided.length > 0 || !this.#options.prove) return sum;
    const power = mutateInOrder(this.#mutationPlan, (key) => {
      const { by, power: known } = this.#outcomes[key] as KeyOutcome;
      const { columns } = this.#key(key);
      return known ?? selfCheckKey({ by, result: { type: 'valid', order: [] }, columns });
    });
    if (power.found < power.planted) decline('the self-check missed a violation');
    return { ...sum, ...power };
  }

  #key(key: number): ColumnarKey {
    return this.keys[key] as ColumnarKey;
  }

  #undecided(at: number, result: ResultOfType<'undecided' | 'lost'>): Undecided {
    const { key, nameOf } = this.#key(at);
    if (result.type === 'undecided')
      return limitReached(
        key,
        { f: nameOf(result.at), index: this.event[result.at] as number },
        result,
      );
    const { reason, why, at: last } = result;
    const detail = last && { event: this.event[last.at] as number, width: last.width };
    return { key, reason, why, detail };
  }

  /** Builds the anomalies. Each lists all operations of its key, until the total reaches the limit. */
  #anomalies(conflicts: readonly (readonly [number, Conflict])[]): Anomaly[] {
    let budget = this.#request.explainMax ?? EXPLAIN_MAX;
    return conflicts.map(([at, conflict]) => {
      const key = this.#key(at);
      const whole = key.operations <= budget;
      if (whole) budget -= key.operations;
      return this.#anomaly(key, conflict, whole);
    });
  }

  /** Builds a preliminary anomaly from the columns, listing the operations to reread. */
  #anomaly(checkedKey: ColumnarKey, conflict: Conflict, whole: boolean): Anomaly {
    const { key, columns, operations, failed, event } = checkedKey;
    const row = culpritRow(conflict);
    const named = new Set([row, ...conflictRows(conflict)]);
    const more = whole ? [...columns.row] : suspectRows(columns, [...named], SUSPECTS_MAX);
    // A value with no writer may come from a failed write.
    const failedWrites =
      (whole || conflict.kind === 'phantom') && failed.length <= EXPLAIN_MAX ? failed : [];
    const i = columns.row.indexOf(row);
    const value =
      columns.values[(columns.f[i] === CAS ? columns.newValue : columns.operand)[i] as number];
    const status = columns.ret[i] === NEVER ? 'indeterminate' : 'completed';
    return {
      type: 'nonlinearizable',
      ...(key !== undefined && { key }),
      why: `No linearization explains the ${checkedKey.nameOf(row)} (${JSON.stringify(value)}, ${status}) at event ${event[row]}.`,
      operations: [...named].map((each) => event[each] as number),
      optional: [...(more ?? []), ...failedWrites]
        .filter((r) => !named.has(r))
        .map((r) => event[r] as number),
      detail: { event: event[row] as number, of: operations, ...(whole && { whole }) },
    };
  }
}

type ResultOfType<T> = Extract<KeyOutcome['result'], { readonly type: T }>;
