/**
 * Decides which field holds what a read returned, if reads fill both `value` and `result`. Either `value` is unused or
 * an expectation, or it is the response and `result` is its version or a status.
 */
import { isZero } from '../../conventions/field-roles.ts';
import { canonicalName } from '../../conventions/vocabulary.ts';
import type { ChooseReading, Json, ResponseField } from '../../formats/record-sink.ts';
import { cellText } from './row-record.ts';

/** A successful read, and the cells of its row. */
interface Read extends Readonly<Record<ResponseField, unknown>> {
  readonly end: Json;
  readonly mayBeVersion: boolean;
}

interface Candidates {
  readonly answers: readonly ResponseField[];
  readonly likely: ResponseField;
}

/** After these updates, a read may return a value that none of them has as its argument. */
const CUMULATIVE_UPDATES: ReadonlySet<string> = new Set(['add', 'append', 'getappend']);

export class ReadResponses {
  readonly #reads: Read[] = [];
  #hasDifference = false;
  /** Whether some read fills `value`, although its response has been taken from `result`. */
  hasValues = false;

  observe(read: Read): void {
    const { value, result, end } = read;
    this.#reads.push(read);
    this.hasValues ||= value !== null && result === end['value'];
    this.#hasDifference ||= value !== (result === null ? null : end['value']);
  }

  /** Whether the two fields give different responses so far. If other reads fill both, an empty one may mean nil. */
  get isAmbiguous(): boolean {
    return this.hasValues && this.#hasDifference;
  }

  /** Gives the reads their responses, and returns a note on the choice. `updates` are invocations. */
  resolve(updates: readonly Json[], choose: ChooseReading | undefined): string[] {
    const hasVersions =
      this.#reads.some(({ mayBeVersion, value }) => mayBeVersion && value !== null) &&
      updates.some(({ f }) => f === 'cas-version');
    if (!hasVersions && !this.isAmbiguous) return [];
    const { answers, likely } = this.#listCandidates(updates, hasVersions);
    if ((choose?.({ id: 'read:response', answers, likely }) ?? likely) === 'result') {
      for (const { end, result } of this.#reads) if (result === null) end['value'] = null;
      return answers.length === 1
        ? []
        : [
            'reads use their result field as the response, although their value field differs; override with --assume read:response=value',
          ];
    }
    for (const { end, result, value, mayBeVersion } of this.#reads)
      if (mayBeVersion) Object.assign(end, { value, result });
      else if (value !== null) end['value'] = value;
    const reason = hasVersions
      ? 'the table has cas-version'
      : 'the result field may be a version or a status';
    return [
      `reads use their value field as the response, because ${reason}; override with --map result=FIELD`,
    ];
  }

  #listCandidates(updates: readonly Json[], hasVersions: boolean): Candidates {
    const mayBeUnused = this.#reads.every(({ value }) => isZero(value));
    if (hasVersions)
      return { answers: mayBeUnused ? ['value', 'result'] : ['value'], likely: 'value' };
    const isCumulative = updates.some(({ f }) => CUMULATIVE_UPDATES.has(canonicalName(String(f))));
    const written = toTexts(updates.flatMap(({ value }) => [value, ...[value].flat()]));
    const countWritten = (field: ResponseField): number => {
      const cells = this.#reads.map((read) => read[field]);
      return toTexts(isCumulative ? cells.flat() : cells).intersection(written).size;
    };
    const values = countWritten('value');
    const results = countWritten('result');
    const hasCollections = isCumulative && this.#reads.some(({ result }) => Array.isArray(result));
    if ((mayBeUnused && values === 0) || hasCollections)
      return { answers: ['result'], likely: 'result' };
    // The value field is never ruled out in this way, because the writes may be in another file.
    const isResultRuledOut = !isCumulative && values > 0 && results === 0;
    return {
      answers: isResultRuledOut ? ['value'] : ['result', 'value'],
      likely: values > results ? 'value' : 'result',
    };
  }
}

/** Returns the distinct cells as text, in which a number equals its string. */
function toTexts(cells: readonly unknown[]): Set<string> {
  return new Set(cells.filter((cell) => cell !== null).map(cellText));
}
