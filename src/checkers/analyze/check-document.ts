/** The JSON document about a judged history, and the errors for flags that do not fit the history. Pure. */
import { UserError } from '../../base/user-error.ts';
import type { Verdict } from '../verdict.ts';
import type { HistoryHeader } from '../../history/event.ts';
import { type VerdictDocument, verdictPart } from './verdict-document.ts';
import type { CheckJob, Checked } from './checked.ts';

export interface CheckDocument extends VerdictDocument {
  readonly file: string;
  /** Threads that judged. */
  readonly workers: number;
  readonly notes: readonly string[];
  readonly files: Readonly<Record<string, string>>;
}

/** Throws a `UserError` for a flag that does not fit the history. `name`: what the message calls the history. */
export function refuseIdle(job: CheckJob, checked: Checked, name: string): void {
  refuseMisfit(job, checked, name);
  refuseUnused(job, checked, name);
}

/** The named model lacks operations of the history. */
function refuseMisfit({ model, request }: CheckJob, { verdict }: Checked, name: string): void {
  if (model === undefined || verdict.valid !== 'unknown' || verdict.reason !== 'not-applicable')
    return;
  // With a named checker or algorithm, that may be what does not apply.
  if (request.checkers !== undefined || (request.algorithm ?? 'auto') !== 'auto') return;
  throw new UserError(
    `${name} cannot be judged with --model ${model}. ${verdict.why}`,
    'Leave --model out, and it is chosen by the operations; or name one that knows them.',
  );
}

/** A flag for transactions, but no transactions were judged: a pass would not answer what was asked. */
function refuseUnused({ request }: CheckJob, { verdict }: Checked, name: string): void {
  if (verdict.valid === 'unknown' || verdict.consistency !== undefined) return;
  const { consistencyModels, keyAssumptions } = request;
  const flag = consistencyModels === undefined ? keyAssumptions?.[0] : 'consistency-models';
  if (flag === undefined) return;
  throw new UserError(
    `${name} was not judged as transactions: --${flag} says nothing of it.`,
    'Leave the flag out, or say what the operations are: --model list-append, --model rw-register.',
  );
}

/** Notes on how the history was read, where a flag or a default decided. */
export function choicesOf(
  { request, independent, initials }: CheckJob,
  { verdict, shown }: Checked,
): string[] {
  const { initial, nilRead, failedCas } = request;
  const notes: string[] = [];
  if (initials !== undefined) notes.push(`initial values: ${JSON.stringify(initials)} (--init)`);
  else if (initial !== undefined) notes.push(`initial value: ${JSON.stringify(initial)} (--init)`);
  else if (
    isUntold(shown.header) &&
    (verdict.beganEmpty === true || blamesRegister(verdict, shown))
  )
    notes.push('initial value: absent; if the keys began with another, say so with --init VALUE');
  if (independent === 'no') notes.push('independent: no (values are taken as they stand)');
  if (nilRead === 'unset')
    notes.push('nil-read: unset (a read of nil says that there was nothing)');
  if (failedCas === 'observed')
    notes.push('failed-cas: observed (a failed cas says that the value was another one)');
  return notes;
}

/** Does nobody say with which values keys begin? Those of our own workloads begin empty. */
function isUntold({ initial, workload }: HistoryHeader): boolean {
  return initial === undefined && workload === undefined;
}

/** Is a key blamed for a value that may have been its initial one? */
function blamesRegister(verdict: Verdict, { events }: Checked['shown']): boolean {
  if (verdict.valid !== false) return false;
  if (verdict.anomalies.some(({ type }) => type === 'garbage-read')) return true;
  const unclear = ['phantom', 'exhausted', 'too-few', 'no-place'];
  if (!verdict.anomalies.some(({ detail }) => unclear.includes(String(detail?.['conflict']))))
    return false;
  return events.some(({ f }) => f === 'read' || f === 'cas' || f === 'txn');
}

/** `files`: paths, by kind of file. */
export function documentOf(
  file: string,
  { verdict, notes, shown }: Checked,
  choices: readonly string[],
  files: CheckDocument['files'],
): CheckDocument {
  const { checkMs, workers = 1 } = verdict;
  return {
    file,
    ...verdictPart(verdict),
    workers,
    checkMs: checkMs === undefined ? null : Math.round(checkMs * 100) / 100,
    evidence: shown.events,
    notes: [...notes, ...choices],
    files,
  };
}
