/**
 * Pairs completions with their invocations and stores the operations in typed arrays. The builder returns false for any
 * unusual event, so that the slower general reader handles the file or reports the error.
 */
import type { Value } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { FinalSample, HistoryHeader, NemesisEvent } from '../event.ts';
import { isOutcome, isSuccessWord, isTransient } from '../conventions/field-roles.ts';
import { canonicalName, normalizeOperationName } from '../conventions/vocabulary.ts';
import { type Independent, asKey } from '../independent.ts';
import { hasMixedForms } from '../conventions/canonical-text.ts';
import type { TimeoutPolicy } from '../timed-out.ts';
import { contradicts, isWriting } from '../written.ts';
import type { KeyGroups } from './key-groups.ts';
import { KeyTable } from './keys.ts';
import { LongTimes } from './long-times.ts';
import { ProcessMap } from '../process-map.ts';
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
const OPERATION_NAMES_MAX = 256;
/** The largest event index that fits in a column. */
const EVENT_INDEX_MAX = 0x7fff_ffff;

/** Each key has two adjacent counters, one for its events and one for its operations, at these offsets. */
const EVENTS = 0;
const OPERATIONS = 1;
const COUNTERS_PER_KEY = 2;

export interface ColumnBuilderOptions {
  /** Whether the history file was written by a tool other than hermes. */
  readonly external: boolean;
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
  readonly external: boolean;
  readonly timedOut: TimeoutPolicy;
  /** Whether reads in this file have results, so that a read without one means that the key was absent. */
  readsHaveResults: boolean;
  /**
   * Whether the operations were sorted out of file order, so that evidence can be retrieved only by parsing the whole
   * file again.
   */
  reordered = false;
  /** Whether the history has a more lenient reading, which the general checker has to try if this one is invalid. */
  mayBeMisread = false;
  /** Notes for the user on how the file was interpreted. */
  readonly notes: string[] = [];
  header: HistoryHeader | undefined;
  /** The number of the input line that is being read. */
  line = 0;
  readonly longTimes = new LongTimes();
  readonly #valueNormalizer = new ValueNormalizer(this.values);
  readonly #keys = new KeyTable();
  /** The index of each process's open operation. */
  readonly #open = new ProcessMap<number>();
  #operations = new Operations();
  /** For each operation name, its standard name, whether it writes its value, and whether it is a read. */
  readonly #standardNames: string[] = [];
  readonly #writes: boolean[] = [];
  readonly #isRead: boolean[] = [];
  /**
   * Whether operations have been spilled to disk, which means that the history is too large to fall back to the general
   * reader.
   */
  #hasSpilled = false;
  #reads = 0;
  #nilReads = 0;
  #resultsElsewhere = false;
  /**
   * If invocations lack a key field, a read with an argument and a write with a list value together suggest that the
   * values contain keys. These flags record whether each has been seen.
   */
  #readHasArgument = false;
  #writeIsComposite = false;
  readonly #independent: Independent | undefined;
  /**
   * Whether the values in this history are `[key value]` tuples. The flag is undefined until the first invocation has
   * been read.
   */
  #hasKeyTuples: boolean | undefined;
  /**
   * The event count and the operation count of each key, indexed by key ID plus one. Index 0 is for operations without
   * a key.
   */
  #counts = new Int32Array(64 * COUNTERS_PER_KEY);

  constructor({ external, independent, timedOut = 'failed' }: ColumnBuilderOptions) {
    this.external = external;
    this.timedOut = timedOut;
    this.readsHaveResults = !external;
    this.#independent = independent;
    this.#hasKeyTuples = independent === 'yes' || (independent === 'no' ? false : undefined);
  }

  /** Returns the numeric ID of a key, and assigns one if the key is new. */
  key(key: number | string): number {
    return this.#keys.id(key);
  }

  /** The keys of the history, indexed by key ID. */
  get keys(): readonly (number | string)[] {
    return this.#keys.names;
  }

  /** Returns the ID of an operation name, or −1 if there are too many names. */
  word(name: string): number {
    const f = this.header === undefined ? normalizeOperationName(name) : name;
    const nameId = this.words.indexOf(f);
    if (nameId >= 0 || this.words.length === OPERATION_NAMES_MAX) return nameId;
    const standardName = canonicalName(f);
    this.#standardNames.push(standardName);
    this.#writes.push(standardName === 'txn' || isWriting(standardName));
    this.#isRead.push(standardName === 'read');
    return this.words.push(f) - 1;
  }

