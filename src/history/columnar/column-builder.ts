/**
 * Pairs completions with their invocations and stores the operations as columns. Methods return false for anything
 * unusual, and the general reader then handles the file or reports the error.
 */
import type { Value } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { FinalSample, HistoryHeader, NemesisEvent } from '../event.ts';
import { isOutcome } from '../formats/row-record.ts';
import { normalizeOperationName } from '../formats/vocabulary.ts';
import { type Independent, asKey } from '../independent.ts';
import { canonicalName } from '../normalize/known-names.ts';
import { hasMixedForms } from '../normalize/canonical-text.ts';
import type { TimeoutPolicy } from '../timed-out.ts';
import { contradicts, isWriting } from '../written.ts';
import type { KeyGroups } from './key-groups.ts';
import { KeyTable } from './keys.ts';
import { LongTimes } from './long-times.ts';
import { OpenOperations } from './open-operations.ts';
import {
  RESULT,
  CALL,
  EVENT,
  FAIL,
  INFO,
  KEY,
  KIND,
  NEVER_RETURNED,
  OK,
  OPEN,
  Operations,
  RET,
  SECOND,
  STRIDE,
  VALUE,
  chunkOffset,
} from './operations.ts';
import type { ColumnarHistory } from './columnar-history.ts';
import { INVOKE, type ScannedEvent } from './scanned.ts';
import type { Txns } from './txns.ts';
import { ValueNormalizer } from './value-normalizer.ts';
import { NIL, NONE, Values } from './values.ts';
import { growColumn } from './grow-column.ts';

/** The maximum number of distinct operation names. */
const WORDS_MAX = 256;
/** The largest event index that fits in a column. */
const INDEX_MAX = 0x7fff_ffff;

/** The offsets of the per-key counters for events and operations. */
const [EVENTS, OPERATIONS] = [0, 1];
const COUNTS = 2;

export interface ColumnBuilderOptions {
  /** Whether the file was written by another tool. */
  readonly foreign: boolean;
  /** Whether values are `[key value]` tuples. Defaults to `no` for files with a hermes header and `auto` otherwise. */
  readonly independent?: Independent | undefined;
  /** How to interpret a failure caused by a timeout in files without a hermes header. Defaults to `failed`. */
  readonly timedOut?: TimeoutPolicy | undefined;
}

export class ColumnBuilder {
  readonly values = new Values();
  readonly words: string[] = [];
  readonly nemesis: NemesisEvent[] = [];
  readonly final: FinalSample[] = [];
  readonly foreign: boolean;
  readonly timedOut: TimeoutPolicy;
  /** Whether reads in this file have results, so that a read without one means that the key was absent. */
  readsHaveResults: boolean;
  /** Whether the operations were reordered, so that they can only be reread all at once. */
  reordered = false;
  /** The reader's notes for the user. */
  readonly notes: string[] = [];
  header: HistoryHeader | undefined;
  /** The current line number. */
  line = 0;
  readonly longTimes = new LongTimes();
  readonly #forms = new ValueNormalizer(this.values);
  readonly #keys = new KeyTable();
  readonly #open = new OpenOperations();
  #operations = new Operations();
  /** For each operation name, its standard name, whether it writes its value, and whether it is a read. */
  readonly #standardNames: string[] = [];
  readonly #writes: boolean[] = [];
  readonly #isRead: boolean[] = [];
  /** Whether operations have been spilled, which means that the history is too large for the general reader. */
  #hasSpilled = false;
  #reads = 0;
  #nils = 0;
  #resultsElsewhere = false;
  /** Whether, among invocations without a key field, any read had an argument and any write had a composite value. */
  #readHasArgument = false;
  #writeIsComposite = false;
  readonly #independent: Independent | undefined;
  /** Whether values are key-value tuples. It is undefined until the first invocation decides. */
  #split: boolean | undefined;
  /** `COUNTS` counters per key, indexed by key ID plus one. Index 0 is for operations without a key. */
  #counts = new Int32Array(64 * COUNTS);

  constructor({ foreign, independent, timedOut = 'failed' }: ColumnBuilderOptions) {
    this.foreign = foreign;
    this.timedOut = timedOut;
    this.readsHaveResults = !foreign;
    this.#independent = independent;
    this.#split = independent === 'yes' || (independent === 'no' ? false : undefined);
  }

  /** Returns the ID of a key. */
  key(key: number | string): number {
    return this.#keys.id(key);
  }

  /** All keys, indexed by ID. */
  get keys(): readonly (number | string)[] {
    return this.#keys.names;
  }

