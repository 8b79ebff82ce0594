/**
 * Checks a register history in columnar form. A history that is too large to check at once is checked in parts, one
 * group of keys at a time, and only a summary of each part is kept.
 */
import { basename } from 'node:path';
import { plural } from '../../base/format.ts';
import { type ColumnarCheck, prepareColumnarCheck } from '../check-columnar.ts';
import { type KeySummary, emptySummary, mergeSummaries, buildVerdict } from '../key-summary.ts';
import type { CheckProgress } from '../linearizable.ts';
import { headerNilRead } from '../../history/history-parser.ts';
import type { ColumnarHistory } from '../../history/columnar/columnar-history.ts';
import type { PartConsumer } from '../../history/read-columnar.ts';
import { canonicalName } from '../../history/conventions/vocabulary.ts';
import { canonicalize, numbersNote } from '../../history/conventions/canonical-text.ts';
import {
  asRegisterNames,
  asRegisters,
  isRegisterOperation,
  isStringKv,
  inferRegisterModel,
  renameNotes,
} from './as-registers.ts';
import type { CheckJob, CheckResult } from './check-types.ts';
import { selectExplainable } from './explainable.ts';
import { type Helpers, checkKeysInParallel } from './parallel-keys.ts';
import { describeReading, interpretationNotes } from './interpretation-notes.ts';
import { mayStartAtZero, observesZero } from './initial-values.ts';
import { OutcomeTally } from './outcome-tally.ts';
import { decline } from '../decline.ts';

const SKIPPED_KEYS = {
  reason: 'memory',
  why: 'The check skipped some keys, because it had already found too many anomalies.',
} as const;

export class RegisterCheck implements PartConsumer {
  readonly supports = isRegisterOperation;
  readonly #job: CheckJob;
  readonly #onProgress: (progress: CheckProgress) => void;
  readonly #helpers: Helpers | undefined;
  /** The combined summary of all groups of keys that have been checked so far. */
  #summary: KeySummary | undefined;
  readonly #tally = new OutcomeTally();
  #elapsedMs = 0;
  #workers = 1;
  /** The number of keys skipped because there are already too many anomalies to explain. */
  #skippedKeys = 0;
  /** Whether reads of nil were taken to show an absent key, although they may have no result. */
  assumesNilIsAbsent = false;

  constructor(
    job: CheckJob,
    onProgress: (progress: CheckProgress) => void,
    helpers: Helpers | undefined,
  ) {
    this.#job = job;
    this.#onProgress = onProgress;
    this.#helpers = helpers;
  }

  /** Checks one group of keys of a large history, unless too many anomalies have already been found. */
  async take(part: ColumnarHistory): Promise<void> {
    this.#countOutcomes(part);
    const summary = this.#summary;
    if (
      summary === undefined ||
      selectExplainable(summary.anomalies).length === summary.anomalies.length
    ) {
      await this.#checkPart(part, true);
      return;
    }
    this.#skippedKeys += part.keys.length;
    this.#summary = mergeSummaries(summary, emptySummary(part.n, part.keys.length));
  }

