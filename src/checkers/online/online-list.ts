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
import { type Call, NEVER, isCertain, isUnknown } from '../calls.ts';
import { asList } from '../models/append-list.ts';
import { hashOf, mixed } from './element-hash.ts';
import { type Following, type Online, type Plain, plainValue } from './online.ts';

interface Append {
  readonly element: Plain;
  readonly call: number;
  /** The highest position at which an operation had returned when the append was invoked. */
  readonly after: number;
  /** The position, once it has been returned or observed. */
  place: number | undefined;
  /** The rank of the return, or `NEVER` until then. */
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
  readonly place: number;
  /** The rank at which an operation at this or a later position returned. */
  readonly until: number;
}

export class OnlineList implements Online {
  /** The length and hash of the prefix that every later read must contain. */
  #settled = 0;
  #hash = 0;
  #top = 0;
  /** The appends beyond that prefix, indexed by element and by position. */
  readonly #appends = new Map<Plain, Append>();
  readonly #places = new Map<number, Append>();
  /** The appends with an unknown position, in invocation order. */
  readonly #astray = new Set<Append>();
  #gaps: Gap[] = [];
  readonly #reads = new Map<Call, Read>();
  readonly #open = new Map<Call, Append>();

  called(call: Call): Following {
    const { f } = call.invoke;
    if (f !== 'append' && f !== 'read') return { unfit: `"${f}" is mixed with appends` };
    if (isCertain(call) && (f === 'read' || call.end?.type === 'fail')) {
      const { end } = call;
      const list = asList((end?.type === 'fail' ? end.observed : end?.value) ?? null);
      this.#reads.set(call, { list, call: call.call, wrong: (list?.length ?? 0) < this.#top });
      return 'fine';
    }
    return f === 'append' && (isUnknown(call) || isCertain(call)) ? this.#append(call) : 'fine';
  }

  returned(call: Call): Following {
    const append = this.#open.get(call);
    const read = this.#reads.get(call);
    this.#open.delete(call);
    this.#reads.delete(call);
    const right =
      append === undefined
        ? read === undefined || this.#readReturned(read, call.ret)
        : this.#appendReturned(append, call.ret);
    if (!right) return 'violated';
    this.#settle();
    return 'fine';
  }

  #append(call: Call): Following {
    const element = plainValue(call.invoke.value);
    if (this.#appends.has(element)) return { unfit: 'an element is appended twice' };
    const place = call.end?.type === 'ok' ? call.end.result : undefined;
    const told = place !== undefined;
    const right = told && Number.isSafeInteger(place) && (place as number) >= 1;
    const append: Append = {
      element,
      call: call.call,
      after: this.#top,
      place: right ? (place as number) : undefined,
      ret: NEVER,
      wrong:
        told && (!right || (place as number) <= this.#top || this.#places.has(place as number)),
    };
    if (call.ret !== NEVER) this.#open.set(call, append);
    if (append.wrong) return 'fine';
    this.#appends.set(element, append);
    if (append.place === undefined) this.#astray.add(append);
    else this.#places.set(append.place, append);
    return 'fine';
  }

  #appendReturned(append: Append, ret: number): boolean {
    append.ret = ret;
    if (append.wrong) return false;
    return append.place === undefined || this.#advance(append.place, ret);
  }

  #readReturned({ list, call, wrong }: Read, ret: number): boolean {
    if (wrong || list === undefined || list.length < this.#settled) return false;
    let hash = 0;
    for (let i = 0; i < this.#settled; i++)
      hash = mixed(hash, hashOf(plainValue(list[i] as Value)));
    if (hash !== this.#hash) return false;
    for (let place = this.#settled + 1; place <= list.length; place++)
      if (!this.#stands(plainValue(list[place - 1] as Value), place)) return false;
    // An append that returned before the read was invoked must appear in it.
    for (const append of this.#astray) if (append.ret < call) return false;
    return this.#advance(list.length, ret) && this.#filled();
  }

  /** Assigns the position to the element's append. Returns false if the element cannot be at that position. */
  #stands(element: Plain, place: number): boolean {
    const append = this.#appends.get(element);
    if (append === undefined) return false;
    if (append.place !== undefined) return append.place === place;
    if (this.#places.has(place) || place <= append.after) return false;
    append.place = place;
    this.#places.set(place, append);
    this.#astray.delete(append);
    this.#gaps = this.#gaps.filter((gap) => gap.place !== place);
    return true;
  }

  /** Records that an operation at this position has returned. */
  #advance(place: number, ret: number): boolean {
    if (place <= this.#top) return true;
    // Every position needs an append. Check this first, so that an absurd result cannot make the loop below run
    // forever.
    if (place - this.#settled > this.#appends.size) return false;
    for (let p = this.#top + 1; p <= place; p++)
      if (!this.#places.has(p)) this.#gaps.push({ place: p, until: ret });
    this.#top = place;
    return this.#filled();
  }

  /**
   * Returns whether each gap has an append that was invoked before an operation at that or a later position returned.
   */
  #filled(): boolean {
    if (this.#gaps.length === 0) return true;
    // `#unplaced` is in invocation order.
    const astray = [...this.#astray];
    return this.#gaps.every((gap, i) => (astray[i]?.call ?? NEVER) < gap.until);
  }

  /** Folds the prefix that every open read is long enough to contain into the length and hash. */
  #settle(): void {
    let end = this.#top;
    for (const { list } of this.#reads.values()) end = Math.min(end, list?.length ?? end);
    for (let place = this.#settled + 1; place <= end; place++) {
      const append = this.#places.get(place);
      if (append === undefined) return;
      this.#hash = mixed(this.#hash, hashOf(append.element));
      this.#settled = place;
      this.#places.delete(place);
      this.#appends.delete(append.element);
    }
  }
}
