/**
 * Checks one key online, using the first applicable checker in its fallback chain. The earliest events are buffered so
 * that a fallback can start from the beginning.
 */
import type { Value } from '../../base/operation.ts';
import type { Call } from '../calls.ts';
import { CAS, type Unfit, isUnfit, registerOp } from '../columns.ts';
import { OPERATIONS, type ObjectKind } from '../models/models.ts';
import { ladderOf } from './ladders.ts';
import type { Following, Online } from './online.ts';
import type { SettledSink } from './settled-events.ts';

/** The maximum number of events to buffer for a fallback. */
const KEPT_MAX = 128;

export class FollowKey implements SettledSink {
  readonly #kind: ObjectKind;
  readonly #initial: Value;
  /**
   * For registers, absent and 0 are equivalent once an `add` is seen. Until then, these flags record whether both have
   * occurred.
   */
  #adds = false;
  #null = false;
  #zero = false;
  #rung = 0;
  #online: Online;
  /** The buffered events, or undefined once it is too late to fall back. */
  #kept: Call[] | undefined = [];
  /** The reason why the key was deferred to the final check. */
  left: string | undefined;
  /** The operation whose invocation or return made the violation certain. */
  culprit: Call | undefined;

  constructor(kind: ObjectKind, initial: Value) {
    this.#kind = kind;
    this.#initial = initial;
    this.#online = this.#make();
    this.#look(initial);
  }

  /** The number of events buffered for a fallback. */
  get keeps(): number {
    return this.#kept?.length ?? 0;
  }

  /** Whether online checking has ended, because of a violation or because the key was deferred. */
  get over(): boolean {
    return this.#online === NOTHING;
  }

  /** Discards the buffered events. */
  forget(): void {
    this.#kept = undefined;
  }

  rest(): void {
    this.#online.rest?.();
  }

  called(call: Call): void {
    if (this.over) return;
    const { f } = call.invoke;
    if (!OPERATIONS[this.#kind].includes(f)) {
      this.#leave(`this data type does not support "${f}"`);
      return;
    }
    this.#keep(call);
    this.#lookAt(call);
    if (this.#kind === 'register' && f === 'add' && !this.#adds) {
      this.#adds = true;
      this.#climb(0, 'an add made absent equivalent to 0 when it was too late to restart');
    } else this.#take('called', call);
  }

  returned(call: Call): void {
    if (this.over) return;
    this.#keep(call);
    this.#take('returned', call);
  }

  #take(what: 'called' | 'returned', call: Call): void {
    const following = this.#ask(what, call);
    if (following === 'violated') this.#end(call);
    else if (following !== 'fine') this.#climb(this.#rung + 1, following.unfit);
  }

  /** Passes an event to the current checker. Any exception is converted to an inapplicable result. */
  #ask(what: 'called' | 'returned', call: Call): Following {
    try {
      return this.#online[what](call);
    } catch (error) {
      return { unfit: error instanceof Error ? error.message : String(error) };
    }
  }

  /** Replays the buffered events with the first applicable checker at or after index `from`. */
  #climb(from: number, because: string): void {
    let why = because;
    for (this.#rung = from; this.#rung < this.#ladder.length; this.#rung++) {
      if (this.#kept === undefined) break;
      this.#online = this.#make();
      const unfit = this.#replay(this.#kept);
      if (unfit === undefined) return;
      why = unfit.unfit;
    }
    this.#leave(why);
  }

  #replay(kept: readonly Call[]): Unfit | undefined {
    const called = new Set<Call>();
    for (const call of kept) {
      const following = this.#ask(called.has(call) ? 'returned' : 'called', call);
      if (typeof following !== 'string') return following;
      if (following === 'violated') {
        this.#end(call);
        return undefined;
      }
      called.add(call);
    }
    return undefined;
  }

  get #ladder(): ReturnType<typeof ladderOf> {
    return ladderOf(this.#kind, this.#adds);
  }

  #make(): Online {
    return (this.#ladder[this.#rung] as (initial: Value) => Online)(this.#initial);
  }

  #keep(call: Call): void {
    if (this.#kept?.push(call) === KEPT_MAX) this.#kept = undefined;
  }

  #end(culprit: Call): void {
    // A later add would make absent equivalent to 0, so the violation is not certain.
    if (this.#null && this.#zero && !this.#adds && this.#kind === 'register') {
      this.#leave('both absent and 0 were observed, and a later add would make them equivalent');
      return;
    }
    this.culprit = culprit;
    this.#online = NOTHING;
    this.#kept = undefined;
  }

  #leave(why: string): void {
    this.left = why;
    this.#online = NOTHING;
    this.#kept = undefined;
  }

  #lookAt(call: Call): void {
    if (this.#kind !== 'register' || this.#adds) return;
    const op = registerOp(call);
    if (op === undefined) return;
    // The operation is a delete.
    if (isUnfit(op)) return this.#look(null);
    this.#look(op.a);
    if (op.f === CAS) this.#look(op.b);
  }

  #look(value: Value): void {
    this.#null ||= value === null;
    this.#zero ||= value === 0;
  }
}

/** The placeholder checker for a key that is no longer checked online. */
const NOTHING: Online = { called: () => 'fine', returned: () => 'fine' };
