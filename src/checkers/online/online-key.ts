/**
 * Checks one key online, using the first applicable checker in its fallback chain. The earliest events are buffered so
 * that a fallback can start from the beginning.
 */
import type { Value } from '../../base/operation.ts';
import type { Call } from '../calls.ts';
import { CAS, type Inapplicable, isInapplicable, registerOp } from '../columns.ts';
import { OPERATIONS, type ObjectKind } from '../models/models.ts';
import { fallbackChain } from './fallback-chains.ts';
import type { OnlineStatus, ObjectChecker } from './object-checker.ts';
import type { SettledSink } from './settled-events.ts';

/** The maximum number of a key's events to buffer so that a fallback checker can replay them. */
const MAX_BUFFERED = 128;

export class OnlineKey implements SettledSink {
  readonly #kind: ObjectKind;
  readonly #initial: Value;
  /**
   * For registers, an absent value and 0 are equivalent once an `add` is seen. These flags record whether an add has
   * been seen and, until then, whether an absent value and 0 have occurred.
   */
  #adds = false;
  #null = false;
  #zero = false;
  #tier = 0;
  #online: ObjectChecker;
  /** The events so far, for replay by a fallback checker. It is undefined once the buffer has been discarded. */
  #buffered: Call[] | undefined = [];
  /** The reason why the key was deferred to the final check. */
  left: string | undefined;
  /** The operation whose invocation or return made the violation certain. */
  culprit: Call | undefined;

  constructor(kind: ObjectKind, initial: Value) {
    this.#kind = kind;
    this.#initial = initial;
    this.#online = this.#createChecker();
    this.#noteValue(initial);
  }

  /** The number of events that are buffered for replay by a fallback checker. */
  get bufferedCount(): number {
    return this.#buffered?.length ?? 0;
  }

  /** Whether online checking has ended, because of a violation or because the key was deferred. */
  get over(): boolean {
    return this.#online === NO_CHECKER;
  }

  /** Discards the buffered events, after which the key can no longer switch to a fallback checker. */
  dropBuffer(): void {
    this.#buffered = undefined;
  }

  rest(): void {
    this.#online.suspend?.();
  }

  called(call: Call): void {
    if (this.over) return;
    const { f } = call.invoke;
    if (!OPERATIONS[this.#kind].includes(f)) {
      this.#defer(`this data type does not support "${f}"`);
      return;
    }
    this.#keep(call);
    this.#noteValues(call);
    if (this.#kind === 'register' && f === 'add' && !this.#adds) {
      this.#adds = true;
      this.#fallBack(0, 'the first add came too late to recheck the key as a counter');
    } else this.#take('called', call);
  }

  returned(call: Call): void {
    if (this.over) return;
    this.#keep(call);
    this.#take('returned', call);
  }

  #take(eventType: 'called' | 'returned', call: Call): void {
    const status = this.#dispatch(eventType, call);
    if (status === 'violated') this.#end(call);
    else if (status !== 'fine') this.#fallBack(this.#tier + 1, status.unsupported);
  }

  /** Passes an event to the current checker. If the checker throws, it is reported as inapplicable. */
  #dispatch(eventType: 'called' | 'returned', call: Call): OnlineStatus {
    try {
      return this.#online[eventType](call);
    } catch (error) {
      return { unsupported: error instanceof Error ? error.message : String(error) };
    }
  }

  /** Replays the buffered events with the first applicable checker at or after index `from`. */
  #fallBack(from: number, reason: string): void {
    let why = reason;
    for (this.#tier = from; this.#tier < this.#chain.length; this.#tier++) {
      if (this.#buffered === undefined) break;
      this.#online = this.#createChecker();
      const inapplicable = this.#replay(this.#buffered);
      if (inapplicable === undefined) return;
      why = inapplicable.unsupported;
    }
    this.#defer(why);
  }

  #replay(buffered: readonly Call[]): Inapplicable | undefined {
    const invokedCalls = new Set<Call>();
    for (const call of buffered) {
      const status = this.#dispatch(invokedCalls.has(call) ? 'returned' : 'called', call);
      if (typeof status !== 'string') return status;
      if (status === 'violated') {
        this.#end(call);
        return undefined;
      }
      invokedCalls.add(call);
    }
    return undefined;
  }

  get #chain(): ReturnType<typeof fallbackChain> {
    return fallbackChain(this.#kind, this.#adds);
  }

  #createChecker(): ObjectChecker {
    return (this.#chain[this.#tier] as (initial: Value) => ObjectChecker)(this.#initial);
  }

  #keep(call: Call): void {
    if (this.#buffered?.push(call) === MAX_BUFFERED) this.#buffered = undefined;
  }

  #end(culprit: Call): void {
    // A later add would make absent equivalent to 0, so the violation is not certain.
    if (this.#null && this.#zero && !this.#adds && this.#kind === 'register') {
      this.#defer(
        'the key was both absent and 0, and a later add would make these values equivalent',
      );
      return;
    }
    this.culprit = culprit;
    this.#online = NO_CHECKER;
    this.#buffered = undefined;
  }

  #defer(why: string): void {
    this.left = why;
    this.#online = NO_CHECKER;
    this.#buffered = undefined;
  }

  #noteValues(call: Call): void {
    if (this.#kind !== 'register' || this.#adds) return;
    const op = registerOp(call);
    if (op === undefined) return;
    // An operation that has no register form, such as a delete of an unknown value, may leave the key absent.
    if (isInapplicable(op)) return this.#noteValue(null);
    this.#noteValue(op.operand);
    if (op.f === CAS) this.#noteValue(op.newValue);
  }

  #noteValue(value: Value): void {
    this.#null ||= value === null;
    this.#zero ||= value === 0;
  }
}

/** The placeholder checker for a key that is no longer checked online. */
const NO_CHECKER: ObjectChecker = { called: () => 'fine', returned: () => 'fine' };
