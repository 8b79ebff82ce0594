/** Lets a serial run use ids in the same relative order as a race, because a state such as a maximum depends on that order. */
import { Callers } from '../steps/schedules/callers.ts';

export class OrderedCallers extends Callers {
  #reserved: number[] = [];

  /** Gives the next calls fresh ids that are ordered like these. */
  orderIdsLike(ids: readonly number[]): void {
    const fresh = new Map(ids.toSorted((a, b) => a - b).map((id) => [id, super.takeId()]));
    this.#reserved = ids.map((id) => fresh.get(id) as number);
  }

  override takeId(): number {
    return this.#reserved.shift() ?? super.takeId();
  }
}
