/**
 * Checks online an initially empty, append-only list in which each element is appended once and every read returns the
 * whole list.
 *
 * An element's position is known from the result of its append or from the first read that contains it. As for
 * counters, once an operation at some position has returned, no operation at an earlier position may be invoked. The
 * prefix that every open read is long enough to contain must be the same in all later reads, so only its length and
 * hash are kept. Different hashes prove a violation. A hash collision could hide one here, but not from the final
 * check.
 *
 * A *gap* is a position without a known append, at or below the highest position at which an operation has returned.
 * For each gap, an append with an unknown position must have been invoked by then.
 */
import type { Value } from '../../base/operation.ts';
import { type Call, NEVER, isDefinite, isIndeterminate } from '../calls.ts';
import { asList } from '../models/append-list.ts';
import { hashElement, mixHash } from './element-hash.ts';
import {
  type OnlineStatus,
  type ObjectChecker,
  type ValueKey,
  toValueKey,
} from './object-checker.ts';

interface Append {
  readonly element: ValueKey;
  readonly call: number;
  /** The greatest list length that a completed operation had observed when this append was invoked. */
  readonly after: number;
  /** The element's position in the list, once the append has returned it or a read has observed it. */
  position: number | undefined;
  /** The event index of the append's return, or `NEVER` while it has not returned. */
  ret: number;
  wrong: boolean;
}

interface Read {
  /** The list that was read, or undefined if the result is not a list. */
  readonly list: readonly Value[] | undefined;
  readonly call: number;
  readonly wrong: boolean;
}

interface Gap {
  readonly position: number;
  /** The event index at which an operation first returned that observed this or a later list position. */
  readonly until: number;
}

export class OnlineList implements ObjectChecker {
  /** The length and hash of the prefix that every later read must contain. */
  #settled = 0;
  #hash = 0;
  #top = 0;
  /** The appends whose elements are not yet in the hashed prefix of the list, indexed by element and by position. */
  readonly #appends = new Map<ValueKey, Append>();
  readonly #byPosition = new Map<number, Append>();
  /** The appends with an unknown position, in invocation order. */
  readonly #unplaced = new Set<Append>();
  #gaps: Gap[] = [];
  readonly #reads = new Map<Call, Read>();
  readonly #open = new Map<Call, Append>();

  called(call: Call): OnlineStatus {
    const { f } = call.invoke;
    if (f !== 'append' && f !== 'read')
      return { unsupported: `"${f}" is used on a key that also receives appends` };
    if (isDefinite(call) && (f === 'read' || call.end?.type === 'fail')) {
      const { end } = call;
      const list = asList((end?.type === 'fail' ? end.observed : end?.value) ?? null);
      this.#reads.set(call, { list, call: call.call, wrong: (list?.length ?? 0) < this.#top });
      return 'fine';
    }
    return f === 'append' && (isIndeterminate(call) || isDefinite(call))
      ? this.#append(call)
      : 'fine';
  }

  returned(call: Call): OnlineStatus {
    const append = this.#open.get(call);
    const read = this.#reads.get(call);
    this.#open.delete(call);
    this.#reads.delete(call);
    const isLegal =
      append === undefined
        ? read === undefined || this.#readReturned(read, call.ret)
        : this.#appendReturned(append, call.ret);
    if (!isLegal) return 'violated';
    this.#settle();
    return 'fine';
  }

  #append(call: Call): OnlineStatus {
    const element = toValueKey(call.invoke.value);
    if (this.#appends.has(element)) return { unsupported: 'an element is appended twice' };
    const position = call.end?.type === 'ok' ? call.end.result : undefined;
    const hasPosition = position !== undefined;
    const isLegal = hasPosition && Number.isSafeInteger(position) && (position as number) >= 1;
    const append: Append = {
      element,
      call: call.call,
      after: this.#top,
      position: isLegal ? (position as number) : undefined,
      ret: NEVER,
      wrong:
        hasPosition &&
        (!isLegal || (position as number) <= this.#top || this.#byPosition.has(position as number)),
    };
    if (call.ret !== NEVER) this.#open.set(call, append);
    if (append.wrong) return 'fine';
    this.#appends.set(element, append);
    if (append.position === undefined) this.#unplaced.add(append);
    else this.#byPosition.set(append.position, append);
    return 'fine';
  }

  #appendReturned(append: Append, ret: number): boolean {
    append.ret = ret;
    if (append.wrong) return false;
    return append.position === undefined || this.#advance(append.position, ret);
  }

  #readReturned({ list, call, wrong }: Read, ret: number): boolean {
    if (wrong || list === undefined || list.length < this.#settled) return false;
    let hash = 0;
    for (let i = 0; i < this.#settled; i++)
      hash = mixHash(hash, hashElement(toValueKey(list[i] as Value)));
    if (hash !== this.#hash) return false;
    for (let position = this.#settled + 1; position <= list.length; position++)
      if (!this.#assignPosition(toValueKey(list[position - 1] as Value), position)) return false;
    // An append that returned before the read was invoked must appear in it.
    for (const append of this.#unplaced) if (append.ret < call) return false;
    return this.#advance(list.length, ret) && this.#filled();
  }

  /** Assigns the position to the element's append. Returns false if the element cannot be at that position. */
  #assignPosition(element: ValueKey, position: number): boolean {
    const append = this.#appends.get(element);
    if (append === undefined) return false;
    if (append.position !== undefined) return append.position === position;
    if (this.#byPosition.has(position) || position <= append.after) return false;
    append.position = position;
    this.#byPosition.set(position, append);
    this.#unplaced.delete(append);
    this.#gaps = this.#gaps.filter((gap) => gap.position !== position);
    return true;
  }

  /**
   * Records that a completed operation observed the list at length `position`. Returns false if that is a violation.
   */
  #advance(position: number, ret: number): boolean {
    if (position <= this.#top) return true;
    // Every position needs an append. Check this first, so that a corrupt result cannot make the loop below run
    // forever.
    if (position - this.#settled > this.#appends.size) return false;
    for (let p = this.#top + 1; p <= position; p++)
      if (!this.#byPosition.has(p)) this.#gaps.push({ position: p, until: ret });
    this.#top = position;
    return this.#filled();
  }

  /**
   * Returns whether each list position without a known append can be filled by an append that was invoked before any
   * operation at that or a later position returned.
   */
  #filled(): boolean {
    if (this.#gaps.length === 0) return true;
    // The gaps are in position order and the appends are in invocation order, so they can be matched by index.
    const unplacedAppends = [...this.#unplaced];
    return this.#gaps.every((gap, i) => (unplacedAppends[i]?.call ?? NEVER) < gap.until);
  }

  /** Discards the list prefix that every open read is long enough to contain, keeping only its length and hash. */
  #settle(): void {
    let end = this.#top;
    for (const { list } of this.#reads.values()) end = Math.min(end, list?.length ?? end);
    for (let position = this.#settled + 1; position <= end; position++) {
      const append = this.#byPosition.get(position);
      if (append === undefined) return;
      this.#hash = mixHash(this.#hash, hashElement(append.element));
      this.#settled = position;
      this.#byPosition.delete(position);
      this.#appends.delete(append.element);
    }
  }
}
