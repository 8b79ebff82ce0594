/**
 * Checks one file. Most histories are valid and need little code, so the modules that explain anomalies or support
 * other models are loaded lazily.
 */
import { basename } from 'node:path';
import { DEFAULT_CHECKERS, hasCustomChecks, repeatsFinalReads } from '../check-names.ts';
import type { CheckProgress } from '../linearizable.ts';
import type { ColumnarHistory } from '../../history/columnar/columnar-history.ts';
import { readEvents, readColumnar } from '../../history/read-columnar.ts';
import { isMaelstromRun } from '../../history/maelstrom-run.ts';
import { converterFor } from '../../history/conventions/canonical-text.ts';
import { parseAlternativeSyntax } from './initial-values.ts';
import type { CheckJob, CheckResult } from './check-types.ts';
import { type Txns, isTxnKind } from '../../history/columnar/txns.ts';
import { RegisterCheck, modelNote } from './check-registers.ts';
import type { Helpers } from './parallel-keys.ts';
import { describeReading, withoutOrder } from './interpretation-notes.ts';
import { isConvergent, selectModels, selectWorkload } from './logged-options.ts';
import { OutcomeTally } from './outcome-tally.ts';
import { isPath } from './user-modules.ts';
import { decline, Declined } from '../decline.ts';

const REGISTER_MODELS: readonly string[] = ['register', 'cas-register'];

type OnProgress = (progress: CheckProgress) => void;

/**
 * Reads and checks the history, using `helpers` as additional threads. This is the only place that chooses between the
 * fast path and the general checker. Throws a `UserError` for invalid input.
 */
export async function checkJob(
  job: CheckJob,
  onProgress: OnProgress = () => {},
  helpers?: Helpers,
): Promise<CheckResult> {
  let unsupportedLine: number | undefined;
  try {
    return await checkFast(job, onProgress, helpers, (line) => (unsupportedLine = line));
  } catch (error) {
    if (!(error instanceof Declined)) throw error;
    const { checkEvents } = await import('./check-events.ts');
    const result = await checkEvents(
      job,
      (progress) => onProgress({ ...progress, unsupportedLine }),
      helpers,
    );
    return { ...result, declined: error.message };
  }
}

/** Checks register and transaction histories in columnar form, without allocating an object per event. */
async function checkFast(
  job: CheckJob,
  onProgress: OnProgress,
  helpers: Helpers | undefined,
  onUnsupportedLine: (line: number) => void,
): Promise<CheckResult> {
  const { path, request, model, independent, customCheckers = [] } = job;
  if (job.parts !== undefined) decline('several files are joined');
  if (request.logPatterns !== undefined) decline('--log-pattern was given');
  if (job.assumptions !== undefined) decline('--assume was given');
  if (customCheckers.length > 0) decline('a custom checker was given');
  if (model !== undefined && isPath(model)) decline('a custom model was given');
  if (model !== undefined && !isTxnKind(model) && !REGISTER_MODELS.includes(model))
    decline('the model is not a register');
  if (request.checkers?.some((name) => !DEFAULT_CHECKERS.includes(name)))
    decline('additional checkers were requested');
  if (isConvergent(selectWorkload(job))) decline('the logged workload has its own checker');
  if (job.initials !== undefined) decline('--init has a value per key');
  if (parseAlternativeSyntax(request.initial) !== undefined)
    decline('the value of --init is ambiguous');
  let reason = 'the file needs the general reader';
  const registerCheck = new RegisterCheck(job, onProgress, helpers);
  const history = await readColumnar(path, {
    independent,
    model,
    map: job.map,
    timedOut: job.timedOut,
    parts: registerCheck,
    onUnsupported: (why, line) => {
      reason = why;
      if (line !== undefined) onUnsupportedLine(line);
    },
    onRead: (read, of) => onProgress({ done: 0, of: 0, read: read / of }),
  });
  if (history === undefined) decline(reason);
  if (hasCustomChecks(history.header)) decline('the run used a custom checker or model');
  if (history.numbersAsText > 0 && isMaelstromRun(path))
    decline('numbers and numeric strings differ in a Maelstrom run');
  const { txns } = history;
  if (txns !== undefined) return checkTransactions(job, history, txns);
  const strict = await registerCheck.finish(history);
  if (strict.verdict.valid === true || !registerCheck.assumesNilIsAbsent) return strict;
  const lenientJob: CheckJob = { ...job, request: { ...request, nilRead: 'any' } };
  const lenient = await checkFast(lenientJob, onProgress, helpers, onUnsupportedLine);
  const { valid } = lenient.verdict;
  if (valid !== false && valid !== strict.verdict.valid)
    decline('the verdict depends on the reads of nil');
  return lenient;
}

async function checkTransactions(
  job: CheckJob,
  history: ColumnarHistory,
  txns: Txns,
): Promise<CheckResult> {
  const { path, model, verdictOnly, timedOut } = job;
  const request = { ...job.request, consistencyModels: selectModels(job) };
  if (history.final.length > 0) decline('the transactions are followed by replica samples');
  if (repeatsFinalReads(history.header)) decline('the run repeated its final reads');
  const { checkColumnarTxns } = await import('../elle/check-columnar-txns.ts');
  const startTime = performance.now();
  const verdict = checkColumnarTxns(txns, history.header, { ...request, verdictOnly });
  const checkMs = performance.now() - startTime;
  if (verdict.valid === false && history.mayBeMisread)
    decline('a more lenient reading may be valid');
  const anomalies = verdict.valid === false ? verdict.anomalies : [];
  const eventIndices = new Set(anomalies.flatMap((a) => [...a.operations, ...(a.optional ?? [])]));
  const events = eventIndices.size === 0 ? [] : await readEvents(path, eventIndices, { timedOut });
  // The history may store the initial value as a different type than `--init` does, which only the general checker can
  // convert.
  const shown = { header: history.header, events, nemesis: history.nemesis };
  const { initial } = request;
  if (initial !== undefined && converterFor(shown)(initial) !== initial)
    decline('--init differs in type from the values in the history');
  if (
    !history.hasHeader &&
    verdict.valid === false &&
    (await import('./import/importer.ts')).fitsLongFork(events, false)
  )
    decline('the transactions may be a long-fork test');
  const modelName = model ?? history.header.model;
  return new OutcomeTally().addTxns(txns).annotate({
    verdict: withoutOrder({ ...verdict, checkMs }),
    notes: [
      ...history.notes.map((note) => `${basename(path)}: ${note}`),
      ...(modelName === undefined ? [modelNote(txns.kind)] : []),
    ],
    reading: history.hasHeader ? undefined : describeReading(txns.kind, ['txn']),
    shown,
  });
}
