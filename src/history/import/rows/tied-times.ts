/** Decides whether an operation that starts at the time at which another ends may be meant to follow it. */
import type { Ties } from '../../formats/record-sink.ts';
import type { OperationTimes } from './order-by-time.ts';

/** Fewer ties per operation are coincidences of a fine clock. */
const TIES_PER_OPERATION_MIN = 1 / 1000;
/** If more operations of varying duration end together with another, the clock is too coarse to separate events. */
const SHARED_ENDS_MAX = 16;

/**
 * A measured time is rounded to a tick, so operations with equal times may overlap. Times that a person or a simulator
 * assigned are exact, and equal ones may instead mean that one operation followed the other.
 */
export class TieCounter {
  #operations = 0;
  #ties = 0;
  #sharedEnds = 0;
  #shortest = Infinity;
  #longest = 0;

  /** Counts events that `orderByTime` has ordered with overlapping ties. */
  add({ begins, ends }: Pick<OperationTimes, 'begins' | 'ends'>, events: Int32Array): void {
    let previousTime = Number.NaN;
    let followsEnd = false;
    for (const event of events) {
      const isEnd = (event & 1) === 1;
      const time = (isEnd ? ends : begins)[event >> 1] as number;
      if (isEnd) this.#addDuration(time - (begins[event >> 1] as number));
      if (isEnd && time === previousTime) {
        if (followsEnd) this.#sharedEnds++;
        else this.#ties++;
      }
      previousTime = time;
      followsEnd = isEnd;
    }
  }

  get plausible(): readonly Ties[] {
    const isCoarse =
      this.#shortest === 0 ||
      (this.#sharedEnds > SHARED_ENDS_MAX && this.#shortest < this.#longest);
    const isAccidental = this.#ties <= TIES_PER_OPERATION_MIN * this.#operations;
    return isCoarse || isAccidental ? ['overlap'] : ['overlap', 'sequential'];
  }

  #addDuration(duration: number): void {
    this.#operations++;
    this.#shortest = Math.min(this.#shortest, duration);
    this.#longest = Math.max(this.#longest, duration);
  }
}
