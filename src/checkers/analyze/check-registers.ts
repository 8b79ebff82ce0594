/**
 * Checks a register history in columnar form. A history that is too large to check at once is checked in parts, one
 * group of keys at a time, and only a summary of each part is kept.
 */
import { basename } from 'node:path';
import { plural } from '../../base/format.ts';
import { prepareColumnarCheck } from '../check-columnar.ts';
import {
  type KeySummary,
  type VerdictContext,
  emptySummary,
  mergeSummaries,
  buildVerdict,
} from '../key-summary.ts';
import type { CheckProgress } from '../linearizable.ts';
import { headerNilRead } from '../../history/history-parser.ts';
import type { ColumnarHistory } from '../../history/columnar/columnar-history.ts';
import type { PartConsumer } from '../../history/columnar/read-columnar.ts';
import { canonicalize, numbersNote } from '../../history/normalize/canonical-text.ts';
import {
  asRegisters,
  isRegisterOperation,
  isStringKv,
  inferRegisterModel,
  renameNotes,
} from './as-registers.ts';
import type { CheckJob, CheckResult } from './check-types.ts';
import { selectExplainable } from './explainable.ts';
import { type Helpers, checkKeysInParallel } from './parallel-keys.ts';
import { interpretationNotes } from './interpretation-notes.ts';
import { decline } from '../decline.ts';

export class RegisterCheck implements PartConsumer {
  readonly supports = isRegisterOperation;
  readonly #job: CheckJob;
  readonly #onProgress: (progress: CheckProgress) => void;
  readonly #helpers: Helpers | undefined;
  /** The combined summary of the parts checked so far. */
  #sum: KeySummary | undefined;
  #ms = 0;
  #workers = 1;
  /** The number of keys skipped because there are already too many anomalies to explain. */
  #skippedKeys = 0;

  constructor(
    job: CheckJob,
    onProgress: (progress: CheckProgress) => void,
    helpers: Helpers | undefined,
  ) {
    this.#job = job;
    this.#onProgress = onProgress;
    this.#helpers = helpers;
  }

  /** Checks the keys of one part. */
  async take(part: ColumnarHistory): Promise<void> {
    const sum = this.#sum;
    if (sum === undefined || selectExplainable(sum.anomalies).length === sum.anomalies.length) {
      await this.#checkPart(part, true);
      return;
    }
    this.#skippedKeys += part.keys.length;
    this.#sum = mergeSummaries(sum, emptySummary(part.n, part.keys.length));
  }

  /** Checks the remaining keys, or all keys if the history was not split. */
  async finish(rest: ColumnarHistory): Promise<CheckResult> {
    const checked = buildVerdict(...(await this.#checkPart(rest, this.#sum !== undefined)));
    const verdict = { ...checked, checkMs: this.#ms, workers: this.#workers };
    const { header, hasHeader, nemesis, split } = rest;
    const result = { verdict, notes: this.#notes(rest) };
    if (verdict.valid !== false) return { ...result, shown: { header, events: [], nemesis } };
    const { explainSuspects } = await import('./explain-suspects.ts');
    const read = { header, hasHeader, nemesis, split, n: rest.reordered ? 0 : verdict.operations };
    const checkRequest = {
      ...(isStringKv(rest, this.#job.model) && { model: 'append-kv' }),
      ...this.#buildRequest(rest),
    };
    const explained = await explainSuspects(this.#job, read, verdict, checkRequest);
    return { ...result, ...explained };
  }

  #notes(history: ColumnarHistory): string[] {
    const { path, model, request } = this.#job;
    const { header, notes, split, nils, external, stringsOnly, numbersAsText } = history;
    const chosenNil = external && request.nilRead === undefined && !isStringKv(history, model);
    return [
      ...notes.map((note) => `${basename(path)}: ${note}`),
      ...(numbersAsText > 0 && !stringsOnly ? [numbersNote(numbersAsText)] : []),
      ...renameNotes(history, model),
      ...interpretationNotes(split, this.#buildRequest(history).nilRead, nils, chosenNil),
      ...((model ?? header.model) === undefined ? [modelNote(inferRegisterModel(history))] : []),
      ...(this.#skippedKeys > 0
        ? [
            `skipped ${plural(this.#skippedKeys, 'key')} because too many anomalies had already been found`,
          ]
        : []),
    ];
  }

  /** Returns the arguments of `buildVerdict` for all parts so far. */
  async #checkPart(
    history: ColumnarHistory,
    partial: boolean,
  ): Promise<[KeySummary, VerdictContext]> {
    if (history.resultsElsewhere) decline('the responses are in a separate field');
    const began = performance.now();
    const verdict = this.#sum?.keys ?? 0;
    const onProgress = ({ done, of, ...progress }: CheckProgress): void =>
      this.#onProgress({
        ...progress,
        done: verdict + done,
        of: Math.max(of, history.allKeys ?? 0),
      });
    const checkRequest = { ...this.#buildRequest(history), onProgress, last: true, partial };
    const check = prepareColumnarCheck(asRegisters(history, this.#job.model), checkRequest);
    this.#workers = Math.max(this.#workers, await checkKeysInParallel(check, this.#helpers));
    const sum = check.sum();
    this.#sum = this.#sum === undefined ? sum : mergeSummaries(this.#sum, sum);
    this.#ms += performance.now() - began;
    onProgress({ done: sum.keys, of: sum.keys });
    return [this.#sum, check.context];
  }

  #buildRequest(history: ColumnarHistory) {
    const { request, model, verdictOnly = false } = this.#job;
    const stringKv = isStringKv(history, model);
    const nilRead = stringKv
      ? 'unset'
      : (request.nilRead ?? headerNilRead(history.header) ?? history.nilRead);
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
