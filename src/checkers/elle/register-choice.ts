/**
 * Chooses a total order of each rw-register key's versions where the history does not force one. Versions are placed in
 * time order, each after those already placed, and each choice is propagated. On a contradiction the pair is swapped,
 * and if that also fails the search backtracks. If the wrong choice is too far back to be found this way, the search
 * restarts before that point with full propagation.
 */
import { IntList } from '../../base/int-list.ts';
import { orderPlaces } from './order-places.ts';
import type { Mark } from './precedence.ts';
import type { RegisterBlocks } from './register-blocks.ts';
import type { RegisterOrder } from './register-order.ts';

/** The limits on how long the search persists when it is stuck. */
export interface Patience {
  /** The number of backtracks after which the search switches to full propagation. */
  readonly closer: number;
  /** The number of versions on each side of the stuck point that full propagation covers. */
  readonly near: number;
  /** The search gives up after this many backtracks at one point, or in total after this many plus one per version. */
  readonly givesUp: number;
}

/**
 * Returns `found` if an order was chosen, `none` if every choice leads to a contradiction, and `unknown` if the search
 * gave up. `key` holds the key of each micro-operation.
 */
export function chooseOrder(
  order: RegisterOrder,
  blocks: RegisterBlocks,
  key: Int32Array,
  { closer, near, givesUp }: Patience,
): 'found' | 'none' | 'unknown' {
  order.arrange();
  const { versions, start, place: placeOf } = blocks;
  const turns = inTime(blocks);
  const made = new Choices();
  let [turn, place] = [0, placeOf[turns[0] as number] as number];
  /** The furthest step at which the search backtracked, and the number of backtracks since then. */
  let [stuck, takenBack] = [-1, 0];
  let left = givesUp + turns.length;
  /** Full propagation stays enabled up to this step. */
  let closeUntil = -1;
  const put = (turned: boolean): boolean => {
    const [version, before] = [turns[turn] as number, versions[place - 1] as number];
    const mark = turned ? order.attempt(version, before) : order.attempt(before, version);
    if (mark === undefined) return false;
    if (turned || !order.isAsAt(mark)) made.push(turn, place, turned, mark);
    if (turned) order.swap(--place);
    return true;
  };
  const takeBack = (): boolean => {
    if (!made.pop()) return false;
    order.undo(made.mark);
    if (made.turned) order.swap(made.place - 1);
    ({ turn, place } = made);
    return true;
  };
  /** Restarts some steps earlier with full propagation, going further back if that yields a contradiction. */
  const lookCloser = (): boolean => {
    closeUntil = stuck + near;
    const around = turns.subarray(Math.max(0, stuck - 2 * near), closeUntil);
    for (let back = near; ; back *= 8) {
      let any = true;
      while (turn > stuck - back && any) any = takeBack();
      if (order.followUp(around)) return true;
      if (!takeBack()) return false;
    }
  };
  while (turn < turns.length) {
    const first = start[key[turns[turn] as number] as number] as number;
    if (place === first || put(false)) {
      if (turn++ === closeUntil) order.stopFollowing();
      place = placeOf[turns[turn] as number] as number;
      continue;
    }
    while (!put(true)) {
      if (turn > stuck) [stuck, takenBack] = [turn, 0];
      if (++takenBack > givesUp || --left < 0) return 'unknown';
      if (takenBack === closer) {
        if (!lookCloser()) return 'none';
        break;
      }
      do if (!takeBack()) return 'none';
      while (made.turned);
    }
  }
  return 'found';
}

/**
 * The stack of choices. Each records a version's position and whether it was swapped with its predecessor. It uses one
 * column per field, because there are as many choices as versions.
 */
class Choices {
  /** The choice that was popped last. `turn` is −1 if the stack was empty. */
  turn = -1;
  place = 0;
  turned = false;
  mark: Mark = 0;
  readonly #turns = new IntList(1024);
  /** The position of each choice, complemented if it was swapped. */
  readonly #places = new IntList(1024);
  #marks = new Float64Array(1024);

  push(turn: number, place: number, turned: boolean, mark: Mark): void {
    const at = this.#turns.push(turn);
    this.#places.push(turned ? ~place : place);
    if (at === this.#marks.length) {
      const marks = new Float64Array(2 * at);
      marks.set(this.#marks);
      this.#marks = marks;
    }
    this.#marks[at] = mark;
  }

  /** Pops the last choice into the public fields. Returns false if the stack is empty. */
  pop(): boolean {
    const at = this.#turns.n - 1;
    if (at < 0) {
      this.turn = -1;
      this.turned = false;
      return false;
    }
    this.#turns.n = this.#places.n = at;
    const place = this.#places.a[at] as number;
    this.turn = this.#turns.a[at] as number;
    this.turned = place < 0;
    this.place = this.turned ? ~place : place;
    this.mark = this.#marks[at] as number;
    return true;
  }
}

/** Returns all versions, sorted by the start of their blocks. */
function inTime(blocks: RegisterBlocks): Int32Array {
  const { versions } = blocks;
  const [first, order] = [new Int32Array(versions.length), new Int32Array(versions.length)];
  for (let p = 0; p < versions.length; p++) first[p] = blocks.first(versions[p] as number);
  orderPlaces(order, first, 0, versions.length);
  for (let p = 0; p < order.length; p++) order[p] = versions[order[p] as number] as number;
  return order;
}
