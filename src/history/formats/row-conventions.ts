/**
 * Infers conventions that only show across all rows: whether writes have values and reads have results, what an empty
 * string means, whether messages are errors, and whether URLs are keys.
 */
import { plural } from '../../base/format.ts';
import { deriveKeysFromUrls } from './url-keys.ts';
import type { SourceLocation } from './order-by-time.ts';
import { READ_OPERATIONS, cellText } from './row-record.ts';
import { parseOutcome } from './vocabulary.ts';

type Json = Record<string, unknown>;

/** The operations that are meaningless without a value. */
const NEEDS_VALUE = new Set(['write', 'w', 'put', 'set', 'append', 'enqueue', 'push']);
/** The operations on strings, whose initial value is the empty string. */
const STRING_OPERATIONS = new Set(['get', 'put', 'append']);

/** Returns whether the event is a read with a result, which shows that it did not fail. */
export function isReadWithResult({ f, value }: Json): boolean {
  return READ_OPERATIONS.has(String(f)) && (value ?? '') !== '';
}

export class RowConventions {
  /** Whether reads have results, so that a read without one means that the key was absent. */
  readsHaveResults = false;
  /** The first write without a value, or null once any write has had one. */
  #valuelessWrite: SourceLocation | null | undefined;
  readonly #emptyResults: Json[] = [];
  #wroteEmpty = false;
  #stringsOnly = true;
  /** The completions with a message that is not clearly an error, and whether any completion has no message. */
  readonly #withMessage: Json[] = [];
  #sawNoMessage = false;
  /** The invocations of operations other than reads. */
  readonly #updates: Json[] = [];
  /** The reads with both a result and a different value, each paired with that value. */
  readonly #ambiguousReads: (readonly [end: Json, other: unknown])[] = [];
  /** Whether the result and the value were ever equal, which confirms that the result field holds the response. */
  #resultConfirmed = false;
  /** The events whose key field may hold either a key or a URL. */
  readonly #keyed: Json[] = [];
  /** The completions with a non-HTTP status code, and whether any has an HTTP success code. */
  readonly #coded: (readonly [end: Json, code: unknown])[] = [];
  #isHttp = false;
  readonly #codes = new Set<unknown>();

  /** Observes one record. `isExplicit` means that the row explicitly marks its value as the result. */
  observe(record: Json, location: SourceLocation, isExplicit: boolean): void {
    const { type, value } = record;
    const f = String(record['f']);
    if (type === 'invoke' && !READ_OPERATIONS.has(f)) this.#updates.push(record);
    if (type === 'invoke' && NEEDS_VALUE.has(f))
      this.#valuelessWrite =
        value === null && this.#valuelessWrite !== null ? (this.#valuelessWrite ?? location) : null;
    if (type === 'ok' && READ_OPERATIONS.has(f))
      this.readsHaveResults ||= value !== null || isExplicit;
    if (value === '' && READ_OPERATIONS.has(f)) this.#emptyResults.push(record);
    else if (value === '') this.#wroteEmpty = true;
    this.#stringsOnly &&= STRING_OPERATIONS.has(f) && (value === null || typeof value === 'string');
  }

  /** The first write, if no write has a value. */
  get valuelessWrite(): SourceLocation | undefined {
    return this.#valuelessWrite ?? undefined;
  }

  /** Observes the completion of a read that has a value in addition to its result. */
  observeResult(end: Json, result: unknown, other: unknown): void {
    if (end['type'] !== 'ok' || !READ_OPERATIONS.has(String(end['f']))) return;
    if (end['value'] !== other) this.#ambiguousReads.push([end, other]);
    else this.#resultConfirmed ||= result === other;
  }

  /** Observes a completion with a field that may be its status code. */
  observeCode(end: Json, code: unknown): void {
    const outcome = parseOutcome(code);
    if (outcome !== undefined) {
      // Failure codes alone do not reveal how success is encoded, which may be 0 or an empty field.
      this.#isHttp ||= outcome === 'ok';
      return;
    }
    this.#codes.add(code);
    if (end['type'] === 'ok' && !isReadWithResult(end)) this.#coded.push([end, code]);
  }

  /** Observes a completion whose only possible sign of failure is a message. */
  observeMessage(end: Json): void {
    const { error } = end;
    if (isReadWithResult(end)) return;
    if (error === undefined) this.#sawNoMessage = true;
    else this.#withMessage.push(end);
  }

