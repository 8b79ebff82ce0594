/**
 * The result of a check is valid, invalid or unknown, and the worst of several results wins. A check that crashed,
 * timed out or had nothing to check is unknown.
 */
import type { Value } from '../base/operation.ts';
import type { Comparison } from './serial/comparison.ts';

/** An anomaly, named as in the literature, with evidence that a person can verify. */
export interface Anomaly {
  /** The anomaly type, such as `nonlinearizable`, `divergent`, `crash` or one of Elle's names. */
  readonly type: string;
  /** A few words that tell different causes of the same type apart. They contain no keys, nodes or times. */
  readonly form?: string;
  readonly key?: number | string;
  /** A one-paragraph explanation. */
  readonly why: string;
  /** The event indices of the invocations that suffice to exhibit the anomaly, with the most significant one last. */
  readonly operations: readonly number[];
  /** The operations in the evidence that may or may not have taken effect. */
  readonly optional?: readonly number[];
  readonly detail?: Readonly<Record<string, unknown>>;
}

export type UnknownReason =
  | 'budget'
  | 'memory'
  | 'time'
  | 'nothing-to-check'
  | 'not-applicable'
  | 'ambiguous'
  | 'fault-not-applied'
  | 'beyond-promise'
  | 'aborted-socket'
  | 'unsupported-call'
  | 'initial-check'
  | 'no-response'
  | 'not-served'
  | 'not-settled'
  | 'not-atomic'
  | 'not-confirmed'
  | 'suite-incomplete'
  | 'not-proved'
  | 'not-recovered'
  | 'lost'
  | 'holder-gone'
  | 'unfinished'
  | 'livelock'
  | 'skipped-check'
  | 'crashed-check';

/** The consistency models that a transactional history violates. */
export interface Consistency {
  /** The requested models. */
  readonly asked: readonly string[];
  /** The requested models that are violated. */
  readonly refuted: readonly string[];
  /** `not` lists the weakest violated models, and `alsoNot` the stronger ones that are violated as a result. */
  readonly not: readonly string[];
  readonly alsoNot: readonly string[];
  /**
   * The requested models that were not proved. For an invalid history, it lists the requested models that the checker
   * cannot decide in general.
   */
  readonly incomplete: readonly string[];
  /** For each model that is not proved because the history lacks times or clients, a clause that says which. */
  readonly missingOrders?: Readonly<Record<string, string>>;
  /** Set for an invalid history without times, in which no violation of a real-time order can show. */
  readonly untimed?: true;
  /** For each model that is not proved and has no rule of its own, the weaker models that were checked instead. */
  readonly checkedAs?: Readonly<Record<string, readonly string[]>>;
  /** The number of anomalies of each type, including those that no requested model forbids. */
  readonly found: Readonly<Record<string, number>>;
  /** The assumptions that were made about each key's version order, such as `linearizable-keys`. */
  readonly keyAssumptions?: readonly string[];
}

/** The result and metrics of one property, such as `set`, `counter` or `stats`. */
export interface PropertyResult {
  /** The property's name, as passed to `--checker`. */
  readonly name: string;
  readonly valid: true | false | 'unknown';
  /** A one-line statement of the property. */
  readonly demands: string;
  /** The property's metrics by name. Names that end in `Ms` are in milliseconds. */
  readonly figures: Readonly<Record<string, number>>;
  /** What the property is in a test suite. If it is `unknown`, it was not reached, which does not prevent a pass. */
  readonly inSuite?: 'command' | 'assertion';
}

export interface VerdictBase {
  /** A summary of the algorithms used, such as `zones 9 keys; wgl 1 key`. */
  readonly checker: string;
  readonly operations: number;
  readonly keys: number;
  /** The duration of the check alone, in milliseconds, if the caller measured it. */
  readonly checkMs?: number;
  /** The number of threads that took part in the check, if the caller recorded it. */
  readonly workers?: number;
  readonly consistency?: Consistency;
  /** The results of the property checkers. */
  readonly properties?: readonly PropertyResult[];
  /**
   * Set if only property checkers such as `set` or `bank` ran, so a valid verdict says nothing about linearizability.
   */
  readonly onlyProperties?: true;
  /** For a test file, the comparison of its concurrent and interrupted calls with serial runs. */
  readonly comparison?: Comparison;
  /**
   * Set if a compare-and-set expected nil and succeeded, so the verdict relies on the key having been empty initially.
   */
  readonly beganEmpty?: true;
  /** The verdict that a failed run would have without its anomalies, unless that is a clean pass. */
  readonly remainder?: Remainder;
}

export type Remainder = Pick<Unknown, 'reason' | 'why'> | { readonly weakReason: string };

export interface Valid extends VerdictBase {
  readonly valid: true;
  /** For each key, the event indices of the invocations in linearization order. */
  readonly linearization?: ReadonlyMap<number | string, readonly number[]>;
  /** For transactions, the event indices of the invocations in an equivalent serial order. */
  readonly serialOrder?: Int32Array;
  /**
   * For transactions that read from snapshots, the event indices of the invocations in commit order. The complement
   * `~index` marks the point at which a transaction takes its snapshot.
   */
  readonly commitOrder?: Int32Array;
  /** The number of the operations that succeeded, if the caller has counted them. */
  readonly succeeded?: number;
  /** For transactions, whether the requested models are proved. If false, the check only found no anomaly. */
  readonly proved?: boolean;
  /** The result of the self-check: how many violations were injected, and how many were detected. */
  readonly power?: { readonly planted: number; readonly found: number };
  /**
   * Set if the valid verdict is only weak evidence, for example because the self-check could not inject any violation
   * into the history.
   */
  readonly weak?: boolean;
  /**
   * The reason why the valid verdict is only weak evidence. If `weak` is set without a reason, the self-check could not
   * inject any violation.
   */
  readonly weakReason?: string;
}

export interface Invalid extends VerdictBase {
  readonly valid: false;
  readonly anomalies: readonly Anomaly[];
}

export interface Unknown extends VerdictBase {
  readonly valid: 'unknown';
  readonly reason: UnknownReason;
  /** An explanation of why there is no verdict, and what to try. */
  readonly why: string;
  readonly detail?: Readonly<Record<string, Value>>;
}

export type Verdict = Valid | Invalid | Unknown;

/** Returns the worst verdict: invalid, then unknown, then valid. */
export function worst(verdicts: readonly Pick<Verdict, 'valid'>[]): Verdict['valid'] {
  if (verdicts.some((v) => v.valid === false)) return false;
  return verdicts.length > 0 && verdicts.every((v) => v.valid === true) ? true : 'unknown';
}

/** The limits of a check. They count work rather than time, so that a verdict does not depend on the machine. */
export interface Limits {
  /**
   * The maximum number of configurations that a search may visit. Defaults to one million, plus 200 per operation, or 40
   * with WGL.
   */
  readonly steps?: number;
  /** The maximum working memory in bytes. The command line defaults to a quarter of the machine's memory. */
  readonly bytes?: number;
}
