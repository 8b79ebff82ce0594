/**
 * Pairs events with their invocations and keeps them as columns. Anything out of the ordinary answers
 * false: then the ordinary reader says what is wrong, or reads it.
 */
import type { Value } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { FinalSample, HistoryHeader, NemesisEvent } from '../event.ts';
import { isOutcome } from '../formats/row-record.ts';
import { nameOf } from '../formats/words.ts';
import { type Independent, asKey } from '../independent.ts';
import { meaningOf } from '../normalize/known-names.ts';
import { mixesText } from '../normalize/same-text.ts';
import type { TimedOut } from '../timed-out.ts';
import { contradicts, isWriting } from '../written.ts';
import type { KeyGroups } from './key-groups.ts';
import { Keys } from './keys.ts';
import { LongTimes } from './long-times.ts';
import { OpenOperations } from './open-operations.ts';
import {
  ANSWER,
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
  placeOf,
} from './operations.ts';
import type { PackedHistory } from './packed-history.ts';
import { INVOKE, type Scanned } from './scanned.ts';
import type { Txns } from './txns.ts';
import { ValueForms } from './value-forms.ts';
import { NIL, NONE, Values } from './values.ts';
import { wider } from './wider.ts';

/** Names of operations: more are no history of a few kinds of operations. */
const WORDS_MAX = 256;
/** Event numbers beyond this do not fit. */
const INDEX_MAX = 0x7fff_ffff;

/** Numbers for each key: its events, and its operations. */
const [EVENTS, OPERATIONS] = [0, 1];
const COUNTS = 2;

export interface PackerOptions {
  /** Made by another tool. */
  readonly foreign: boolean;
  /** Are keys in the values (`[key value]`)? Default: no where a header of ours stands, else auto. */
  readonly independent?: Independent | undefined;
  /** What a failure by time-out says, where no header of ours stands. Default: failed. */
  readonly timedOut?: TimedOut | undefined;
}

export class Packer {
  readonly values = new Values();
  readonly words: string[] = [];
  readonly nemesis: NemesisEvent[] = [];
  readonly final: FinalSample[] = [];
  readonly foreign: boolean;
  readonly timedOut: TimedOut;
  /** Reads have answers here: one without says that there was nothing. */
  answered: boolean;
  /** Its operations can be read again only all together. */
  reordered = false;
  /** What the reader has to say. */
  readonly notes: string[] = [];
  header: HistoryHeader | undefined;
  /** Line at which the scanner is. */
  line = 0;
  readonly longTimes = new LongTimes();
  readonly #forms = new ValueForms(this.values);
  readonly #keys = new Keys();
  readonly #open = new OpenOperations();
  #operations = new Operations();
  /** Per word: what models call it; is what such operations say written; is it a read. */
  readonly #meant: string[] = [];
  readonly #writes: boolean[] = [];
  readonly #isRead: boolean[] = [];
  /** It is too large for the ordinary reader. */
  #isPutAway = false;
  #reads = 0;
  #nils = 0;
  #answersElsewhere = false;
  /** Of invocations without a field for their key: a read asked with something; something with several parts was written. */
  #asksWith = false;
  #writesParts = false;
  readonly #independent: Independent | undefined;
  /** Undefined: the first invocation tells. */
  #split: boolean | undefined;
  /** `COUNTS` for each key, shifted by one: those without a key come first. */
  #counts = new Int32Array(64 * COUNTS);

  constructor({ foreign, independent, timedOut = 'failed' }: PackerOptions) {
    this.foreign = foreign;
    this.timedOut = timedOut;
    this.answered = !foreign;
    this.#independent = independent;
    this.#split = independent === 'yes' || (independent === 'no' ? false : undefined);
  }

  /** Number of a key. */
  key(key: number | string): number {
    return this.#keys.id(key);
  }

  /** All keys, by their numbers. */
  get keys(): readonly (number | string)[] {
    return this.#keys.names;
  }

  /** Number of a name of operations; −1: there are too many. */
  word(told: string): number {
    const f = this.header === undefined ? nameOf(told) : told;
    const known = this.words.indexOf(f);
    if (known >= 0 || this.words.length === WORDS_MAX) return known;
    const meant = meaningOf(f);
    this.#meant.push(meant);
    this.#writes.push(meant === 'txn' || isWriting(meant));
    this.#isRead.push(meant === 'read');
    return this.words.push(f) - 1;
  }

