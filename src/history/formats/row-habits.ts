/**
 * Infers conventions that only show across all rows: whether writes have values and reads have results, what an empty
 * string means, whether messages are errors, and whether URLs are keys.
 */
import { plural } from '../../base/figures.ts';
import { keysIn } from './addresses.ts';
import type { Place } from './in-time.ts';
import { ASKING, worded } from './row-record.ts';
import { outcomeOf } from './words.ts';

type Json = Record<string, unknown>;

/** The operations that are meaningless without a value. */
const GIVING = new Set(['write', 'w', 'put', 'set', 'append', 'enqueue', 'push']);
/** The operations on strings, whose initial value is the empty string. */
const ON_TEXTS = new Set(['get', 'put', 'append']);

/** Returns whether the event is a read with a result, which shows that it did not fail. */
export function isAnswered({ f, value }: Json): boolean {
  return ASKING.has(String(f)) && (value ?? '') !== '';
}

export class RowHabits {
  /** Whether reads have results, so that a read without one means that the key was absent. */
  answered = false;
  /** The first write without a value, or null once any write has had one. */
  #idle: Place | null | undefined;
  readonly #emptyAnswers: Json[] = [];
  #emptyGiven = false;
  #onTexts = true;
  /** The completions with a message that is not clearly an error, and whether any completion has no message. */
  readonly #remarked: Json[] = [];
  #isSilent = false;
  /** The invocations of operations other than reads. */
  readonly #given: Json[] = [];
  /** The reads with both a result and a different value, each paired with that value. */
  readonly #twofold: (readonly [end: Json, other: unknown])[] = [];
  /** Whether the result and the value were ever equal, which confirms that the result field holds the response. */
  #isTwice = false;
  /** The events with a possible key. */
  readonly #keyed: Json[] = [];
  /** The completions with a non-HTTP status code, and whether any has an HTTP success code. */
  readonly #coded: (readonly [end: Json, code: unknown])[] = [];
  #isHttp = false;
  readonly #codes = new Set<unknown>();

  /** Observes one record. `isExplicit` means that the row explicitly marks its value as the result. */
  look(record: Json, place: Place, tells: boolean): void {
    const { type, value } = record;
    const f = String(record['f']);
    if (type === 'invoke' && !ASKING.has(f)) this.#given.push(record);
    if (type === 'invoke' && GIVING.has(f))
      this.#idle = value === null && this.#idle !== null ? (this.#idle ?? place) : null;
    if (type === 'ok' && ASKING.has(f)) this.answered ||= value !== null || tells;
    if (value === '' && ASKING.has(f)) this.#emptyAnswers.push(record);
    else if (value === '') this.#emptyGiven = true;
    this.#onTexts &&= ON_TEXTS.has(f) && (value === null || typeof value === 'string');
  }

  /** The first write, if no write has a value. */
  get idle(): Place | undefined {
    return this.#idle ?? undefined;
  }

  /** Observes the completion of a read that has a value in addition to its result. */
  lookAtAnswer(end: Json, result: unknown, other: unknown): void {
    if (end['type'] !== 'ok' || !ASKING.has(String(end['f']))) return;
    if (end['value'] !== other) this.#twofold.push([end, other]);
    else this.#isTwice ||= result === other;
  }

  /** Observes a completion with a field that may be its status code. */
  lookAtCode(end: Json, code: unknown): void {
    const outcome = outcomeOf(code);
    if (outcome !== undefined) {
      // Failure codes alone do not reveal how success is encoded, which may be 0 or an empty field.
      this.#isHttp ||= outcome === 'ok';
      return;
    }
    this.#codes.add(code);
    if (end['type'] === 'ok' && !isAnswered(end)) this.#coded.push([end, code]);
  }

  /** Observes a completion whose only possible sign of failure is a message. */
  lookAtRemark(end: Json): void {
    const { error } = end;
    if (isAnswered(end)) return;
    if (error === undefined) this.#isSilent = true;
    else this.#remarked.push(end);
  }

