/**
 * Finds the shortest explanation for a conflict between two blocks of register operations. A block (see `zones.ts`) is
 * a write followed by the reads and read-modify-writes that depend on it. It may contain 100,000 operations, but
 * usually just one or two adjacent ones contradict the other block.
 */
import { NEVER } from '../calls.ts';
import { CAS, type Columns, READ } from '../columns.ts';
import type { ValueSpan, Interleaved } from './conflict.ts';

/**
 * An operation in a chain of read-modify-writes, with its position in the chain, its invocation and its return. `i` is
 * undefined for the initial value, which no operation wrote.
 */
interface BlockElement {
  readonly i: number | undefined;
  readonly position: number;
  readonly call: number;
  readonly ret: number;
}

/**
 * Returns an equivalent conflict whose operations are closer together in their chains of read-modify-writes, which
 * makes the evidence shorter.
 */
export function tightenConflict(columns: Columns, conflict: Interleaved): Interleaved {
  const { row } = columns;
  const chains = new Chains(columns);
  const [p, q] = [conflict.first, conflict.second].map(({ late }) =>
    chains.elementsOfBlock(row.indexOf(late)),
  ) as [BlockElement[], BlockElement[]];
  const findEndpoints = (
    of: ValueSpan,
    parts: readonly BlockElement[],
  ): [BlockElement, BlockElement] =>
    [of.early, of.late].map((endpoint) =>
      parts.find(({ i }) => (i === undefined ? endpoint === undefined : row[i] === endpoint)),
    ) as [BlockElement, BlockElement];
  // In each of the two chains, the early operation completed before the late operation of the other chain was invoked.
  let [qEarly, qLate] = findEndpoints(conflict.second, q);
  const [pEarly, pLate] = closestPair(p, qLate.call, qEarly.ret);
  [qEarly, qLate] = closestPair(q, pLate.call, pEarly.ret);
  const links = [...chains.between(pEarly, pLate), ...chains.between(qEarly, qLate)];
  const rowOfElement = ({ i }: BlockElement): number | undefined =>
    i === undefined ? undefined : row[i];
  const endpointRows = new Set([pEarly, pLate, qEarly, qLate].map(rowOfElement));
  return {
    kind: 'interleaved',
    first: { early: rowOfElement(pEarly), late: rowOfElement(pLate) as number },
    second: { early: rowOfElement(qEarly), late: rowOfElement(qLate) as number },
    links: links.map((i) => row[i] as number).filter((r) => !endpointRows.has(r)),
  };
}

/**
 * Returns the closest pair of operations in the chain such that one completed before `endedBefore` and the other was
 * invoked after `begunAfter`.
 */
function closestPair(
  parts: readonly BlockElement[],
  endedBefore: number,
  begunAfter: number,
): [BlockElement, BlockElement] {
  let best: [BlockElement, BlockElement] | undefined;
  let early: BlockElement | undefined = undefined;
  let late: BlockElement | undefined = undefined;
  const valueOf = ({ position }: BlockElement): number => Math.floor(position);
  const distance = ([x, y]: readonly [BlockElement, BlockElement]): number =>
    Math.abs(valueOf(x) - valueOf(y));
  for (const part of parts) {
    // Prefer the writer of a value to its reads, because a read needs its writer in the evidence too.
    if (part.ret < endedBefore && (early === undefined || valueOf(early) < valueOf(part)))
      early = part;
    // The initial value has no invocation, so it cannot serve as the operation that was invoked late.
    if (part.call > begunAfter && part.i !== undefined) late = part;
    if (early === undefined || late === undefined) continue;
    if (best === undefined || distance([early, late]) < distance(best)) best = [early, late];
  }
  return best as [BlockElement, BlockElement];
}

class Chains {
  readonly #c: Columns;
  /** For each value, the operation that wrote it and the one that replaced it, or -1. */
  readonly #writer: Int32Array;
  readonly #next: Int32Array;

  constructor(columns: Columns) {
    this.#c = columns;
    const { n, f, operand, newValue, size } = columns;
    this.#writer = new Int32Array(size).fill(-1);
    this.#next = new Int32Array(size).fill(-1);
    for (let i = 0; i < n; i++)
      if (f[i] !== READ) this.#writer[(f[i] === CAS ? newValue[i] : operand[i]) as number] = i;
    for (let i = 0; i < n; i++) {
      if (f[i] === CAS && columns.ret[i] !== NEVER) this.#next[operand[i] as number] = i;
      // The value was observed, so its writer took effect, as did every read-modify-write that led to it.
      if (f[i] === READ || columns.ret[i] !== NEVER) this.#markApplied(operand[i] as number);
    }
  }

  #markApplied(value: number): void {
    const { f, operand } = this.#c;
    for (let writer = this.#writer[value] as number; writer !== -1 && f[writer] === CAS;) {
      const from = operand[writer] as number;
      if (this.#next[from] === writer) return;
      this.#next[from] = writer;
      writer = this.#writer[from] as number;
    }
  }

  /**
   * Returns all operations in the chain of reads and read-modify-writes that contains operation `i`, in chain order.
   */
  elementsOfBlock(i: number): BlockElement[] {
    const { n, f, operand, newValue, call, ret } = this.#c;
    const position = new Map<number, number>();
    let root = (f[i] === CAS ? newValue[i] : operand[i]) as number;
    for (let writer = this.#writer[root] as number; writer !== -1 && f[writer] === CAS;) {
      root = operand[writer] as number;
      writer = this.#writer[root] as number;
    }
    for (let value = root; value !== -1 && !position.has(value);) {
      position.set(value, position.size);
      const replacement = this.#next[value] as number;
      value = replacement === -1 ? -1 : (newValue[replacement] as number);
    }
    const parts: BlockElement[] =
      root === 0 ? [{ i: undefined, position: 0, call: -1, ret: -1 }] : [];
    for (let j = 0; j < n; j++) {
      const at = position.get((f[j] === CAS ? newValue[j] : operand[j]) as number);
      if (at === undefined) continue;
      const readOffset = f[j] === READ ? 0.5 : 0;
      parts.push({
        i: j,
        position: at + readOffset,
        call: call[j] as number,
        ret: ret[j] as number,
      });
    }
    return parts.toSorted((x, y) => x.position - y.position);
  }

  /**
   * Returns the chain of writers that leads from the earlier of two operations' values to the later, including both.
   */
  between(x: BlockElement, y: BlockElement): number[] {
    const [low, high] = x.position < y.position ? [x, y] : [y, x];
    const writers: number[] = [];
    for (
      let value = this.#valueOf(low), steps = Math.floor(high.position) - Math.floor(low.position);
      ;
    ) {
      const writer = this.#writer[value] as number;
      if (writer !== -1) writers.push(writer);
      if (steps-- === 0) return writers;
      value = this.#c.newValue[this.#next[value] as number] as number;
    }
  }

  #valueOf({ i }: BlockElement): number {
    if (i === undefined) return 0;
    return (this.#c.f[i] === CAS ? this.#c.newValue[i] : this.#c.operand[i]) as number;
  }
}