  /** May a key or a text stand there in two forms? Then the ordinary reader looks at them. */
  get mayMixText(): boolean {
    return this.header === undefined && (this.#forms.decomposed || mixesText(this.#keys.names));
  }

  /** Nothing but reads: of accounts, perhaps, and then the ordinary reader knows what they are judged by. */
  get onlyReads(): boolean {
    return this.header === undefined && this.words.join() === 'read';
  }

  /** Takes an event with its number; false: it is none that can be packed. */
  add(event: Scanned, index: number): boolean {
    if (index > INDEX_MAX && this.#isPutAway) throw tooLong();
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
    const ops = this.#operations.pieceOf(open);
    const at = placeOf(open);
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
    // That may be a key with its value: all events together tell.
    else if (key < 0 && event.second !== NONE && this.#isRead[word] === true && this.#mayHoldKeys)
      return false;
    this.#settle(event);
    if (event.type === OK && !this.#saysTheSame(ops, at, word, event)) return false;
    this.#open.close(event.process);
    ops[at + KIND] = 4 * word + event.type;
    if (event.type === INFO) return true;
    ops[at + RET] = this.#rank(key);
    ops[at + ANSWER] = event.type === FAIL ? event.observed : this.#answer(word, event);
    return true;
  }

  /** May keys stand in the values, if these look like it? */
  get #mayHoldKeys(): boolean {
    return (this.#independent ?? (this.header === undefined ? 'auto' : 'no')) === 'auto';
  }

  /** Takes an invocation without a field for its key. True: its value may hold keys, or a transaction. */
  #mayNameKeys({ f, value, second }: Scanned): boolean {
    if (value === NIL && second === NONE) return false;
    if (this.#isRead[f] === true) this.#asksWith = true;
    else if (second !== NONE ? this.#meant[f] !== 'cas' : value < NIL)
      this.#writesParts ||= second !== NONE || Array.isArray(this.values.of(value));
    return this.#asksWith && this.#writesParts && this.header === undefined;
  }

  /** Operations that are kept. */
  get size(): number {
    return this.#operations.n;
  }

  /** Keeps only the operations that are still open. */
  putAway(groups: KeyGroups): void {
    const open = new Operations();
    const busy = this.#open.busy();
    let next = 0;
    for (const [ops] of this.#operations.pieces(true))
      for (let at = 0; at < ops.length; at += STRIDE)
        if (((ops[at + KIND] as number) & 3) !== OPEN) groups.put(ops, at);
        else this.#open.open(busy[next++] as number | string, open.copy(ops, at));
    this.#operations = open;
    this.#isPutAway = true;
  }

  /** What is kept, after the last event. */
  finish(txns?: Txns): PackedHistory {
    const keys = this.#keys.names;
    return {
      header: this.header ?? { hermes: 1 },
      headed: this.header !== undefined,
      foreign: this.foreign,
      textsOnly: this.#forms.textsOnly,
      numbersAsText: this.#forms.numbersAsText,
      reordered: this.reordered,
      nilRead: this.answered ? 'unset' : 'any',
      split: this.#split === true && keys.length > 0,
      notes: this.notes,
      n: this.#operations.n,
      operations: this.#operations,
      words: this.words,
      keys,
      perKey: Int32Array.from(
        { length: keys.length + 1 },
        (_, key) => this.#counts[COUNTS * key + OPERATIONS] ?? 0,
      ),
      values: this.values,
      reads: this.#reads,
      nils: this.#nils,
      answersElsewhere:
        this.header === undefined &&
        (this.#answersElsewhere || (this.#nils > 0 && this.#nils === this.#reads)),
      nemesis: this.nemesis,
      final: this.final,
      ...(txns !== undefined && { txns }),
    };
  }

  /**
   * Takes the key out of a pair. Whether the history has its keys there the first invocation tells; one
   * that says otherwise later makes it a history for the ordinary reader, which looks at all of them.
   */
  #splitInvocation(event: Scanned): boolean {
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

  /** What is written is the same in the invocation and in the success. */
  #saysTheSame(ops: Int32Array, at: number, word: number, event: Scanned): boolean {
    const value = ops[at + VALUE] as number;
    const second = ops[at + SECOND] as number;
    if (event.value === value && event.second === second) return true;
    if (event.value === NONE || this.#writes[word] !== true) return true;
    const f = this.#meant[word] as string;
    return !contradicts(f, this.#whole(value, second), this.#whole(event.value, event.second));
  }

  #invoke(event: Scanned, index: number): number {
    this.#settle(event);
    const i = this.#operations.add();
    const ops = this.#operations.pieceOf(i);
    const at = placeOf(i);
    ops[at + KIND] = 4 * event.f + OPEN;
    ops[at + KEY] = event.key;
    ops[at + EVENT] = index;
    ops[at + CALL] = this.#rank(event.key);
    ops[at + RET] = NEVER_RETURNED;
    ops[at + VALUE] = event.value === NONE ? NIL : event.value;
    ops[at + SECOND] = event.second;
    ops[at + ANSWER] = NONE;
    const counts = COUNTS * (event.key + 1);
    this.#counts[counts + OPERATIONS] = (this.#counts[counts + OPERATIONS] as number) + 1;
    return i;
  }

  /** What a success says beside what was asked for. */
  #answer(word: number, event: Scanned): number {
    if (this.#isRead[word] !== true) return event.result;
    this.#reads++;
    if (event.second !== NONE) return this.values.id(this.#whole(event.value, event.second));
    if (event.value !== NONE && event.value !== NIL) return event.value;
    const found = this.values.of(event.result === NONE ? NIL : event.result);
    this.#answersElsewhere ||=
      found !== null && this.words[word] !== 'read' && !isOutcome(found, null);
    this.#nils++;
    return NIL;
  }

  /** Gives the values of an event, without its key, the form in which they are kept. */
  #settle(event: Scanned): void {
    if (event.third !== NONE) {
      // `[a [b c]]` where it is no key with a pair: a pair whose second is one value.
      event.second = this.values.id(this.#whole(event.second, event.third));
      event.third = NONE;
    }
    if (this.header === undefined) this.#forms.take(event);
  }

  #whole(first: number, second: number): Value {
    const value = this.values.of(first);
    return second === NONE ? value : [value, this.values.of(second)];
  }

  /** Rank of the event at hand among those of its key. */
  #rank(key: number): number {
    const at = COUNTS * (key + 1) + EVENTS;
    if (at + COUNTS > this.#counts.length) this.#counts = wider(this.#counts, at + COUNTS);
    const rank = this.#counts[at] as number;
    this.#counts[at] = rank + 1;
    return rank;
  }
}

function tooLong(): UserError {
  return new UserError(
    'the events of so large a history may be numbered up to 2,147,483,647, and these go beyond.',
    'Keys are judged each by itself: share them out among several files, each numbered from 0.',
  );
}

/** What stands behind the key. */
function unpair(event: Scanned): void {
  event.value = event.second;
  event.second = event.third;
  event.third = NONE;
}
