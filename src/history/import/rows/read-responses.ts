/**
 * Decides which field holds what a read returned, if reads fill both `value` and `result`. Either `value` is unused or
 * an expectation, or it is the response and `result` is its version or a status.
 */
import type { ChooseReading, Json, ResponseField } from '../../formats/record-sink.ts';

/** A successful read with a result, and the cells of its row. */
interface Read extends Readonly<Record<ResponseField, unknown>> {
  readonly end: Json;
  readonly mayBeVersion: boolean;
}

export class ReadResponses {
  readonly #reads: Read[] = [];
  /** Whether some read has a value cell that differs from its response so far. */
  isAmbiguous = false;
  /** Whether some read has a value cell at all. */
  hasValues = false;

  observe(read: Read): void {
    this.#reads.push(read);
    this.hasValues ||= read.value !== null;
    this.isAmbiguous ||= read.value !== null && read.value !== read.end['value'];
  }

  /** Changes the reads if `value` holds their responses, and then returns a note. `updates` are invocations. */
  resolve(updates: readonly Json[], choose: ChooseReading | undefined): string[] {
    const hasVersions =
      this.#reads.some(({ mayBeVersion, value }) => mayBeVersion && value !== null) &&
      updates.some(({ f }) => f === 'cas-version');
    if (!hasVersions && (!this.isAmbiguous || this.#chooseField(updates, choose) === 'result'))
      return [];
    for (const { end, result, value, mayBeVersion } of this.#reads)
      if (mayBeVersion) Object.assign(end, { value, result });
      else if (value !== null) end['value'] = value;
    const reason = hasVersions ? 'the table has cas-version' : 'it holds values that were written';
    return [
      `reads use their value field as the response, because ${reason}; override with --map result=FIELD`,
    ];
  }

  /** A field can hold the responses only if some of its cells were written. */
  #chooseField(updates: readonly Json[], choose: ChooseReading | undefined): string {
    const toTexts = (cells: readonly unknown[]): Set<string> =>
      new Set(cells.filter((cell) => cell !== null).map((cell) => JSON.stringify(cell)));
    const written = toTexts(updates.flatMap(({ value }) => value));
    const countWritten = (field: ResponseField): number =>
      toTexts(this.#reads.map((read) => read[field])).intersection(written).size;
    const values = countWritten('value');
    const results = countWritten('result');
    if (values === 0) return 'result';
    const likely = values > results ? 'value' : 'result';
    const answers: ResponseField[] = results === 0 ? ['value'] : ['result', 'value'];
    return choose?.({ id: 'read:response', answers, likely }) ?? likely;
  }
}
