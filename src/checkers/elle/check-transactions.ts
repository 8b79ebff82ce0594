/**
 * Checks a transactional history and reports which of the requested consistency models are violated, and by which
 * anomalies. A valid verdict is backed by a proof where one can be found, and by the self-check.
 */
import { capitalize, plural } from '../../base/format.ts';
import type { Value } from '../../base/operation.ts';
import type { History } from '../../history/event.ts';
import { INFO, NIL, OK, type TxnKind, type Txns, WRITE } from '../../history/columnar/txns.ts';
import { MalformedHistory } from '../calls.ts';
import { unknownVerdict } from '../undecided.ts';
import type { Anomaly, Consistency, Verdict, VerdictBase } from '../verdict.ts';
import { type TxnAnalysis, anomaliesAgainst, analyzeTxns } from './analyze.ts';
import {
  DEFAULT_MODEL,
  G_MONOTONIC,
  MODEL_NAMES,
  forbiddenBy,
  summarizeConsistency,
  requestedModels,
  explainUnsupportedModel,
} from './models.ts';
import { findMonotonicCycles } from './monotonic-cycles.ts';
import { checkPredicates } from './check-predicates.ts';
import { expandPredicates, hasPredicateReads } from './predicate-reads.ts';
import { applyInitialValues } from './initial-values.ts';
import { readableEvents } from './readable-events.ts';
import { markUntimed } from './recorded-orders.ts';
import { runTxnSelfCheck } from './self-check.ts';
import { filterMicros } from './sub-history.ts';
import { type ProofOptions, checkerBugVerdict, provePass } from './prove-pass.ts';
import { toTxnColumns, inferKind } from './txns.ts';
import { verifyAnomalies } from './verify-anomaly.ts';
import type { KeyAssumption } from './version-order.ts';

export interface TransactionsRequest extends ProofOptions {
  /** Either `list-append` or `rw-register`. By default it is inferred from the micro-operations. */
  readonly kind?: TxnKind | undefined;
  /** The consistency models to check, named as in Elle. Defaults to strict-serializable. */
  readonly consistencyModels?: readonly string[] | undefined;
  /** The initial value of every key. Defaults to the value in the history's header. Without one, keys start empty. */
  readonly initial?: Value | undefined;
  /** The initial values of individual register keys. */
  readonly initials?: Readonly<Record<string, Value>> | undefined;
}

/**
 * Checks a transactional history. Throws `MalformedHistory` only for histories that the file parsers would have
 * rejected.
 */
export function checkTxnHistory(history: History, request: TransactionsRequest = {}): Verdict {
  const rejection = rejectUnsupportedModels(request);
  if (rejection !== undefined) return rejection;
  const kind = request.kind ?? inferKind(history.events);
  if (kind === undefined)
    return unknownVerdict(
      'nothing-to-check',
      'The history contains no list-append or rw-register transactions.',
    );
  const { initial = history.header.initial } = request;
  const { consistencyModels = requestedModels(history.header) } = request;
  const check = (events: History['events']): Verdict =>
    checkTxnColumns(toTxnColumns(events, kind), { ...request, initial, consistencyModels });
  if (kind === 'rw-register' && hasPredicateReads(history.events)) {
    const expanded = expandPredicates(history.events, request.initials ?? {}, initial ?? null);
    const initials = Object.keys(expanded.initials).length > 0 ? expanded.initials : undefined;
    return checkPredicates(expanded, consistencyModels ?? [DEFAULT_MODEL], (events, models) =>
      checkTxnColumns(toTxnColumns(events, kind), {
        ...request,
        initial,
        initials,
        consistencyModels: models,
      }),
    );
  }
  try {
    return check(history.events);
  } catch (error) {
    const readable =
      error instanceof MalformedHistory ? readableEvents(history.events, kind) : undefined;
    const verdict = readable && check(readable);
    if (verdict?.valid !== false) throw error;
    return {
      ...verdict,
      operations: history.events.filter(({ type }) => type === 'invoke').length,
    };
  }
}

/** Returns an unknown verdict if a requested consistency model is unsupported, because checking it could never fail. */
function rejectUnsupportedModels({
  consistencyModels = [],
}: TransactionsRequest): Verdict | undefined {
  const why = consistencyModels.map(explainUnsupportedModel).find((each) => each !== undefined);
  if (why === undefined) return undefined;
  const names = MODEL_NAMES.join(', ');
  return unknownVerdict('not-applicable', `${capitalize(why)} The supported models are ${names}.`);
}

