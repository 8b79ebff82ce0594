/**
 * Chooses a total order of each rw-register key's versions where the history does not force one. Versions are placed in
 * time order, each after those already placed, and each choice is propagated. On a contradiction the pair is swapped,
 * and if that also fails the search backtracks. If the wrong choice is too far back to be found this way, the search
 * restarts before that point with full propagation.
 */
import { IntList } from '../../base/int-list.ts';
import { sortIndices } from './sort-indices.ts';
import type { Mark } from './precedence.ts';
import type { RegisterBlocks } from './register-blocks.ts';
import type { RegisterOrder } from './register-order.ts';

/** The limits on how long the search persists when it is stuck. */
export interface SearchLimits {
  /** The number of backtracks after which the search switches to full propagation. */
  readonly propagateAfter: number;
  /** The number of versions on each side of the stuck point that full propagation covers. */
  readonly radius: number;
  /** The search gives up after this many backtracks at one point, or in total after this many plus one per version. */
  readonly maxBacktracks: number;
}

/**
 * Returns `found` if an order was chosen, `none` if every choice leads to a contradiction, and `unknown` if the search
 * gave up. `key` holds the key of each micro-operation.
 */
export function chooseOrder(
  order: RegisterOrder,
  blocks: RegisterBlocks,
  key: Int32Array,
  { propagateAfter, radius, maxBacktracks }: SearchLimits,
): 'found' | 'none' | 'unknown' {
  order.arrange();
  const { versions, start, position: positionOf } = blocks;
  const turns = sortByStart(blocks);
  const choices = new Choices();
  let [turn, position] = [0, positionOf[turns[0] as number] as number];
  /** The furthest step at which the search backtracked, and the number of backtracks since then. */
  let [stuck, backtracks] = [-1, 0];
  let left = maxBacktracks + turns.length;
  /** Full propagation stays enabled up to this step. */
  let propagateUntil = -1;
  const put = (turned: boolean): boolean => {
    const [version, before] = [turns[turn] as number, versions[position - 1] as number];
    const mark = turned ? order.attempt(version, before) : order.attempt(before, version);
    if (mark === undefined) return false;
    if (turned || !order.isUnchangedSince(mark)) choices.push(turn, position, turned, mark);
    if (turned) order.swap(--position);
    return true;
  };
  const backtrack = (): boolean => {
    if (!choices.pop()) return false;
    order.undo(choices.mark);
    if (choices.swapped) order.swap(choices.position - 1);
    ({ turn, position } = choices);
    return true;
  };
  /** Restarts some steps earlier with full propagation, going further back if that yields a contradiction. */
  const restartWithPropagation = (): boolean => {
    propagateUntil = stuck + radius;
    const around = turns.subarray(Math.max(0, stuck - 2 * radius), propagateUntil);
    for (let back = radius; ; back *= 8) {
      let any = true;
      while (turn > stuck - back && any) any = backtrack();
      if (order.propagateFully(around)) return true;
      if (!backtrack()) return false;
    }
  };
  while (turn < turns.length) {
    const first = start[key[turns[turn] as number] as number] as number;
    if (position === first || put(false)) {
      if (turn++ === propagateUntil) order.stopPropagating();
      position = positionOf[turns[turn] as number] as number;
      continue;
    }
    while (!put(true)) {
      if (turn > stuck) [stuck, backtracks] = [turn, 0];
      if (++backtracks > maxBacktracks || --left < 0) return 'unknown';
      if (backtracks === propagateAfter) {
        if (!restartWithPropagation()) return 'none';
        break;
      }
      do if (!backtrack()) return 'none';
      while (choices.swapped);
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
  position = 0;
  swapped = false;
  mark: Mark = 0;
  readonly #turns = new IntList(1024);
  /** The position of each choice, complemented if it was swapped. */
  readonly #places = new IntList(1024);
  #marks = new Float64Array(1024);

  push(turn: number, position: number, turned: boolean, mark: Mark): void {
    const at = this.#turns.push(turn);
    this.#places.push(turned ? ~position : position);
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
      this.swapped = false;
      return false;
    }
    this.#turns.n = this.#places.n = at;
    const position = this.#places.a[at] as number;
    this.turn = this.#turns.a[at] as number;
    this.swapped = position < 0;
    this.position = this.swapped ? ~position : position;
    this.mark = this.#marks[at] as number;
    return true;
  }
}

/** Returns all versions, sorted by the start of their blocks. */
function sortByStart(blocks: RegisterBlocks): Int32Array {
  const { versions } = blocks;
  const [first, order] = [new Int32Array(versions.length), new Int32Array(versions.length)];
  for (let p = 0; p < versions.length; p++) first[p] = blocks.first(versions[p] as number);
  sortIndices(order, first, 0, versions.length);
  for (let p = 0; p < order.length; p++) order[p] = versions[order[p] as number] as number;
  return order;
}
