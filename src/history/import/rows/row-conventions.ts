/**
 * Infers the conventions of a table that are apparent only from all its rows: whether writes have values and reads have
 * results, what an empty string means, whether messages are errors, and whether URLs are keys.
 */
import { plural } from '../../../base/format.ts';
import { deriveKeysFromUrls } from './url-keys.ts';
import type { SourceLocation } from './order-by-time.ts';
import { ReadResponses } from './read-responses.ts';
import { cellText } from './row-record.ts';
import { isRead, parseOutcome } from '../../conventions/vocabulary.ts';
import type { ChooseReading, Json } from '../../formats/record-sink.ts';

/** The operations that must have an argument, such as `write` and `enqueue`. */
const OPERATIONS_WITH_VALUE = new Set(['write', 'w', 'put', 'set', 'append', 'enqueue', 'push']);
/**
 * The operations of Porcupine's key-value model, in which values are strings and an absent key reads as the empty
 * string.
 */
const STRING_OPERATIONS = new Set(['get', 'put', 'append']);

/** Returns whether the event is a read with a result, which shows that it did not fail. */
function isReadWithResult({ f, value }: Json): boolean {
  return isRead(f) && (value ?? '') !== '';
}

export class RowConventions {
  /** Whether reads have results, so that a read without one means that the key was absent. */
  readsHaveResults = false;
  /** The location of the first write without a value. The field becomes null once any write has a value. */
  #valuelessWrite: SourceLocation | null | undefined;
  readonly #emptyResults: Json[] = [];
  #wroteEmpty = false;
  #stringsOnly = true;
  /**
   * The completions whose message may or may not be an error. The next field records whether any completion has no
   * message.
   */
  readonly #withMessage: Json[] = [];
  #sawNoMessage = false;
  /** The invocations of operations other than reads. */
  readonly #updates: Json[] = [];
  readonly responses = new ReadResponses();
  /** The events whose key field may hold either a key or a URL. */
  readonly #withUncertainKey: Json[] = [];
  /**
   * The completions whose status code is not an HTTP code, each paired with that code. The next field records whether
   * any completion has an HTTP success code.
   */
  readonly #withStatusCode: (readonly [end: Json, code: unknown])[] = [];
  #isHttp = false;
  readonly #codes = new Set<unknown>();

  /**
   * Updates the inferred conventions with one event record. `isExplicit` is true if the row explicitly marks its value
   * as the result of a read.
   */
  observe(record: Json, location: SourceLocation, isExplicit: boolean): void {
    const { type, value } = record;
    const f = String(record['f']);
    if (type === 'invoke' && !isRead(f)) this.#updates.push(record);
    if (type === 'invoke' && OPERATIONS_WITH_VALUE.has(f))
      this.#valuelessWrite =
        value === null && this.#valuelessWrite !== null ? (this.#valuelessWrite ?? location) : null;
    if (type !== 'invoke' && isRead(f)) this.readsHaveResults ||= value !== null || isExplicit;
    if (value === '' && isRead(f)) this.#emptyResults.push(record);
    else if (value === '' && OPERATIONS_WITH_VALUE.has(f)) this.#wroteEmpty = true;
    this.#stringsOnly &&= STRING_OPERATIONS.has(f) && (value === null || typeof value === 'string');
  }

  /** The location of the first write if no write in the table has a value, and otherwise undefined. */
  get valuelessWrite(): SourceLocation | undefined {
    return this.#valuelessWrite ?? undefined;
  }

  /**
   * Records a completion with a field that may be a status code, so that `resolve` can decide which codes mean success.
   */
  observeCode(completion: Json, code: unknown): void {
    const outcome = parseOutcome(code);
    if (outcome !== undefined) {
      // Only an HTTP success code shows that the column uses HTTP codes throughout. A table with HTTP failure codes may
      // still record success as 0 or as an empty field.
      this.#isHttp ||= outcome === 'ok';
      return;
    }
    this.#codes.add(code);
    if (completion['type'] === 'ok' && !isReadWithResult(completion))
      this.#withStatusCode.push([completion, code]);
  }

  /** Records a completion without a status, so that `resolve` can decide whether its message indicates an error. */
  observeMessage(completion: Json): void {
    const { error } = completion;
    if (isReadWithResult(completion)) return;
    if (error === undefined) this.#sawNoMessage = true;
    else this.#withMessage.push(completion);
  }