/** Like `checkTxnHistory`, but for a history in columnar form. */
export function checkTxnColumns(recorded: Txns, request: TransactionsRequest = {}): Verdict {
  const rejection = rejectUnsupportedModels(request);
  if (rejection !== undefined) return rejection;
  const { consistencyModels: models = [DEFAULT_MODEL], keyAssumptions = [], initial } = request;
  const txns = applyInitialValues(recorded, initial ?? null, request.initials);
  if (typeof txns === 'string') return unknownVerdict('not-applicable', txns);
  const analysis = analyzeTxns(txns, keyAssumptions, request.limits ?? {});
  const { inference } = analysis;
  const opaque = findOpaqueTxn(txns);
  const mayBeExplained = (type: string): boolean => type === 'garbage-read' && opaque >= 0;
  const found = [...analysis.found].filter(([type]) => !mayBeExplained(type));
  const base = {
    checker: `${txns.kind}: ${plural(txns.n, 'transaction')}, ${plural(inference.edges.n, 'edge')}`,
    operations: txns.n,
    keys: txns.keyNames.length,
    consistency: summarizeConsistency(models, Object.fromEntries(found), keyAssumptions),
  };
  const { duplicate, keysWithDuplicates } = inference.writers;
  if (duplicate !== undefined && opaque < 0) {
    const otherKeys = filterMicros(
      recorded,
      (m) => !keysWithDuplicates.has(recorded.key[m] as number),
    );
    const verdict = checkTxnColumns(otherKeys, { ...request, verdictOnly: true });
    if (verdict.valid === false) return { ...verdict, operations: txns.n };
  }
  if (duplicate !== undefined)
    return {
      ...base,
      valid: 'unknown',
      reason: 'not-applicable',
      why: explainDuplicateWrite(txns, duplicate),
    };
  const anomalies = anomaliesAgainst(models, analysis).filter(({ type }) => !mayBeExplained(type));
  if (anomalies.length > 0) return invalidVerdict(txns, anomalies, base, keyAssumptions);
  // G-monotonic is a kind of G-single, so its costlier search matters only for the models that allow the other kinds.
  if (analysis.found.has('G-single-item') && forbiddenBy(models).has(G_MONOTONIC)) {
    const { anomalies: cycles, count } = findMonotonicCycles(inference);
    const counts = { ...base.consistency.found, [G_MONOTONIC]: count };
    const consistency = summarizeConsistency(models, counts, keyAssumptions);
    if (count > 0) return invalidVerdict(txns, cycles, { ...base, consistency }, keyAssumptions);
  }
  if (found.length < analysis.found.size)
    return {
      ...base,
      valid: 'unknown',
      reason: 'not-applicable',
      why: `A read returned a value with no known writer, and the indeterminate transaction at event ${txns.invoked[opaque]} does not list its writes. Record the micro-operations in each invocation.`,
    };
  const vacuityReason = explainVacuous(analysis, models, keyAssumptions);
  if (vacuityReason !== undefined)
    return { ...base, valid: 'unknown', reason: 'nothing-to-check', why: vacuityReason };
  return provePass(analysis, models, request, base);
}

function invalidVerdict(
  txns: Txns,
  anomalies: readonly Anomaly[],
  base: VerdictBase & { readonly consistency: Consistency },
  keyAssumptions: readonly KeyAssumption[],
): Verdict {
  const problem = verifyAnomalies(txns, anomalies, keyAssumptions);
  return problem === undefined
    ? { ...base, valid: false, anomalies, consistency: markUntimed(txns, base.consistency) }
    : checkerBugVerdict(base, `The evidence failed verification: ${problem}.`);
}

/** Returns the message for a history in which two micro-operations wrote the same value to the same key. */
function explainDuplicateWrite(txns: Txns, [a, b]: readonly [number, number]): string {
  const events = [a, b].map((m) => txns.invoked[txns.of[m] as number]);
  const value = JSON.stringify(txns.nameOf(txns.v[a] as number));
  const alternative =
    txns.kind === 'rw-register'
      ? '; otherwise use --model multi-register, which checks all keys as one linearizable object'
      : '';
  const write = `${value} to key ${txns.keyNames[txns.key[a] as number]}`;
  const problem =
    events[0] === events[1]
      ? `The transaction at event ${events[0]} writes ${write} twice`
      : `The transactions at events ${events.join(' and ')} both write ${write}`;
  return `${problem}, so reads of that value are ambiguous. Written values must be unique per key${alternative}.`;
}

/** Explains why the history could not have exhibited an anomaly, or returns undefined if it could have. */
function explainVacuous(
  { inference: { txns, observed, edges } }: TxnAnalysis,
  models: readonly string[],
  keyAssumptions: readonly KeyAssumption[],
): string | undefined {
  const subject = `None of the ${txns.n} transactions`;
  if (!observed)
    return `${subject} returned the result of a read, so no anomaly could have been detected.`;
  if (edges.n > 0) return undefined;
  if (!hasNonEmptyValue(txns))
    return `${subject} wrote or read a non-empty value, so no anomaly could have been detected.`;
  // A transaction with no dependencies can still be internally inconsistent or read a value that was never written.
  if (runTxnSelfCheck(txns, models, keyAssumptions).injected > 0) return undefined;
  return `${subject} read or overwrote another's writes, so no anomaly that ${models.join(', ')} ${models.length === 1 ? 'forbids' : 'forbid'} could have been detected.`;
}

/** Returns whether any committed transaction wrote or read a non-empty value. */
function hasNonEmptyValue({ f, v, of, type, kind }: Txns): boolean {
  const empty = kind === 'list-append' ? 0 : NIL;
  return f.some((each, m) => type[of[m] as number] === OK && (each === WRITE || v[m] !== empty));
}

/** Returns an indeterminate transaction that lists no micro-operations and may have written anything, or −1. */
function findOpaqueTxn({ type, first, end }: Txns): number {
  return type.findIndex((outcome, t) => outcome === INFO && first[t] === end[t]);
}