  /**
   * Whether the same key or value may occur in two representations, such as 1 and "1", which only the general reader
   * reconciles.
   */
  get mayMixText(): boolean {
    return (
      this.header === undefined &&
      (this.#valueNormalizer.decomposed || hasMixedForms(this.#keys.names))
    );
  }

  /**
   * Whether the history contains only reads. Such a history may be a bank test without transfers, which only the
   * general reader recognizes.
   */
  get onlyReads(): boolean {
    return this.header === undefined && this.words.join() === 'read';
  }

  /** Adds the event with the given index to the columns. Returns false if the event needs the general reader. */
  add(event: ScannedEvent, index: number): boolean {
    if (index > EVENT_INDEX_MAX && this.#hasSpilled) throw indexOverflowError();
    if (index > EVENT_INDEX_MAX) return false;
    const open = this.#open.get(event.process) ?? -1;
    if (event.type === INVOKE) {
      if (open >= 0 || event.f < 0) return false;
      if (this.#hasKeyTuples !== false && !this.#splitInvocation(event)) return false;
      if ((event.key < 0 || this.#hasKeyTuples) && this.#mayNameKeys(event)) return false;
      this.#open.set(event.process, this.#invoke(event, index));
      return true;
    }
    if (open < 0) return false;
    const ops = this.#operations.chunkFor(open);
    const at = chunkOffset(open);
    const nameId = (ops[at + KIND] as number) >> 2;
    if (event.f >= 0 && event.f !== nameId) return false;
    const key = ops[at + KEY] as number;
    if (this.#hasKeyTuples === true) {
      if (event.key >= 0) return false;
      if (event.second !== NONE) {
        if (asKey(this.values.of(event.value)) !== this.#keys.names[key]) return false;
        dropKeyFromValue(event);
      }
    } else if (event.key >= 0 && event.key !== key) return false;
    // A pair returned by a read may be a `[key value]` tuple, which can be decided only from the whole history.
    else if (key < 0 && event.second !== NONE && this.#isRead[nameId] === true && this.#mayHoldKeys)
      return false;
    this.#normalizeValues(event);
    if (event.type === OK && !this.#matchesInvocation(ops, at, nameId, event)) return false;
    if (event.result !== NONE && !this.#hasPlainResult(nameId, event)) return false;
    this.#open.delete(event.process);
    ops[at + KIND] = 4 * nameId + event.type;
    if (event.type === INFO) return true;
    ops[at + RET] = this.#rank(key);
    ops[at + RESULT] = event.type === FAIL ? event.observed : this.#resultId(nameId, event);
    return true;
  }

  /** Returns whether the register model accounts for a result, or the result says nothing. */
  #hasPlainResult(nameId: number, { type, value, result }: ScannedEvent): boolean {
    const f = this.#standardNames[nameId];
    if (this.header !== undefined || f === 'read' || f === 'getset') return true;
    if (f !== 'delete' && result === value) return true;
    const returned = this.values.of(result);
    if (typeof returned === 'string' && returned !== '')
      return type === OK
        ? f !== 'delete' && isSuccessWord(returned)
        : type === INFO && isTransient(returned);
    this.mayBeMisread ||= f !== 'write';
    return (
      returned === 0 || returned === '' || returned === null || (f === 'delete' && returned === 1)
    );
  }

  /** Whether values that look like `[key value]` tuples are automatically split into a key and a value. */
  get #mayHoldKeys(): boolean {
    return (this.#independent ?? (this.header === undefined ? 'auto' : 'no')) === 'auto';
  }

  /**
   * Examines an invocation that has no key field, and returns whether the values seen so far may contain keys or
   * transactions.
   */
  #mayNameKeys({ f, value, second }: ScannedEvent): boolean {
    if (value === NIL && second === NONE) return false;
    if (this.#isRead[f] === true) this.#readHasArgument = true;
    else if (second !== NONE ? this.#standardNames[f] !== 'cas' : value < NIL)
      this.#writeIsComposite ||= second !== NONE || Array.isArray(this.values.of(value));
    return this.#readHasArgument && this.#writeIsComposite && this.header === undefined;
  }

  /** The number of operations that are in memory rather than spilled to disk. */
  get size(): number {
    return this.#operations.n;
  }

  /** Writes all completed operations to disk, and keeps only the open operations in memory. */
  spill(groups: KeyGroups): void {
    const open = new Operations();
    const busyProcesses = this.#open
      .entries()
      .toSorted(([, a], [, b]) => a - b)
      .map(([process]) => process);
    let next = 0;
    for (const [ops] of this.#operations.chunks(true))
      for (let at = 0; at < ops.length; at += STRIDE)
        if (((ops[at + KIND] as number) & 3) !== OPEN) groups.put(ops, at);
        else this.#open.set(busyProcesses[next++] as number | string, open.copy(ops, at));
    this.#operations = open;
    this.#hasSpilled = true;
  }

  /** Returns the finished columnar history. This method must be called after the last event has been added. */
  finish(txns?: Txns): ColumnarHistory {
    const keys = this.#keys.names;
    return {
      header: this.header ?? { hermes: 1 },
      hasHeader: this.header !== undefined,
      external: this.external,
      stringsOnly: this.#valueNormalizer.textsOnly,
      numbersAsText: this.#valueNormalizer.numbersAsText,
      reordered: this.reordered,
      mayBeMisread: this.mayBeMisread,
      nilRead: this.readsHaveResults ? 'unset' : 'any',
      split: this.#hasKeyTuples === true && keys.length > 0,
      notes: this.notes,
      n: this.#operations.n,
      operations: this.#operations,
      operationNames: this.words,
      keys,
      perKey: Int32Array.from(
        { length: keys.length + 1 },
        (_, key) => this.#counts[COUNTERS_PER_KEY * key + OPERATIONS] ?? 0,
      ),
      values: this.values,
      reads: this.#reads,
      nils: this.#nilReads,
      resultsElsewhere:
        this.header === undefined &&
        (this.#resultsElsewhere || (this.#nilReads > 0 && this.#nilReads === this.#reads)),
      nemesis: this.nemesis,
      final: this.final,
      ...(txns !== undefined && { txns }),
    };
  }

  /**
   * Moves the key out of an invocation's `[key value]` tuple. The first invocation decides whether the history uses
   * tuples. Returns false if a later invocation disagrees, because only the general reader considers all events.
   */
  #splitInvocation(event: ScannedEvent): boolean {
    const isKeyValuePair =
      event.key < 0 &&
      event.second !== NONE &&
      !Array.isArray(this.values.of(event.value)) &&
      this.words[event.f] !== 'txn' &&
      (event.third !== NONE || this.words[event.f] !== 'cas');
    this.#hasKeyTuples ??= isKeyValuePair && this.#mayHoldKeys;
    if (!this.#hasKeyTuples) return true;
    if (!isKeyValuePair) return false;
    event.key = this.key(asKey(this.values.of(event.value)));
    dropKeyFromValue(event);
    return true;
  }

  /** Returns whether the completion of a write is consistent with its invocation. */
  #matchesInvocation(ops: Int32Array, at: number, nameId: number, event: ScannedEvent): boolean {
    const value = ops[at + VALUE] as number;
    const second = ops[at + SECOND] as number;
    if (event.value === value && event.second === second) return true;
    if (event.value === NONE || this.#writes[nameId] !== true) return true;
    const f = this.#standardNames[nameId] as string;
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
    const countersAt = COUNTERS_PER_KEY * (event.key + 1);
    this.#counts[countersAt + OPERATIONS] = (this.#counts[countersAt + OPERATIONS] as number) + 1;
    return i;
  }

  /** Returns the value ID of what a successful operation returned. */
  #resultId(nameId: number, event: ScannedEvent): number {
    if (this.#isRead[nameId] !== true) return event.result;
    this.#reads++;
    if (event.second !== NONE) return this.values.id(this.#decodeValue(event.value, event.second));
    if (event.value !== NONE && event.value !== NIL) return event.value;
    const result = this.values.of(event.result === NONE ? NIL : event.result);
    this.#resultsElsewhere ||=
      result !== null && this.words[nameId] !== 'read' && !isOutcome(result, null);
    this.#nilReads++;
    return NIL;
  }

  /**
   * Converts an event's values to the form in which they are stored. The event's key must already have been extracted.
   */
  #normalizeValues(event: ScannedEvent): void {
    if (event.third !== NONE) {
      // If `[a [b c]]` is not a key with a pair, it is a pair whose second element is a single value.
      event.second = this.values.id(this.#decodeValue(event.second, event.third));
      event.third = NONE;
    }
    if (this.header === undefined) this.#valueNormalizer.take(event);
  }

  #decodeValue(first: number, second: number): Value {
    const value = this.values.of(first);
    return second === NONE ? value : [value, this.values.of(second)];
  }

  /** Returns the zero-based position of the current event among the events of its key. */
  #rank(key: number): number {
    const at = COUNTERS_PER_KEY * (key + 1) + EVENTS;
    if (at + COUNTERS_PER_KEY > this.#counts.length)
      this.#counts = growColumn(this.#counts, at + COUNTERS_PER_KEY);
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

/** Removes the key from an event whose value is a `[key value]` tuple. */
function dropKeyFromValue(event: ScannedEvent): void {
  event.value = event.second;
  event.second = event.third;
  event.third = NONE;
}
