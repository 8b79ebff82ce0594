/**
 * Builds the JSON document for a checked history, and rejects flags that do not apply to it. This module performs no
 * I/O.
 */
import { UserError } from '../../base/user-error.ts';
import { CHECKER_NAMES } from '../check-names.ts';
import { explainUnsupportedModel } from '../elle/models.ts';
import type { Verdict } from '../verdict.ts';
import type { HistoryHeader } from '../../history/event.ts';
import { type VerdictDocument, verdictPart } from './verdict-document.ts';
import type { CheckJob, CheckResult } from './check-types.ts';
import { describeSources } from './logged-options.ts';

export interface CheckDocument extends VerdictDocument {
  /** The signatures of a failed history, if `--known` lists all of them. */
  readonly known?: readonly string[];
  readonly file: string;
  /** The number of threads that took part in the check. */
  readonly workers: number;
  /** How a file from another tool was understood. */
  readonly reading?: string;
  readonly notes: readonly string[];
  readonly files: Readonly<Record<string, string>>;
}

/** Throws a `UserError` if a flag does not apply to the history. `name` identifies the history in the message. */
export function rejectInapplicableFlags(job: CheckJob, result: CheckResult, name: string): void {
  rejectUnsupportedModel(job, result, name);
  rejectMismatchedModel(job, result, name);
  rejectUnusedTxnFlags(job, result, name);
  rejectUnusedPropertyFlags(job, result, name);
}

/** Throws for a consistency model such as `sequential`, whose alternative depends on what the history contains. */
function rejectUnsupportedModel(
  { request }: CheckJob,
  { verdict, hasTransactions }: CheckResult,
  name: string,
): void {
  for (const model of request.consistencyModels ?? []) {
    const why = explainUnsupportedModel(model);
    if (why === undefined) continue;
    // A verdict shows that another checker handles these transactions, so no other consistency model applies either.
    if (hasTransactions === true && verdict.valid === 'unknown') throw new UserError(why);
    const message = CHECKER_NAMES.includes(model.toLowerCase())
      ? `${name} was not checked as a transactional history, so --consistency-models does not apply.`
      : `hermes has no checker for ${model} consistency of the operations in ${name}.`;
    throw new UserError(message, suggestExpect(verdict));
  }
}

/** Proposes only the guarantee that was just checked, because the history may support no other. */
function suggestExpect({ valid, onlyProperties, consistency }: Verdict): string {
  return valid === 'unknown' || onlyProperties === true || consistency !== undefined
    ? 'Omit the flag.'
    : 'Omit the flag, or use --expect linearizable instead.';
}

/** Throws if the specified model does not support the history's operations. */
function rejectMismatchedModel(
  { model, request }: CheckJob,
  { verdict }: CheckResult,
  name: string,
): void {
  if (model === undefined || verdict.valid !== 'unknown' || verdict.reason !== 'not-applicable')
    return;
  // If the user also specified a checker or an algorithm, that choice may be what does not apply, so the model is not
  // blamed.
  if (request.checkers !== undefined || (request.algorithm ?? 'auto') !== 'auto') return;
  throw new UserError(
    `${name} cannot be checked with --model ${model}. ${verdict.why}`,
    'Omit --model to infer the model from the operations, or specify a model that supports them.',
  );
}

/** Throws if a transaction flag was given but no transactions were checked, because a pass would be misleading. */
function rejectUnusedTxnFlags({ request }: CheckJob, { verdict }: CheckResult, name: string): void {
  if (verdict.valid === 'unknown' || verdict.consistency !== undefined) return;
  const { consistencyModels, keyAssumptions } = request;
  const flag =
    consistencyModels === undefined ? keyAssumptions?.[0] : `expect ${consistencyModels.join(',')}`;
  if (flag === undefined) return;
  throw new UserError(
    `${name} was not checked as a transactional history, so --${flag} does not apply.`,
    suggestExpect(verdict),
  );
}

