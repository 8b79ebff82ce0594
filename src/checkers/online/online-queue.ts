/**
 * Checks online an initially empty queue in which each element is enqueued once. It looks for the illegal patterns of
 * Henzinger, Sezgin and Vafeiadis (2013), as in `linearizability/queues.ts`:
 *
 * - an element is dequeued twice, or without having been enqueued;
 * - in a FIFO queue, an element is dequeued while an earlier one is definitely present and not being dequeued;
 * - a dequeue finds the queue empty although some element was definitely present throughout.
 *
 * Dequeued elements are forgotten, so memory use is proportional to the queue's length. An indeterminate dequeue may
 * have removed any one element.
 */
import { getOrCreate } from '../../base/get-or-create.ts';
import { type Call, NEVER, isDefinite, isIndeterminate } from '../calls.ts';
import {
  type OnlineStatus,
  type ObjectChecker,
  type ValueKey,
  toValueKey,
} from './object-checker.ts';

interface Element {
  readonly name: ValueKey;
  /**
   * The event indices of the invocation and return of the element's enqueue, or `NEVER` if they have not happened yet.
   */
  put: number;
  putRet: number;
  /** The number of open dequeues that will return the element, and whether one of them has returned. */
  takes: number;
  out: boolean;
  /** Whether an indeterminate dequeue must have removed the element. */
  stuck: boolean;
}

export class OnlineQueue implements ObjectChecker {
  readonly #order: 'fifo' | 'any';
  readonly #elements = new Map<ValueKey, Element>();
  /** The elements that are definitely in the queue, in the order in which their enqueues returned. */
  readonly #inside = new Set<Element>();
  /** The element of each open enqueue and dequeue, and the invocation index of each open empty dequeue. */
  readonly #puts = new Map<Call, Element>();
  readonly #takes = new Map<Call, Element>();
  readonly #empties = new Map<Call, number>();
  /** The number of indeterminate dequeues, and the number of elements that they must have removed. */
  #indeterminate = 0;
  #stuck = 0;
  /** The event index since which the queue has definitely been non-empty, or `NEVER` if it may be empty now. */
  #nonEmptySince = NEVER;

  constructor(order: 'fifo' | 'any') {
    this.#order = order;
  }

  called(call: Call): OnlineStatus {
    const { f } = call.invoke;
    if (f !== 'enqueue' && f !== 'dequeue')
      return { unsupported: `a queue does not support "${f}"` };
    if (!isDefinite(call) && !isIndeterminate(call)) return 'fine';
    if (f === 'enqueue') return this.#put(call);
    if (isIndeterminate(call)) this.#indeterminate++;
    else if (call.end?.type !== 'ok')
      return { unsupported: 'a failed dequeue reports an observed value' };
    else if (call.end.value === null) this.#empties.set(call, call.call);
    else this.#take(call, toValueKey(call.end.value));
    return 'fine';
  }

  returned(call: Call): OnlineStatus {
    const enqueued = this.#puts.get(call);
    if (enqueued !== undefined) {
      this.#puts.delete(call);
      enqueued.putRet = call.ret;
      if (enqueued.takes === 0 && !enqueued.out) this.#enter(enqueued, call.ret);
      return 'fine';
    }
    const dequeued = this.#takes.get(call);
    if (dequeued !== undefined) {
      this.#takes.delete(call);
      return this.#recordDequeue(dequeued) ? 'fine' : 'violated';
    }
    const invokedAt = this.#empties.get(call);
    this.#empties.delete(call);
    return invokedAt !== undefined && this.#indeterminate === 0 && this.#nonEmptySince < invokedAt
      ? 'violated'
      : 'fine';
  }

  #put(call: Call): OnlineStatus {
    const element = this.#element(toValueKey(call.invoke.value));
    if (element.put !== NEVER) return { unsupported: 'an element is enqueued twice' };
    element.put = call.call;
    if (call.ret !== NEVER) this.#puts.set(call, element);
    return 'fine';
  }

  /** Records the invocation of a dequeue. The matching enqueue may still be invoked before the dequeue returns. */
  #take(call: Call, name: ValueKey): void {
    const element = this.#element(name);
    element.takes++;
    this.#takes.set(call, element);
    if (this.#inside.delete(element) && this.#inside.size === 0) this.#nonEmptySince = NEVER;
  }

  #element(name: ValueKey): Element {
    const createElement = () => ({
      name,
      put: NEVER,
      putRet: NEVER,
      takes: 0,
      out: false,
      stuck: false,
    });
    return getOrCreate(this.#elements, name, createElement);
  }

  /** Records that a dequeue returned the element, and returns whether that is legal. */
  #recordDequeue(element: Element): boolean {
    if (element.put === NEVER || element.out || element.stuck) return false;
    element.out = true;
    if (--element.takes === 0) this.#elements.delete(element.name);
    if (this.#order === 'any') return true;
    for (const before of this.#inside) {
      if (before.putRet > element.put) break;
      if (!before.stuck) this.#stuck++;
      before.stuck = true;
    }
    return this.#stuck <= this.#indeterminate;
  }

  #enter(element: Element, rank: number): void {
    if (this.#inside.size === 0) this.#nonEmptySince = rank;
    this.#inside.add(element);
  }
}
