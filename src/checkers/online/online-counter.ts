/**
 * Checks online a counter whose adds all have the same increment and return the sum. Each add has a position, as in the
 * chain rule (`linearizability/chain.ts`).
 *
 * Once an operation at some position has returned, no operation at an earlier position may be invoked. When an
 * operation at position p returns, enough adds must have been invoked to fill the positions up to p, counting those
 * that returned such a position and the indeterminate ones. Completed operations can therefore be summarized by the
 * highest position and two counts.
 *
 * An apparent violation at an invocation is void if a different kind of operation is invoked before the return, because
 * these rules then no longer apply. Violations are therefore reported only at the return.
 */
import type { Value } from '../../base/operation.ts';
import { type Call, NEVER, isDefinite, isIndeterminate } from '../calls.ts';
import { observedSum } from '../linearizability/counter.ts';
import type { OnlineStatus, ObjectChecker } from './object-checker.ts';

interface OpenOperation {
  /** The sum that the operation observed or produced. */
  readonly sum: Value;
  readonly adds: boolean;
  readonly wrong: boolean;
}

const UNSUPPORTED_ADDS: OnlineStatus = {
  unsupported: 'the adds have different increments or do not return the sum',
};

export class OnlineCounter implements ObjectChecker {
  readonly #initial: Value;
  /** The increment that all adds share. It is undefined until the first add is invoked. */
  #increment: number | undefined;
  /**
   * The highest position (number of adds) that a completed operation has observed, and how many of the positions up to
   * it belong to a known add.
   */
  #top = 0;
  #filled = 0;
  /** The number of indeterminate adds. */
  #indeterminate = 0;
  /** The positions above `#top` that belong to adds that have already been invoked. */
  readonly #above = new Set<number>();
  readonly #open = new Map<Call, OpenOperation>();

  /** `initial` is the counter's initial value, where null counts as 0. */
  constructor(initial: Value) {
    this.#initial = initial;
  }

  called(call: Call): OnlineStatus {
    const { f, value } = call.invoke;
    if (!Number.isSafeInteger(this.#initial ?? 0)) return UNSUPPORTED_ADDS;
    if (f !== 'add' && f !== 'read')
      return { unsupported: `"${f}" is used on a key that also receives adds` };
    if (!isDefinite(call) && (f === 'read' || !isIndeterminate(call))) return 'fine';
    const adds = f === 'add' && call.end?.type !== 'fail';
    if (adds) {
      if (!Number.isSafeInteger(value) || value === 0) return UNSUPPORTED_ADDS;
      if (value !== (this.#increment ??= value as number)) return UNSUPPORTED_ADDS;
      if (call.ret === NEVER) {
        this.#indeterminate++;
        return 'fine';
      }
    }
    const sum = observedSum(call);
    if (sum === undefined) return UNSUPPORTED_ADDS;
    const position = this.#positionOf(sum);
    const isViolation = adds
      ? position <= this.#top || this.#above.has(position)
      : position < this.#top;
    if (adds && !isViolation) this.#above.add(position);
    this.#open.set(call, { sum, adds, wrong: isViolation });
    return 'fine';
  }

  returned(call: Call): OnlineStatus {
    const operation = this.#open.get(call);
    if (operation === undefined) return 'fine';
    this.#open.delete(call);
    const position = this.#positionOf(operation.sum);
    if (operation.wrong || !Number.isSafeInteger(position) || position < Number(operation.adds))
      return 'violated';
    for (const above of this.#above)
      if (above <= position) {
        this.#above.delete(above);
        this.#filled++;
      }
    this.#top = Math.max(this.#top, position);
    return this.#top - this.#filled <= this.#indeterminate ? 'fine' : 'violated';
  }

  /** Returns the number of adds that produce a sum. The result is not an integer if no number of adds produces it. */
  #positionOf(sum: Value): number {
    const value = sum === null ? 0 : typeof sum === 'number' ? sum : NaN;
    const delta = value - ((this.#initial ?? 0) as number);
    return this.#increment === undefined ? (delta === 0 ? 0 : NaN) : delta / this.#increment;
  }
}