  /** Returns the ID of an operation name, or −1 if there are too many names. */
  word(name: string): number {
    const f = this.header === undefined ? normalizeOperationName(name) : name;
    const known = this.words.indexOf(f);
    if (known >= 0 || this.words.length === WORDS_MAX) return known;
    const standardName = canonicalName(f);
    this.#standardNames.push(standardName);
    this.#writes.push(standardName === 'txn' || isWriting(standardName));
    this.#isRead.push(standardName === 'read');
    return this.words.push(f) - 1;
  }

  /** Whether a key or string may occur in two representations, which only the general reader reconciles. */
  get mayMixText(): boolean {
    return this.header === undefined && (this.#forms.decomposed || hasMixedForms(this.#keys.names));
  }

  /**
   * Whether the history contains only reads. They may be account reads, for which the general pipeline picks the
   * checker.
   */
  get onlyReads(): boolean {
    return this.header === undefined && this.words.join() === 'read';
  }

  /** Adds an event with its index. Returns false if it is unsupported. */
  add(event: ScannedEvent, index: number): boolean {
    if (index > INDEX_MAX && this.#hasSpilled) throw indexOverflowError();
    if (index > INDEX_MAX) return false;
    const open = this.#open.of(event.process);
    if (event.type === INVOKE) {
      if (open >= 0 || event.f < 0) return false;
      if (this.#split !== false && !this.#splitInvocation(event)) return false;
      if ((event.key < 0 || this.#split) && this.#mayNameKeys(event)) return false;
      this.#open.open(event.process, this.#invoke(event, index));
      return true;
    }
    if (open < 0) return false;
    const ops = this.#operations.chunkFor(open);
    const at = chunkOffset(open);
    const word = (ops[at + KIND] as number) >> 2;
    if (event.f >= 0 && event.f !== word) return false;
    const key = ops[at + KEY] as number;
    if (this.#split === true) {
      if (event.key >= 0) return false;
      if (event.second !== NONE) {
        if (asKey(this.values.of(event.value)) !== this.#keys.names[key]) return false;
        unpair(event);
      }
    } else if (event.key >= 0 && event.key !== key) return false;
    // The pair may be a key-value tuple, which can only be decided from the whole history.
    else if (key < 0 && event.second !== NONE && this.#isRead[word] === true && this.#mayHoldKeys)
      return false;
    this.#normalizeValues(event);
    if (event.type === OK && !this.#matchesInvocation(ops, at, word, event)) return false;
    this.#open.close(event.process);
    ops[at + KIND] = 4 * word + event.type;
    if (event.type === INFO) return true;
    ops[at + RET] = this.#rank(key);
    ops[at + RESULT] = event.type === FAIL ? event.observed : this.#resultId(word, event);
    return true;
  }

  /** Whether values that look like key-value tuples should be treated as such. */
  get #mayHoldKeys(): boolean {
    return (this.#independent ?? (this.header === undefined ? 'auto' : 'no')) === 'auto';
  }

  /** Inspects an invocation without a key field, and returns whether its value may contain keys or a transaction. */
  #mayNameKeys({ f, value, second }: ScannedEvent): boolean {
    if (value === NIL && second === NONE) return false;
    if (this.#isRead[f] === true) this.#readHasArgument = true;
    else if (second !== NONE ? this.#standardNames[f] !== 'cas' : value < NIL)
      this.#writeIsComposite ||= second !== NONE || Array.isArray(this.values.of(value));
    return this.#readHasArgument && this.#writeIsComposite && this.header === undefined;
  }

  /** The number of operations in memory. */
  get size(): number {
    return this.#operations.n;
  }

  /** Spills all completed operations and keeps only the open ones in memory. */
  spill(groups: KeyGroups): void {
    const open = new Operations();
    const busy = this.#open.busy();
    let next = 0;
    for (const [ops] of this.#operations.chunks(true))
      for (let at = 0; at < ops.length; at += STRIDE)
        if (((ops[at + KIND] as number) & 3) !== OPEN) groups.put(ops, at);
        else this.#open.open(busy[next++] as number | string, open.copy(ops, at));
    this.#operations = open;
    this.#hasSpilled = true;
  }

  /** Returns the history after the last event has been added. */
  finish(txns?: Txns): ColumnarHistory {
    const keys = this.#keys.names;
    return {
      header: this.header ?? { hermes: 1 },
      hasHeader: this.header !== undefined,
      external: this.foreign,
      stringsOnly: this.#forms.textsOnly,
      numbersAsText: this.#forms.numbersAsText,
      reordered: this.reordered,
      nilRead: this.readsHaveResults ? 'unset' : 'any',
      split: this.#split === true && keys.length > 0,
      notes: this.notes,
      n: this.#operations.n,
      operations: this.#operations,
      operationNames: this.words,
      keys,
      perKey: Int32Array.from(
        { length: keys.length + 1 },
        (_, key) => this.#counts[COUNTS * key + OPERATIONS] ?? 0,
      ),
      values: this.values,
      reads: this.#reads,
      nils: this.#nils,
      resultsElsewhere:
        this.header === undefined &&
        (this.#resultsElsewhere || (this.#nils > 0 && this.#nils === this.#reads)),
      nemesis: this.nemesis,
      final: this.final,
      ...(txns !== undefined && { txns }),
    };
  }

  /**
   * Extracts the key from a tuple. The first invocation decides whether the history uses tuples. If a later one
   * disagrees, the file is left to the general reader, which considers all events.
   */
  #splitInvocation(event: ScannedEvent): boolean {
    const pair =
      event.key < 0 &&
      event.second !== NONE &&
      !Array.isArray(this.values.of(event.value)) &&
      this.words[event.f] !== 'txn' &&
      (event.third !== NONE || this.words[event.f] !== 'cas');
    this.#split ??= pair && this.#mayHoldKeys;
    if (!this.#split) return true;
    if (!pair) return false;
    event.key = this.key(asKey(this.values.of(event.value)));
    unpair(event);
    return true;
  }

  /** Returns whether the completion of a write is consistent with its invocation. */
  #matchesInvocation(ops: Int32Array, at: number, word: number, event: ScannedEvent): boolean {
    const value = ops[at + VALUE] as number;
    const second = ops[at + SECOND] as number;
    if (event.value === value && event.second === second) return true;
    if (event.value === NONE || this.#writes[word] !== true) return true;
    const f = this.#standardNames[word] as string;
    return !contradicts(
      f,
      this.#decodeValue(value, second),
      this.#decodeValue(event.value, event.second),
    );
  }

  #invoke(event: ScannedEvent, index: number): number {
    this.#normalizeValues(event);
    const i = this.#operations.add();
    const ops = this.#operations.chunkFor(i);
    const at = chunkOffset(i);
    ops[at + KIND] = 4 * event.f + OPEN;
    ops[at + KEY] = event.key;
    ops[at + EVENT] = index;
    ops[at + CALL] = this.#rank(event.key);
    ops[at + RET] = NEVER_RETURNED;
    ops[at + VALUE] = event.value === NONE ? NIL : event.value;
    ops[at + SECOND] = event.second;
    ops[at + RESULT] = NONE;
    const counts = COUNTS * (event.key + 1);
    this.#counts[counts + OPERATIONS] = (this.#counts[counts + OPERATIONS] as number) + 1;
    return i;
  }

  /** Returns the ID of the result of a successful operation. */
  #resultId(word: number, event: ScannedEvent): number {
    if (this.#isRead[word] !== true) return event.result;
    this.#reads++;
    if (event.second !== NONE) return this.values.id(this.#decodeValue(event.value, event.second));
    if (event.value !== NONE && event.value !== NIL) return event.value;
    const found = this.values.of(event.result === NONE ? NIL : event.result);
    this.#resultsElsewhere ||=
      found !== null && this.words[word] !== 'read' && !isOutcome(found, null);
    this.#nils++;
    return NIL;
  }

  /** Normalizes the values of an event, after its key has been extracted, for storage. */
  #normalizeValues(event: ScannedEvent): void {
    if (event.third !== NONE) {
      // If `[a [b c]]` is not a key with a pair, it is a pair whose second element is a single value.
      event.second = this.values.id(this.#decodeValue(event.second, event.third));
      event.third = NONE;
    }
    if (this.header === undefined) this.#forms.take(event);
  }

  #decodeValue(first: number, second: number): Value {
    const value = this.values.of(first);
    return second === NONE ? value : [value, this.values.of(second)];
  }

  /** Returns the rank of the current event among the events of its key. */
  #rank(key: number): number {
    const at = COUNTS * (key + 1) + EVENTS;
    if (at + COUNTS > this.#counts.length) this.#counts = growColumn(this.#counts, at + COUNTS);
    const rank = this.#counts[at] as number;
    this.#counts[at] = rank + 1;
    return rank;
  }
}

function indexOverflowError(): UserError {
  return new UserError(
    'this history has event indices above 2,147,483,647, the maximum for a history of this size.',
    'Keys are checked independently, so split them across several files, each indexed from 0.',
  );
}

/** Shifts the event's values left to drop the key. */
function unpair(event: ScannedEvent): void {
  event.value = event.second;
  event.second = event.third;
  event.third = NONE;
}