  /**
   * Records an event whose key column has an ambiguous name, so that `resolve` can decide whether the column holds
   * keys.
   */
  observeKey(event: Json): void {
    if (event['key'] !== undefined) this.#withUncertainKey.push(event);
  }

  /** Whether the meaning of some rows can be decided only after the whole table has been read. */
  get needsAllRows(): boolean {
    const { length } = this.#withMessage;
    const codes = this.#codes.size + (this.#isHttp ? 1 : 0);
    return length + this.#withUncertainKey.length > 0 || this.responses.isAmbiguous || codes > 1;
  }

  /**
   * Decides the meaning of all ambiguous columns, updates the recorded events accordingly, and returns notes on the
   * decisions.
   */
  resolve(choose: ChooseReading | undefined): string[] {
    // Some languages return an empty string for an absent value, so an empty result is treated as nil unless an empty
    // string was also written.
    if (!this.#wroteEmpty && !this.#stringsOnly)
      for (const record of this.#emptyResults) record['value'] = null;
    return [
      ...this.responses.resolve(this.#updates, choose),
      ...this.#resolveCodes(),
      ...this.#resolveMessages(),
      ...this.#resolveKeys(),
    ];
  }

  /**
   * Marks operations with an unsuccessful status code as indeterminate. Success is an HTTP success code if the table
   * has any, otherwise 0, and otherwise an empty field.
   */
  #resolveCodes(): string[] {
    const codes = this.#withStatusCode.map(([, code]) => String(code));
    const successCode = this.#isHttp ? 'ok' : ['0', 'null'].find((code) => codes.includes(code));
    if (successCode === undefined) return [];
    const failed = this.#withStatusCode.filter(([, code]) => String(code) !== successCode);
    const [first] = failed;
    if (first === undefined) return [];
    for (const [completion] of failed) completion['type'] = 'info';
    return [
      `${plural(failed.length, 'operation')} without a success code (${first[1] === null ? 'none' : cellText(first[1])}): treated as indeterminate; use --map type=FIELD if another field holds the outcome`,
    ];
  }

  /**
   * Marks operations with a message as indeterminate if other operations have none. A message on every operation is
   * only a comment.
   */
  #resolveMessages(): string[] {
    const { length } = this.#withMessage;
    if (length === 0 || !this.#sawNoMessage) return [];
    for (const completion of this.#withMessage) completion['type'] = 'info';
    return [
      `${plural(length, 'operation')} with a message that others lack: the message is treated as an error, so the outcome is indeterminate`,
    ];
  }

  /**
   * Decides whether a column with an ambiguous name holds keys. It does only if some key is both written and read, and
   * the column does not merely repeat the value.
   */
  #resolveKeys(): string[] {
    if (this.#withUncertainKey.length === 0) return [];
    const notes = deriveKeysFromUrls(this.#withUncertainKey);
    const keysOf = (ofReads: boolean): Set<unknown> =>
      new Set(this.#withUncertainKey.flatMap(({ f, key }) => (isRead(f) === ofReads ? [key] : [])));
    const writtenKeys = keysOf(false);
    const readKeys = keysOf(true);
    const hasSharedKey =
      writtenKeys.size === 0 ||
      readKeys.size === 0 ||
      [...readKeys].some((key) => writtenKeys.has(key));
    const eventsWithValue = this.#withUncertainKey.filter(({ value }) => value !== null);
    const repeatsValue =
      eventsWithValue.length > 0 && eventsWithValue.every(({ key, value }) => value === key);
    if (hasStableKeys(this.#withUncertainKey) && hasSharedKey && !repeatsValue) return notes;
    for (const event of this.#withUncertainKey) delete event['key'];
    return [
      'no field is used as the key: the field that looked like one has no key that is both written and read, or only repeats the value; override with --map key=FIELD',
    ];
  }
}

/** Returns whether every operation has the same key in its invocation and completion. */
function hasStableKeys(events: readonly Json[]): boolean {
  const invokedKeys = new Map<unknown, unknown>();
  return events.every(({ type, process, key }) => {
    if (type === 'invoke') invokedKeys.set(process, key);
    return invokedKeys.get(process) === key;
  });
}