  /** Observes an event whose key field may be a real key or just a URL. */
  lookAtKey(event: Json): void {
    if (event['key'] !== undefined) this.#keyed.push(event);
  }

  /** Whether any interpretation depends on seeing all rows. */
  get isUnsure(): boolean {
    const { length } = this.#remarked;
    const codes = this.#codes.size + (this.#isHttp ? 1 : 0);
    return length + this.#keyed.length + this.#twofold.length > 0 || codes > 1;
  }

  /** Resolves the ambiguities, and returns notes on the choices made. */
  settle(): string[] {
    // Some languages return an empty string for an absent value. Assume so if no empty string was written.
    if (!this.#emptyGiven && !this.#onTexts)
      for (const record of this.#emptyAnswers) record['value'] = null;
    return [
      ...this.#settleAnswers(),
      ...this.#settleCodes(),
      ...this.#settleRemarks(),
      ...this.#settleKeys(),
    ];
  }

  /**
   * If the values of reads were written and their results were not, the results are statuses and the values are the
   * responses.
   */
  #settleAnswers(): string[] {
    if (this.#twofold.length === 0 || this.#isTwice) return [];
    const text = (value: unknown): string => JSON.stringify(value);
    const written = new Set(
      this.#given.flatMap(({ value }) => (Array.isArray(value) ? value : [value]).map(text)),
    );
    const isOutcome = this.#twofold.every(
      ([{ value }, other]) => written.has(text(other)) && !written.has(text(value)),
    );
    if (!isOutcome) return [];
    for (const [end, other] of this.#twofold) end['value'] = other;
    return [
      'reads use their value field as the response, because their results were never written and their values were; override with --map result=FIELD',
    ];
  }

  /** Success is an HTTP success code, or else 0, or else no code. Any other code makes the operation indeterminate. */
  #settleCodes(): string[] {
    const codes = this.#coded.map(([, code]) => String(code));
    const good = this.#isHttp ? 'ok' : ['0', 'null'].find((code) => codes.includes(code));
    if (good === undefined) return [];
    const failed = this.#coded.filter(([, code]) => String(code) !== good);
    const [first] = failed;
    if (first === undefined) return [];
    for (const [end] of failed) end['type'] = 'info';
    return [
      `${plural(failed.length, 'operation')} without a success code (${first[1] === null ? 'none' : worded(first[1])}): treated as indeterminate; use --map type=FIELD if another field holds the outcome`,
    ];
  }

  /** A message on every operation is a comment, whereas a message on only some of them indicates an error. */
  #settleRemarks(): string[] {
    const { length } = this.#remarked;
    if (length === 0 || !this.#isSilent) return [];
    for (const end of this.#remarked) end['type'] = 'info';
    return [
      `${plural(length, 'operation')} with a message that others lack: treated as an error, so the outcome is indeterminate`,
    ];
  }

  /** The field is a key only if its values are both written and read, and it does not just repeat the value. */
  #settleKeys(): string[] {
    if (this.#keyed.length === 0) return [];
    const notes = keysIn(this.#keyed);
    const of = (asks: boolean): Set<unknown> =>
      new Set(this.#keyed.flatMap(({ f, key }) => (ASKING.has(String(f)) === asks ? [key] : [])));
    const [given, asked] = [of(false), of(true)];
    const isShared =
      given.size === 0 || asked.size === 0 || [...asked].some((key) => given.has(key));
    const valued = this.#keyed.filter(({ value }) => value !== null);
    const isValue = valued.length > 0 && valued.every(({ key, value }) => value === key);
    if (isSteady(this.#keyed) && isShared && !isValue) return notes;
    for (const event of this.#keyed) delete event['key'];
    return [
      'no field is used as the key: the candidate is not both written and read, or only repeats the value; override with --map key=FIELD',
    ];
  }
}

/** Returns whether every operation has the same key in its invocation and completion. */
function isSteady(events: readonly Json[]): boolean {
  const asked = new Map<unknown, unknown>();
  return events.every(({ type, process, key }) => {
    if (type === 'invoke') asked.set(process, key);
    return asked.get(process) === key;
  });
}
