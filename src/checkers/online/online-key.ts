/**
 * Checks one key online. It repeats the offline check on a window (`key-window.ts`) while a linear algorithm applies,
 * and otherwise switches to an incremental search (`online-frontier.ts`).
 */
import type { Value } from '../../base/operation.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { type Call, NEVER, type RecordedCall } from '../calls.ts';
import { CAS, isInapplicable, registerOp } from '../columns.ts';
import {
  type ModelName,
  OPERATIONS,
  type ObjectKind,
  kindOfModel,
  objectKind,
} from '../models/models.ts';
import { KeyWindow, createModel } from './key-window.ts';
import { OnlineFrontier } from './online-frontier.ts';
import { OnlineParts } from './online-parts.ts';
import { SettledEvents } from './settled-events.ts';

/** The kinds of objects that have a linear algorithm. */
const LINEAR_KINDS: ReadonlySet<ObjectKind> = new Set(['register', 'list', 'set', 'queue', 'bag']);
/** A window is overdue after this many completions, or after a third of its size if that is more. */
const MAX_UNCHECKED = 64;
/** A search starts at the key's first operation while the clients wait, so a longer key is deferred instead. */
const MAX_REPLAYED = 1000;
/** The operation whose first use requires another search, as `#createSearch` shows. */
const RESTARTS_SEARCH: Partial<Record<ObjectKind, string>> = { register: 'add', set: 'read' };

export class OnlineKey {
  readonly #modelName: ModelName | undefined;
  readonly #kind: ObjectKind;
  readonly #initial: Value;
  readonly #calls: Call[] = [];
  /** The names of the operations so far. */
  readonly #names = new Set<string>();
  #checker: KeyWindow | SettledEvents;
  #rank = 0;
  #open = 0;
  /** The number of `ok` and `fail` events since the last check. */
  #unchecked = 0;
  /** The reason why the key was deferred to the final check. */
  left: string | undefined;
  /** The operation that cannot be linearized. */
  culprit: Call | undefined;

  /** A key without a model is checked as a register. */
  constructor(modelName: ModelName | undefined, initial: Value) {
    this.#modelName = modelName;
    this.#kind = kindOfModel(modelName ?? 'register');
    this.#initial = initial;
    this.#checker = LINEAR_KINDS.has(this.#kind)
      ? new KeyWindow(this.#kind, initial)
      : this.#createSearch();
  }

  /** Whether online checking has ended, because of a violation or because the key was deferred. */
  get isOver(): boolean {
    return this.left !== undefined || this.culprit !== undefined;
  }

  /** The size of the window, or 0 for a search, which never repeats any work. */
  get cost(): number {
    return this.#checker instanceof KeyWindow ? this.#checker.size : 0;
  }

  /** Whether waiting for more completions would make the next check longer, but hardly cheaper per operation. */
  get isOverdue(): boolean {
    if (this.#checker instanceof SettledEvents) return true;
    return this.#unchecked >= Math.max(MAX_UNCHECKED, this.cost / 3);
  }

  /** The number of events that no check has covered yet. */
  get waiting(): number {
    if (this.isOver) return 0;
    if (this.#checker instanceof SettledEvents) return this.#checker.waiting;
    return this.#open + 2 * this.#unchecked;
  }

  invoke(event: HistoryEvent): RecordedCall {
    const call = { invoke: event, end: undefined, call: this.#rank++, ret: NEVER };
    this.#open++;
    this.#calls.push(call);
    this.#checker.push(call);
    const { f } = event;
    if (this.#names.has(f)) return call;
    this.#names.add(f);
    if (!OPERATIONS[this.#kind].includes(f)) this.left = `this data type does not support "${f}"`;
    else if (f === RESTARTS_SEARCH[this.#kind] && this.#checker instanceof SettledEvents)
      this.#startSearch(`the first ${f} came too late to check the key again`);
    return call;
  }

  complete(call: RecordedCall, event: HistoryEvent): void {
    call.end = event;
    this.#open--;
    if (event.type === 'info') return;
    call.ret = this.#rank++;
    this.#unchecked++;
    if (this.#checker instanceof SettledEvents) this.#checker.push(call);
  }

  /** Checks the events so far. `isFinal` means that no more follow. A key is deferred if its model throws. */
  check(isFinal = false): void {
    try {
      // An indeterminate completion tells a window nothing new.
      if (this.#checker instanceof KeyWindow && this.#unchecked > 0)
        this.#checkWindow(this.#checker);
      if (this.#checker instanceof SettledEvents) this.#search(this.#checker, isFinal);
    } catch (error) {
      this.left = error instanceof Error ? error.message : String(error);
    }
    this.#unchecked = 0;
  }

  /** Signals that no events are expected for a while, so that a search can free its memory. */
  suspend(): void {
    if (this.#checker instanceof SettledEvents) this.#checker.checker.suspend();
  }

  #checkWindow(window: KeyWindow): void {
    const result = window.check();
    if (result === undefined) return;
    if (isInapplicable(result)) this.#startSearch(result.unsupported);
    else this.#report(result);
  }

  #search(events: SettledEvents, isFinal: boolean): void {
    const halt = events.forward(isFinal);
    if (halt === undefined) return;
    if (halt.status === 'violated') this.#report(halt.call);
    else this.left = halt.status.unsupported;
  }

  #startSearch(why: string): void {
    if (this.#calls.length > MAX_REPLAYED) this.left = why;
    else this.#checker = this.#createSearch();
  }

  #createSearch(): SettledEvents {
    const create = (): OnlineFrontier =>
      new OnlineFrontier(createModel(this.#kind, this.#initial, this.#names.has('add')));
    // Unless a set is read in full, the membership of each element is independent of the others.
    const isSplit = this.#kind === 'set' && !this.#names.has('read');
    return new SettledEvents(isSplit ? new OnlineParts(create) : create(), this.#calls);
  }

  /** Reports a violation, unless the final check may interpret the same operations differently. */
  #report(culprit: Call): void {
    const found = objectKind(this.#calls, this.#modelName);
    if ('unsupported' in found) this.left = found.unsupported;
    else if (found.kind !== this.#kind) this.left = 'the workload names no model';
    else if (this.#kind === 'register' && !this.#names.has('add') && this.#wasAbsentAndZero())
      this.left =
        'the key was both absent and 0, and a later add would make these values equivalent';
    else this.culprit = culprit;
  }

  #wasAbsentAndZero(): boolean {
    const values = [this.#initial, ...this.#calls.flatMap(listRegisterValues)];
    return values.includes(null) && values.includes(0);
  }
}

/** Returns the values that an operation reads, compares or writes. */
function listRegisterValues(call: Call): Value[] {
  const op = registerOp(call);
  if (op === undefined) return [];
  // An operation that has no register form, such as a delete of an unknown value, may leave the key absent.
  if (isInapplicable(op)) return [null];
  return op.f === CAS ? [op.operand, op.newValue] : [op.operand];
}
