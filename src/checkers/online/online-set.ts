/**
 * Checks online an initially empty, grow-only set that is read as a whole. Of any two reads, one must contain the other
 * (`linearizability/whole-set.ts`).
 *
 * An element must be in every read that is invoked after its add, or a read that contained it, has returned. Once that
 * applies to all open reads, the element is *settled*, and only the count and hash of the settled elements are kept.
 * Different hashes prove a violation. A hash collision could hide one here, but not from the final check. An added
 * element must be known to be new, because it could otherwise be one of the settled ones.
 */
import { type Call, NEVER, isDefinite, isIndeterminate } from '../calls.ts';
import { setElements } from '../models/set.ts';
import { hashElement } from './element-hash.ts';
import { NoveltyTracker } from './novelty-tracker.ts';
import type { OnlineStatus, ObjectChecker } from './object-checker.ts';

interface Element {
  readonly call: number;
  /** Reads invoked after this event index must contain the element. It is `NEVER` while no read has to. */
  since: number;
}

/**
 * A completed read. It is kept while reads that were invoked before it returned are open, because they may contain
 * fewer elements.
 */
interface CompletedRead {
  readonly ret: number;
  readonly elements: ReadonlySet<string>;
}

export class OnlineSet implements ObjectChecker {
  /** The number of elements that every open and future read must contain, and an order-independent hash of them. */
  #settled = 0;
  #hash = 0;
  /** The elements that some open or future read may still lack, keyed by their JSON form. */
  readonly #elements = new Map<string, Element>();
  readonly #adds = new Map<Call, string>();
  readonly #reads = new Set<Call>();
  #completedReads: CompletedRead[] = [];
  readonly #novelty = new NoveltyTracker();

  called(call: Call): OnlineStatus {
    const { f, value } = call.invoke;
    if (f === 'read') {
      if (call.end?.type === 'ok') this.#reads.add(call);
      return 'fine';
    }
    if (f !== 'add') return { unsupported: 'the set has operations other than add and read' };
    if (!isDefinite(call) && !isIndeterminate(call)) return 'fine';
    if (!this.#novelty.take(value))
      return { unsupported: 'an element may have been added to the set twice' };
    const element = JSON.stringify(value);
    this.#elements.set(element, { call: call.call, since: NEVER });
    if (call.ret !== NEVER) this.#adds.set(call, element);
    return 'fine';
  }

  returned(call: Call): OnlineStatus {
    const addedElement = this.#adds.get(call);
    if (addedElement !== undefined) {
      this.#adds.delete(call);
      this.#requireSince(addedElement, call.ret);
    } else if (this.#reads.delete(call)) {
      const readElements = setElements(call.end?.value ?? null);
      if (readElements === undefined || !this.#agrees(call, readElements)) return 'violated';
    }
    this.#settle();
    return 'fine';
  }

  #requireSince(element: string, since: number): void {
    const entry = this.#elements.get(element);
    if (entry !== undefined && since < entry.since) entry.since = since;
  }

  #agrees({ call, ret }: Call, readElements: readonly string[]): boolean {
    let settled = 0;
    let hash = 0;
    let latestCall = call;
    const unsettled = new Set<string>();
    for (const text of readElements) {
      const element = this.#elements.get(text);
      if (element === undefined) {
        settled++;
        hash = (hash + hashElement(text)) | 0;
      } else {
        unsettled.add(text);
        latestCall = Math.max(latestCall, element.call);
      }
    }
    if (settled !== this.#settled || hash !== this.#hash) return false;
    // If an element had to be visible before the add of another element in this read was invoked, the read must contain
    // both.
    for (const [text, { since }] of this.#elements)
      if (since < latestCall && !unsettled.has(text)) return false;
    for (const other of this.#completedReads)
      if (!this.#comparable(unsettled, other.elements)) return false;
    for (const text of unsettled) this.#requireSince(text, ret);
    this.#completedReads.push({ ret, elements: unsettled });
    return true;
  }

  /** Returns whether one set contains the other, ignoring the elements that every read must already contain. */
  #comparable(x: ReadonlySet<string>, y: ReadonlySet<string>): boolean {
    const isSubset = (a: ReadonlySet<string>, b: ReadonlySet<string>): boolean => {
      for (const text of a) if (!b.has(text) && this.#elements.has(text)) return false;
      return true;
    };
    return isSubset(x, y) || isSubset(y, x);
  }

  #settle(): void {
    let oldestOpenRead = NEVER;
    for (const { call } of this.#reads) oldestOpenRead = Math.min(oldestOpenRead, call);
    for (const [text, { since }] of this.#elements)
      if (since < oldestOpenRead) {
        this.#elements.delete(text);
        this.#settled++;
        this.#hash = (this.#hash + hashElement(text)) | 0;
      }
    this.#completedReads = this.#completedReads.filter(({ ret }) => ret > oldestOpenRead);
  }
}
