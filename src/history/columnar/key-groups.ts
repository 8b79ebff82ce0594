/**
 * Operations for which memory has no room: they wait in a file until the whole history was read. Each group of keys
 * has pieces of its own there, so that one group after the other can be judged.
 */
import { ScratchFile } from '../scratch-file.ts';
import { EVENT, KEY, Operations, STRIDE } from './operations.ts';
import type { PackedHistory } from './packed-history.ts';

/** Numbers in a piece of the file. */
const PIECE = STRIDE << 11;
/** More would take more memory for their last pieces than they save. */
const GROUPS_MAX = 1024;

/** What stands in the file of a group, and behind it in memory. */
interface Group {
  readonly pieces: number[];
  readonly last: Int32Array;
  /** Numbers in `last`. */
  n: number;
  /** Event number of the last operation. */
  event: number;
  /** Those that ended after later ones were put away. */
  readonly late: Int32Array[];
}

export class KeyGroups {
  readonly #file = new ScratchFile();
  readonly #groups: readonly Group[];

  constructor(groups: number) {
    this.#groups = Array.from({ length: Math.min(GROUPS_MAX, Math.ceil(groups)) }, () => ({
      pieces: [],
      last: new Int32Array(PIECE),
      n: 0,
      event: -1,
      late: [],
    }));
  }

  /** Puts away the operation that stands there, which gets the number that its key has in the group. */
  put(ops: Int32Array, at: number): void {
    const key = ops[at + KEY] as number;
    // Those without a key (−1) belong to the first group, and stay without.
    const group = this.#groups[Math.max(0, key) % this.count] as Group;
    ops[at + KEY] = Math.floor(key / this.count);
    const event = ops[at + EVENT] as number;
    if (event < group.event) {
      group.late.push(ops.slice(at, at + STRIDE));
      return;
    }
    group.event = event;
    const { last, n } = group;
    for (let each = 0; each < STRIDE; each++) last[n + each] = ops[at + each] as number;
    group.n = n + STRIDE;
    if (group.n < PIECE) return;
    group.pieces.push(this.#file.add(last));
    group.n = 0;
  }

  get count(): number {
    return this.#groups.length;
  }

  /** The history with the keys of one group alone. What it still holds itself is put away first. */
  part(group: number, whole: PackedHistory): PackedHistory {
    for (const [ops] of whole.operations.pieces(true))
      for (let at = 0; at < ops.length; at += STRIDE) this.put(ops, at);
    const operations = this.#operations(group);
    const keys: (number | string)[] = [];
    const counts = [group === 0 ? (whole.perKey[0] as number) : 0];
    for (let key = group; key < whole.keys.length; key += this.count) {
      keys.push(whole.keys[key] as number | string);
      counts.push(whole.perKey[key + 1] as number);
    }
    const perKey = Int32Array.from(counts);
    return { ...whole, n: operations.n, operations, keys, perKey, allKeys: whole.keys.length };
  }

  close(): void {
    this.#file.close();
  }

  /** All operations of a group, in the order of their invocations. */
  #operations(group: number): Operations {
    const { pieces, last, n, late } = this.#groups[group] as Group;
    const operations = new Operations();
    late.sort((x, y) => (x[EVENT] as number) - (y[EVENT] as number));
    let next = 0;
    const addLate = (before: number): void => {
      for (
        let ops = late[next];
        ops !== undefined && (ops[EVENT] as number) < before;
        ops = late[++next]
      )
        operations.copy(ops, 0);
    };
    const add = (ops: Int32Array, length: number): void => {
      for (let at = 0; at < length; at += STRIDE) {
        if (next < late.length) addLate(ops[at + EVENT] as number);
        operations.copy(ops, at);
      }
    };
    const piece = new Int32Array(PIECE);
    for (const number of pieces) {
      this.#file.read(number, piece);
      add(piece, PIECE);
    }
    add(last, n);
    addLate(Infinity);
    return operations;
  }
}
