/** Decides which values still become payloads, so that a run stays within a limit on the store's space. It is pure. */
import { Definite, type Value } from '../../base/operation.ts';

export interface BudgetOptions {
  /** The number of values that all clients together may be sending or receiving at once. */
  readonly valuesInFlight: number;
  /** Whether the values are appended to lists. */
  readonly hasLists: boolean;
}

/** The error of an update that is not sent, because it does not fit and cannot be made small. */
export const OVER_BUDGET = 'not sent, because the payloads have used their share of the store';

/** A store rounds a value up to its pages or size classes, and may keep a copy in a log. */
const OVERHEAD_FACTOR = 2;
/** Redis counts the buffers of its connections as used memory, one for requests and one for responses. */
const BUFFERS_PER_VALUE = 2;

export class PayloadBudget {
  limitBytes = Infinity;
  hasDeclined = false;
  valuesInFlight: number;
  readonly #hasLists: boolean;
  /**
   * The size of each payload or list of payloads, or 0 if it was declined. Every decision is final, because a
   * compare-and-set must expect a value in the form in which it was written, and a list may need elements of one width.
   */
  readonly #sizes = new Map<string, number>();
  /** Nothing is ever subtracted, because the store may keep old revisions. */
  #storedBytes = 0;
  #largestBytes = 0;

  constructor({ valuesInFlight, hasLists }: BudgetOptions) {
    this.valuesInFlight = valuesInFlight;
    this.#hasLists = hasLists;
  }

  /**
   * Returns whether to send a payload of this size for the integer. `isStored` is false if it is only compared. Throws
   * `OVER_BUDGET` if an earlier decision requires a payload that no longer fits.
   */
  admit(key: Value, id: number, bytes: number, isStored: boolean): boolean {
    if (this.limitBytes === Infinity) return true;
    const hasLists = this.#hasLists;
    const name = JSON.stringify(hasLists ? key : [key, id]);
    const earlier = this.#sizes.get(name);
    if (earlier === 0 || (earlier !== undefined && !isStored)) return earlier > 0;
    // An append may rewrite the whole list.
    const size = hasLists ? (earlier ?? 0) + bytes : bytes;
    const fits = this.#reserve(size, isStored);
    this.hasDeclined ||= !fits;
    if (earlier !== undefined && !fits) throw new Definite(OVER_BUDGET);
    this.#sizes.set(name, fits ? size : 0);
    return fits;
  }

  #reserve(bytes: number, isStored: boolean): boolean {
    const storedBytes = this.#storedBytes + (isStored ? OVERHEAD_FACTOR * bytes : 0);
    const largestBytes = Math.max(this.#largestBytes, bytes);
    const bufferBytes = BUFFERS_PER_VALUE * this.valuesInFlight * largestBytes;
    if (storedBytes + bufferBytes > this.limitBytes) return false;
    this.#storedBytes = storedBytes;
    this.#largestBytes = largestBytes;
    return true;
  }
}
