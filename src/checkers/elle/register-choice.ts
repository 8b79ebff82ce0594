/**
 * rw-register: chooses a total order of each key's versions where the history does not force one. Versions are placed
 * in the order of time, each after the ones placed before. Each choice is followed up; if it leads to a contradiction
 * the pair is swapped, and if that fails too the last choice before is taken back. Where the wrong choice lies too far
 * back to be found so, the search begins anew before that place and there applies all that is forced.
 */
import { IntList } from '../../base/int-list.ts';
import { orderPlaces } from './order-places.ts';
import type { Mark } from './precedence.ts';
import type { RegisterBlocks } from './register-blocks.ts';
import type { RegisterOrder } from './register-order.ts';

/** How long the search goes on at a place where it does not get further. */
export interface Patience {
  /** After so many choices were taken back it looks closer. */
  readonly closer: number;
  /** It then follows up everything about so many versions before and behind that place. */
  readonly near: number;
  /** After so many it gives up; or after so many in all, and one more for each version. */
  readonly givesUp: number;
}

/**
 * `found`: an order was chosen. `none`: every choice leads to a contradiction. `unknown`: it gave up. `key`: the key of
 * each micro-operation.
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
  /** The furthest turn at which a choice was taken back, and how many were since. */
  let [stuck, takenBack] = [-1, 0];
  let left = givesUp + turns.length;
  /** Up to this turn everything is followed up. */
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
  /** Begins anew some turns before, with all that is forced there; further back if that is a contradiction. */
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
 * The stack of choices. Each says at which place the version stood, and whether it was left behind its predecessor or
 * (`turned`) put before it. One column for each field, since there are as many choices as versions.
 */
class Choices {
  /** The choice that was popped last; `turn` −1: there was none. */
  turn = -1;
  place = 0;
  turned = false;
  mark: Mark = 0;
  readonly #turns = new IntList(1024);
  /** The place; for a turned choice its complement. */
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

  /** Takes the last choice into the fields above; false: there is none. */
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

/** All versions, in the order in which their blocks begin. */
function inTime(blocks: RegisterBlocks): Int32Array {
  const { versions } = blocks;
  const [first, order] = [new Int32Array(versions.length), new Int32Array(versions.length)];
  for (let p = 0; p < versions.length; p++) first[p] = blocks.first(versions[p] as number);
  orderPlaces(order, first, 0, versions.length);
  for (let p = 0; p < order.length; p++) order[p] = versions[order[p] as number] as number;
  return order;
}
