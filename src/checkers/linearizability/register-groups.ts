/** Finds the groups of registers that the transactions of a multi-register access together, by union-find. */
import { IntList } from '../../base/int-list.ts';
import { indices } from '../../base/sort-indices.ts';
import { type Micro, isRead } from '../models/multi-register.ts';
import { sortRange } from '../sort-range.ts';
import { NONE, ValueIndex } from '../value-index.ts';
import { ValueTrie } from '../value-trie.ts';

export class RegisterGroups {
  readonly ids = new ValueIndex();
  readonly #parent: number[] = [];
  /** For each register, the last transaction that accessed it, counted by calls to `join`. */
  readonly #lastAccess: number[] = [];
  #transactions = 0;
  #hasRepeat = false;
  /** The registers of the transaction that was joined last, and the index of the micro-operation on each register. */
  readonly #accessed = new IntList();
  readonly #lastMicro: number[] = [];
  readonly #values: ValueTrie;

  /** `capacity` is the expected number of transactions. */
  constructor(capacity: number) {
    this.#values = new ValueTrie(capacity);
  }

  /** Merges the groups of the registers that a transaction accesses, and returns one of these registers. */
  join(micros: readonly Micro[]): number {
    let first = -1;
    this.#transactions++;
    this.#hasRepeat = false;
    this.#accessed.length = 0;
    for (const micro of micros) {
      const id = this.ids.add(micro[1] ?? null);
      if (id === this.#parent.length) this.#parent.push(id);
      this.#hasRepeat ||= this.#lastAccess[id] === this.#transactions;
      this.#lastAccess[id] = this.#transactions;
      this.#lastMicro[id] = this.#accessed.push(id);
      if (first === -1) first = this.root(id);
      else this.#parent[this.root(id)] = first;
    }
    return first;
  }

  /**
   * Returns the number of registers in the transaction that was joined last, or 0 unless it only reads or only writes
   * distinct registers, and none of its values is nil.
   */
  uniformWidth(micros: readonly Micro[]): number {
    const reads = isRead((micros[0] as Micro)[0]);
    const isUniform = micros.every(
      (micro) => isRead(micro[0]) === reads && (micro[2] ?? null) !== null,
    );
    return isUniform && !this.#hasRepeat ? micros.length : 0;
  }

  /** Returns an ID for the values of the last transaction, which must be uniform, in the order of their registers. */
  numberValues(micros: readonly Micro[]): number {
    const { items: registers, length } = this.#accessed;
    sortRange(registers, 0, length);
    let node = NONE;
    for (let i = 0; i < length; i++) {
      const micro = micros[this.#lastMicro[registers[i] as number] as number] as Micro;
      node = this.#values.extend(node, i, micro[2]);
    }
    return node;
  }

  root(id: number): number {
    const parent = this.#parent;
    let at = id;
    for (; parent[at] !== at; at = parent[at] as number)
      parent[at] = parent[parent[at] as number] as number;
    return at;
  }

  /** Returns the index of each register within its group, and the size of the group of each root. */
  numberMembers(): [slots: Int32Array, sizes: Int32Array] {
    const sizes = new Int32Array(this.#parent.length);
    return [indices(sizes.length).map((id) => (sizes[this.root(id)] as number)++), sizes];
  }
}