  /** Observes an event whose key field may be a real key or just a URL. */
  observeKey(event: Json): void {
    if (event['key'] !== undefined) this.#keyed.push(event);
  }

  /** Whether any interpretation depends on seeing all rows. */
  get needsAllRows(): boolean {
    const { length } = this.#withMessage;
    const codes = this.#codes.size + (this.#isHttp ? 1 : 0);
    return length + this.#keyed.length + this.#ambiguousReads.length > 0 || codes > 1;
  }

  /** Resolves the ambiguities, and returns notes on the choices made. */
  resolve(): string[] {
    // Some languages return an empty string for an absent value. Assume so if no empty string was written.
    if (!this.#wroteEmpty && !this.#stringsOnly)
      for (const record of this.#emptyResults) record['value'] = null;
    return [
      ...this.#resolveResults(),
      ...this.#resolveCodes(),
      ...this.#resolveMessages(),
      ...this.#resolveKeys(),
    ];
  }

  /**
   * If the values of reads were written and their results were not, the results are statuses and the values are the
   * responses.
   */
  #resolveResults(): string[] {
    if (this.#ambiguousReads.length === 0 || this.#resultConfirmed) return [];
    const text = (value: unknown): string => JSON.stringify(value);
    const written = new Set(
      this.#updates.flatMap(({ value }) => (Array.isArray(value) ? value : [value]).map(text)),
    );
    const isOutcome = this.#ambiguousReads.every(
      ([{ value }, other]) => written.has(text(other)) && !written.has(text(value)),
    );
    if (!isOutcome) return [];
    for (const [end, other] of this.#ambiguousReads) end['value'] = other;
    return [
      'reads use their value field as the response, because their results were never written and their values were; override with --map result=FIELD',
    ];
  }

  /** Success is an HTTP success code, or else 0, or else no code. Any other code makes the operation indeterminate. */
  #resolveCodes(): string[] {
    const codes = this.#coded.map(([, code]) => String(code));
    const good = this.#isHttp ? 'ok' : ['0', 'null'].find((code) => codes.includes(code));
    if (good === undefined) return [];
    const failed = this.#coded.filter(([, code]) => String(code) !== good);
    const [first] = failed;
    if (first === undefined) return [];
    for (const [end] of failed) end['type'] = 'info';
    return [
      `${plural(failed.length, 'operation')} without a success code (${first[1] === null ? 'none' : cellText(first[1])}): treated as indeterminate; use --map type=FIELD if another field holds the outcome`,
    ];
  }

  /** A message on every operation is a comment, whereas a message on only some of them indicates an error. */
  #resolveMessages(): string[] {
    const { length } = this.#withMessage;
    if (length === 0 || !this.#sawNoMessage) return [];
    for (const end of this.#withMessage) end['type'] = 'info';
    return [
      `${plural(length, 'operation')} with a message that others lack: treated as an error, so the outcome is indeterminate`,
    ];
  }

  /** The field is a key only if its values are both written and read, and it does not just repeat the value. */
  #resolveKeys(): string[] {
    if (this.#keyed.length === 0) return [];
    const notes = deriveKeysFromUrls(this.#keyed);
    const of = (isRead: boolean): Set<unknown> =>
      new Set(
        this.#keyed.flatMap(({ f, key }) =>
          READ_OPERATIONS.has(String(f)) === isRead ? [key] : [],
        ),
      );
    const [writtenKeys, readKeys] = [of(false), of(true)];
    const isShared =
      writtenKeys.size === 0 ||
      readKeys.size === 0 ||
      [...readKeys].some((key) => writtenKeys.has(key));
    const valued = this.#keyed.filter(({ value }) => value !== null);
    const isValue = valued.length > 0 && valued.every(({ key, value }) => value === key);
    if (hasStableKeys(this.#keyed) && isShared && !isValue) return notes;
    for (const event of this.#keyed) delete event['key'];
    return [
      'no field is used as the key: the candidate is not both written and read, or only repeats the value; override with --map key=FIELD',
    ];
  }
}

/** Returns whether every operation has the same key in its invocation and completion. */
function hasStableKeys(events: readonly Json[]): boolean {
  const readKeys = new Map<unknown, unknown>();
  return events.every(({ type, process, key }) => {
    if (type === 'invoke') readKeys.set(process, key);
    return readKeys.get(process) === key;
  });
}
