/**
 * In a serial order of an rw-register history, each version of a key forms a block: its writer, followed by all its
 * readers, followed by the next version. The blocks of one key therefore never interleave. This class holds the
 * versions of every key and the bounds of their blocks.
 */
import { minusOnes } from '../../base/int-list.ts';
import { READ } from '../../history/columnar/txns.ts';
import type { Inference } from './inference.ts';
import type { Precedence } from './precedence.ts';

/** A version is identified by the micro-operation that wrote it, which is its transaction's last write to the key. */
export class RegisterBlocks {
  /** The version that each micro-operation wrote or read from another transaction, or −1 for none or nil. */
  readonly versionOf: Int32Array;
  /** The index of each version in `versions`. The versions of key k range from `start[k]` to `start[k + 1]`. */
  readonly position: Int32Array;
  readonly versions: Int32Array;
  readonly start: Int32Array;
  /** The index in `readers` of each version's first reader. A version's readers are contiguous. */
  readonly firstReader: Int32Array;
  readonly readers: Int32Array;
  readonly #inference: Inference;
  readonly #graph: Precedence;

  constructor(inference: Inference, graph: Precedence) {
    const { f, of, key, keyNames } = inference.txns;
    this.#inference = inference;
    this.#graph = graph;
    this.versionOf = minusOnes(f.length);
    const readers = new Int32Array(f.length + 1);
    this.start = new Int32Array(keyNames.length + 1);
    for (let m = 0; m < f.length; m++) {
      const w = this.#versionAt(m);
      this.versionOf[m] = w;
      if (w < 0) continue;
      if (w === m) (this.start[(key[m] as number) + 1] as number)++;
      else (readers[w + 1] as number)++;
    }
    for (let m = 0; m < f.length; m++) (readers[m + 1] as number) += readers[m] as number;
    for (let k = 0; k < keyNames.length; k++)
      (this.start[k + 1] as number) += this.start[k] as number;
    this.firstReader = readers;
    this.readers = new Int32Array(readers[f.length] as number);
    this.versions = new Int32Array(this.start[keyNames.length] as number);
    this.position = minusOnes(f.length);
    const at = readers.slice(0, f.length);
    const free = this.start.slice();
    for (let m = 0; m < f.length; m++) {
      const w = this.versionOf[m] as number;
      if (w < 0) continue;
      if (w !== m) this.readers[(at[w] as number)++] = of[m] as number;
      else this.versions[(free[key[m] as number] as number)++] = m;
    }
  }

  #versionAt(m: number): number {
    const { txns, source, intermediate, committed } = this.#inference;
    if (txns.f[m] === READ) return source[m] as number;
    return intermediate[m] === 0 && committed[txns.of[m] as number] === 1 ? m : -1;
  }

  writer(version: number): number {
    return this.#inference.txns.of[version] as number;
  }

  /** Returns the latest event by which the block must have started. */
  first(version: number): number {
    return this.#graph.late[this.writer(version)] as number;
  }

  /** Returns the earliest event after which the block can start. */
  earliestStart(version: number): number {
    return this.#graph.early[this.writer(version)] as number;
  }

  /** Returns the earliest event after which the block can end. */
  last(version: number): number {
    const { early } = this.#graph;
    let last = this.earliestStart(version);
    for (let i = this.firstReader[version] as number; i < this.#end(version); i++)
      last = Math.max(last, early[this.readers[i] as number] as number);
    return last;
  }

  /** Returns the latest event by which the block must have ended. */
  over(version: number): number {
    const { late } = this.#graph;
    let over = this.first(version);
    for (let i = this.firstReader[version] as number; i < this.#end(version); i++)
      over = Math.max(over, late[this.readers[i] as number] as number);
    return over;
  }

  #end(version: number): number {
    return this.firstReader[version + 1] as number;
  }
}
