/** Decides which values still become payloads, so that a run stays within a limit on the store's space. It is pure. */
import { Definite, type Value } from '../../base/operation.ts';

export interface BudgetOptions {
  /** The number of values that all clients together may be sending or receiving at once. */
  readonly valuesInFlight: number;
  /** The most elements that a list can have, if the values are appended to lists. */
  readonly listLength: number | undefined;
}

/** A store rounds a value up to its pages or size classes, and may keep a copy in a log. */
const OVERHEAD_FACTOR = 2;
/** Redis counts the buffers of its connections as used memory, one for requests and one for responses. */
const BUFFERS_PER_VALUE = 2;

export class PayloadBudget {
  limitBytes = Infinity;
  hasDeclined = false;
  readonly #options: BudgetOptions;
  /** A compare-and-set must expect a value in the form in which it was written, so every decision is final. */
  readonly #decisions = new Map<string, boolean>();
  /** Nothing is ever subtracted, because the store may keep old revisions. */
  #storedBytes = 0;
  #largestBytes = 0;

  constructor(options: BudgetOptions) {
    this.#options = options;
  }

  /** Returns whether to send a payload of this size for the integer. `isStored` is false if it is only compared. */
  admit(key: Value, id: number, bytes: number, isStored: boolean): boolean {
    if (this.limitBytes === Infinity) return true;
    const { listLength } = this.#options;
    const name = JSON.stringify(listLength === undefined ? [key, id] : key);
    const earlier = this.#decisions.get(name);
    // A list is paid for as a whole, because each later append may rewrite its large elements.
    if (earlier === false || (earlier && (!isStored || listLength !== undefined))) return earlier;
    const fits = this.#reserve(bytes, listLength ?? 1, isStored);
    this.hasDeclined ||= !fits;
    if (earlier && !fits) throw new Definite('no space is left to write this payload again');
    this.#decisions.set(name, fits);
    return fits;
  }

  #reserve(bytes: number, length: number, isStored: boolean): boolean {
    const revisions = isStored ? (length * (length + 1)) / 2 : 0;
    const storedBytes = this.#storedBytes + OVERHEAD_FACTOR * revisions * bytes;
    const largestBytes = Math.max(this.#largestBytes, length * bytes);
    const bufferBytes = BUFFERS_PER_VALUE * this.#options.valuesInFlight * largestBytes;
    if (storedBytes + bufferBytes > this.limitBytes) return false;
    this.#storedBytes = storedBytes;
    this.#largestBytes = largestBytes;
    return true;
  }
}
