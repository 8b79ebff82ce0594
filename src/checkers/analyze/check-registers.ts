/**
 * Checks a register history in columnar form. A history that is too large to check at once is checked in parts, one
 * group of keys at a time, and only a summary of each part is kept.
 */
import { basename } from 'node:path';
import { plural } from '../../base/figures.ts';
import { packedCheck } from '../check-packed.ts';
import { type KeySum, type Told, emptySum, sumOf, verdictOf } from '../key-sum.ts';
import type { CheckProgress } from '../linearizable.ts';
import { nilReadIn } from '../../history/history-parser.ts';
import type { PackedHistory } from '../../history/columnar/packed-history.ts';
import type { Parts } from '../../history/columnar/read-packed.ts';
import { inUsualForm, numbersNote } from '../../history/normalize/same-text.ts';
import { asRegisters, isOfRegister, isOnTexts, modelOf, nameNotes } from './as-registers.ts';
import type { CheckJob, Checked } from './checked.ts';
import { explainable } from './explainable.ts';
import { type Helpers, judgeKeys } from './key-team.ts';
import { readingNotes } from './reading-notes.ts';
import { decline } from '../decline.ts';

export class RegisterCheck implements Parts {
  readonly knows = isOfRegister;
  readonly #job: CheckJob;
  readonly #onProgress: (progress: CheckProgress) => void;
  readonly #helpers: Helpers | undefined;
  /** The combined summary of the parts checked so far. */
  #sum: KeySum | undefined;
  #ms = 0;
  #workers = 1;
  /** The number of keys skipped because there are already too many anomalies to explain. */
  #left = 0;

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
  async take(part: PackedHistory): Promise<void> {
    const sum = this.#sum;
    if (sum === undefined || explainable(sum.anomalies).length === sum.anomalies.length) {
      await this.#judge(part, true);
      return;
    }
    this.#left += part.keys.length;
    this.#sum = sumOf(sum, emptySum(part.n, part.keys.length));
  }

  /** Checks the remaining keys, or all keys if the history was not split. */
  async finish(rest: PackedHistory): Promise<Checked> {
    const judged = verdictOf(...(await this.#judge(rest, this.#sum !== undefined)));
    const verdict = { ...judged, checkMs: this.#ms, workers: this.#workers };
    const { header, headed, nemesis, split } = rest;
    const answer = { verdict, notes: this.#notes(rest) };
    if (verdict.valid !== false) return { ...answer, shown: { header, events: [], nemesis } };
    const { explainSuspects } = await import('./explain-suspects.ts');
    const read = { header, headed, nemesis, split, n: rest.reordered ? 0 : verdict.operations };
    const ask = {
      ...(isOnTexts(rest, this.#job.model) && { model: 'append-kv' }),
      ...this.#ask(rest),
    };
    const explained = await explainSuspects(this.#job, read, verdict, ask);
    return { ...answer, ...explained };
  }

  #notes(history: PackedHistory): string[] {
    const { path, model, request } = this.#job;
    const { header, notes, split, nils, foreign, textsOnly, numbersAsText } = history;
    const chosenNil = foreign && request.nilRead === undefined && !isOnTexts(history, model);
    return [
      ...notes.map((note) => `${basename(path)}: ${note}`),
      ...(numbersAsText > 0 && !textsOnly ? [numbersNote(numbersAsText)] : []),
      ...nameNotes(history, model),
      ...readingNotes(split, this.#ask(history).nilRead, nils, chosenNil),
      ...((model ?? header.model) === undefined ? [modelNote(modelOf(history))] : []),
      ...(this.#left > 0
        ? [`skipped ${plural(this.#left, 'key')} because too many anomalies had already been found`]
        : []),
    ];
  }

  /** Returns the arguments of `verdictOf` for all parts so far. */
  async #judge(history: PackedHistory, partial: boolean): Promise<[KeySum, Told]> {
    if (history.answersElsewhere) decline('the responses are in a separate field');
    const began = performance.now();
    const judged = this.#sum?.keys ?? 0;
    const onProgress = ({ done, of, ...progress }: CheckProgress): void =>
      this.#onProgress({
        ...progress,
        done: judged + done,
        of: Math.max(of, history.allKeys ?? 0),
      });
    const ask = { ...this.#ask(history), onProgress, last: true, partial };
    const check = packedCheck(asRegisters(history, this.#job.model), ask);
    this.#workers = Math.max(this.#workers, await judgeKeys(check, this.#helpers));
    const sum = check.sum();
    this.#sum = this.#sum === undefined ? sum : sumOf(this.#sum, sum);
    this.#ms += performance.now() - began;
    onProgress({ done: sum.keys, of: sum.keys });
    return [this.#sum, check.told];
  }

  #ask(history: PackedHistory) {
    const { request, model, verdictOnly = false } = this.#job;
    const onTexts = isOnTexts(history, model);
    const nilRead = onTexts
      ? 'unset'
      : (request.nilRead ?? nilReadIn(history.header) ?? history.nilRead);
    const ask = { ...request, ...(model !== undefined && { model }), nilRead, verdictOnly };
    const { initial } = request;
    if (history.headed || typeof initial !== 'string') return ask;
    return { ...ask, initial: onTexts && initial === '' ? null : inUsualForm(initial) };
  }
}

/** Returns the note for a model that was inferred rather than specified. */
export function modelNote(model: string): string {
  return `model: ${model} (inferred from the operations)`;
}