  /** Checks the remaining keys, or all keys if the history was not split. */
  async finish(rest: ColumnarHistory): Promise<CheckResult> {
    this.#countOutcomes(rest);
    const [summary, check] = await this.#checkPart(rest, this.#summary !== undefined);
    const verdict = {
      ...buildVerdict(summary, check.context),
      ...(this.#skippedKeys > 0 && { remainder: SKIPPED_KEYS }),
      checkMs: this.#elapsedMs,
      workers: this.#workers,
    };
    const { header, hasHeader, nemesis, split } = rest;
    const model = this.#job.model ?? inferRegisterModel(rest);
    const reading = hasHeader
      ? undefined
      : describeReading(model, asRegisterNames(rest, this.#job.model));
    const shown = { header, events: [], nemesis };
    const result = this.#tally.annotate({ verdict, reading, notes: this.#notes(rest), shown });
    if (verdict.valid !== false) return result;
    if (rest.mayBeMisread) decline('a more lenient reading may be valid');
    const { explainSuspects } = await import('./explain-suspects.ts');
    const historyInfo = {
      header,
      hasHeader,
      nemesis,
      split,
      n: rest.reordered ? 0 : verdict.operations,
    };
    const checkRequest = {
      ...(isStringKv(rest, this.#job.model) && { model: 'append-kv' }),
      ...this.#buildRequest(rest),
    };
    const explanation = await explainSuspects(this.#job, historyInfo, verdict, checkRequest);
    if (mayStartAtZero(rest, checkRequest) && explanation.shown.events.some(observesZero))
      decline('0 may stand for an absent key');
    const { nameOtherKeys } = await import('./other-keys.ts');
    return nameOtherKeys({ ...result, ...explanation }, () => check.keys);
  }

  #countOutcomes(part: ColumnarHistory): void {
    const operationNames = part.operationNames.map(canonicalName);
    this.#tally.addColumns({ ...part, operationNames });
  }

  #notes(history: ColumnarHistory): string[] {
    const { path, model, request } = this.#job;
    const { header, notes, split, nils, external, stringsOnly, numbersAsText } = history;
    const isNilReadInferred =
      external && request.nilRead === undefined && !isStringKv(history, model);
    return [
      ...notes.map((note) => `${basename(path)}: ${note}`),
      ...(numbersAsText > 0 && !stringsOnly ? [numbersNote(numbersAsText)] : []),
      ...renameNotes(history, model),
      ...interpretationNotes(split, this.#buildRequest(history).nilRead, nils, isNilReadInferred),
      ...(model === undefined && header.model === undefined
        ? [modelNote(inferRegisterModel(history))]
        : []),
      ...(this.#skippedKeys > 0
        ? [
            `skipped ${plural(this.#skippedKeys, 'key')} because too many anomalies had already been found`,
          ]
        : []),
    ];
  }

  /** Checks one group of keys, and returns the cumulative summary and the completed check. */
  async #checkPart(
    history: ColumnarHistory,
    partial: boolean,
  ): Promise<[KeySummary, ColumnarCheck]> {
    if (history.resultsElsewhere) decline('the responses are in a separate field');
    const startTime = performance.now();
    const keysDone = this.#summary?.keys ?? 0;
    this.assumesNilIsAbsent ||= this.#isNilReadAmbiguous(history);
    const onProgress = ({ done, of, found, ...progress }: CheckProgress): void =>
      this.#onProgress({
        ...progress,
        ...(found && !this.assumesNilIsAbsent && { found }),
        done: keysDone + done,
        of: Math.max(of, history.allKeys ?? 0),
      });
    const checkRequest = { ...this.#buildRequest(history), onProgress, last: true, partial };
    const check = prepareColumnarCheck(asRegisters(history, this.#job.model), checkRequest);
    this.#workers = Math.max(this.#workers, await checkKeysInParallel(check, this.#helpers));
    const summary = check.sum();
    this.#summary = this.#summary === undefined ? summary : mergeSummaries(this.#summary, summary);
    this.#elapsedMs += performance.now() - startTime;
    onProgress({ done: summary.keys, of: summary.keys });
    return [this.#summary, check];
  }

  #isNilReadAmbiguous({ header, nils, nilRead }: ColumnarHistory): boolean {
    const stated = this.#job.request.nilRead ?? headerNilRead(header);
    return stated === undefined && nilRead === 'any' && nils > 0;
  }

  #buildRequest(history: ColumnarHistory) {
    const { request, model, verdictOnly = false } = this.#job;
    const stringKv = isStringKv(history, model);
    const byFormat = this.#isNilReadAmbiguous(history) ? 'unset' : history.nilRead;
    const nilRead = stringKv
      ? 'unset'
      : (request.nilRead ?? headerNilRead(history.header) ?? byFormat);
    const checkRequest = {
      ...request,
      ...(model !== undefined && { model }),
      nilRead,
      verdictOnly,
    };
    const { initial } = request;
    if (history.hasHeader || typeof initial !== 'string') return checkRequest;
    return { ...checkRequest, initial: stringKv && initial === '' ? null : canonicalize(initial) };
  }
}

/** Returns the note for a model that was inferred rather than specified. */
export function modelNote(model: string): string {
  return `model: ${model} (inferred from the operations)`;
}