/** Throws if a flag was given for a property that was not checked, because a pass would be misleading. */
function rejectUnusedPropertyFlags(
  { request }: CheckJob,
  { verdict }: CheckResult,
  name: string,
): void {
  if (verdict.valid === 'unknown') return;
  const flags = [
    ['total-amount', 'bank', request.totalAmount],
    ['allow-negative-balances', 'bank', request.allowNegativeBalances],
    ['lossy-dequeues', 'total-queue', request.lossyDequeues],
    ['allow-duplicates', 'total-queue', request.allowDuplicates],
    ['allow-failed-enqueues', 'total-queue', request.allowFailedEnqueues],
  ] as const;
  for (const [flag, property, value] of flags)
    if (value !== undefined && !verdict.properties?.some((each) => each.name === property))
      throw new UserError(
        `${name} was not checked with ${property}, so --${flag} does not apply.`,
        `Omit the flag, or add --checker ${property}.`,
      );
}

/** Returns notes on the flags and defaults that affected how the history was interpreted. */
export function describeChoices(job: CheckJob, result: CheckResult): string[] {
  const { request, independent, initials } = job;
  const { verdict, shown } = result;
  const { initial, nilRead, failedCas } = request;
  const notes = describeSources(job, result);
  if (initials !== undefined) notes.push(`initial values: ${JSON.stringify(initials)} (--init)`);
  else if (initial !== undefined) notes.push(`initial value: ${JSON.stringify(initial)} (--init)`);
  else if (
    isInitialUnspecified(shown.header) &&
    (verdict.beganEmpty === true || mayInvolveInitialValue(verdict, shown))
  )
    notes.push('initial value: absent; use --init VALUE if the keys had a different initial value');
  if (verdict.properties?.some(({ figures }) => 'assumedTotal' in figures))
    notes.push(
      'the expected total of all balances was taken from the first read; use --total-amount N to require a known total',
    );
  if (independent === 'no') notes.push('independent: no (values are not split into key and value)');
  if (nilRead === 'unset')
    notes.push('nil-read: unset (a read of nil means that the key was absent)');
  if (failedCas === 'observed')
    notes.push(
      'failed-cas: observed (a failed cas means that the value differed from the expected one)',
    );
  return notes;
}

/** Returns whether the initial value is unspecified. The keys of built-in workloads are known to start empty. */
function isInitialUnspecified({ initial, workload }: HistoryHeader): boolean {
  return initial === undefined && workload === undefined;
}

/** Returns whether an anomaly involves a value that may have been the key's initial value. */
function mayInvolveInitialValue(verdict: Verdict, { events }: CheckResult['shown']): boolean {
  if (verdict.valid !== false) return false;
  if (verdict.anomalies.some(({ type }) => type === 'garbage-read')) return true;
  const initialValueConflicts = ['phantom', 'exhausted', 'too-few', 'no-place'];
  if (
    !verdict.anomalies.some(({ detail }) =>
      initialValueConflicts.includes(String(detail?.['conflict'])),
    )
  )
    return false;
  return events.some(({ f }) => f === 'read' || f === 'cas' || f === 'txn');
}

/**
 * Builds the JSON document that `hermes check --json` prints for one history. `files` maps each kind of related file to
 * its path.
 */
export function buildDocument(
  file: string,
  { verdict, notes, shown, reading, outcomes }: CheckResult,
  choices: readonly string[],
  files: CheckDocument['files'],
): CheckDocument {
  const { checkMs, workers = 1 } = verdict;
  return {
    file,
    ...verdictPart(verdict),
    ...(outcomes !== undefined && { succeeded: outcomes.succeeded }),
    workers,
    checkMs: checkMs === undefined ? null : Math.round(checkMs * 100) / 100,
    evidence: shown.events,
    ...(reading !== undefined && { reading }),
    notes: [...notes, ...choices],
    files,
  };
}
