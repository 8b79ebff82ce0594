/** Groups the reads of a `long-fork` history by their keys, and compares the writes that the reads of a group observed. */
import { indices, sortByKey } from '../../base/sort-indices.ts';
import { IntList } from '../../base/int-list.ts';
import { sortRange } from '../sort-range.ts';
import { NONE } from '../value-index.ts';
import { ValueTrie } from '../value-trie.ts';

export class ReadGroups {
  /** A group is the ID of its sorted list of key IDs. */
  readonly #trie: ValueTrie;
  /** For each read: its position in the history, its group, the number of writes it observed, and its first entry. */
  readonly #position: IntList;
  readonly #group: IntList;
  readonly #observed: IntList;
  readonly #start: IntList;
  /** The entries of all reads, sorted within each. An entry is twice a key ID, plus 1 if its write was observed. */
  readonly #entries: IntList;

  /** `capacity` is the expected number of reads. */
  constructor(capacity: number) {
    this.#trie = new ValueTrie(capacity);
    this.#position = new IntList(capacity);
    this.#group = new IntList(capacity);
    this.#observed = new IntList(capacity);
    this.#start = new IntList(capacity + 1);
    this.#entries = new IntList(2 * capacity);
    this.#start.push(0);
  }

  get reads(): number {
    return this.#position.length;
  }

  /** Adds a key to the current read. */
  addKey(key: number, isObserved: boolean): void {
    this.#entries.push(2 * key + Number(isObserved));
  }

  endRead(position: number): void {
    const { items: entries, length: end } = this.#entries;
    const start = this.#start.items[this.reads] as number;
    sortRange(entries, start, end);
    let node = NONE;
    let observed = 0;
    for (let i = start; i < end; i++) {
      node = this.#trie.extend(node, i - start, (entries[i] as number) >> 1);
      observed += (entries[i] as number) & 1;
    }
    this.#position.push(position);
    this.#group.push(node);
    this.#observed.push(observed);
    this.#start.push(end);
  }

  /**
   * Sorts each group by the number of observed writes, and calls `onFork` with the positions of adjacent reads of which
   * the first observed a write that the second did not. Returns the number of pairs that were compared.
   */
  findForks(onFork: (a: number, b: number) => void): number {
    const group = this.#group.view();
    const position = this.#position.items;
    const sorted = sortByKey(sortByKey(indices(this.reads), this.#observed.view()), group);
    let pairs = 0;
    for (let i = 1; i < sorted.length; i++) {
      const a = sorted[i - 1] as number;
      const b = sorted[i] as number;
      if (group[a] !== group[b]) continue;
      pairs++;
      if (this.#isAhead(a, b)) onFork(position[a] as number, position[b] as number);
    }
    return pairs;
  }

  #isAhead(a: number, b: number): boolean {
    const entries = this.#entries.items;
    const start = this.#start.items;
    for (let i = start[a] as number, j = start[b] as number; i < (start[a + 1] as number); i++, j++)
      if ((entries[i] as number) > (entries[j] as number)) return true;
    return false;
  }
}
