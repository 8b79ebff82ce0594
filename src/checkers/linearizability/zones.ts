/**
 * Checks in linear time whether a register with unique written values is linearizable.
 *
 * The algorithm follows Gibbons and Korach (1997), extended to chains of read-modify-writes (RMWs) and to indeterminate
 * writers. With unique values, a write, the reads of its value, the RMW that replaces it, the reads of the new value,
 * and so on form one contiguous *block*. The order within a block is forced, except among the reads of one value. A
 * history is linearizable if and only if every block respects real-time order internally and no two blocks must each
 * precede the other.
 *
 * *Within a block*: no element may return before an earlier element is invoked. Comparing each element's earliest
 * return with the running maximum of the invocations tests all pairs.
 *
 * *Between blocks*: let F be the earliest return and S the latest invocation in a block. P must precede Q if and only
 * if F(P) < S(Q). Sort the blocks by min(F, S). This order satisfies every such constraint between blocks that do not
 * conflict: if P must precede Q but min(Q) < min(P), then min(Q) < F(P) < S(Q), so min(Q) = F(Q) < S(P), and the two
 * conflict. One scan in that order, comparing F with the running maximum of S, therefore finds a conflict if and only
 * if one exists.
 *
 * Indeterminate writers are omitted unless a chain of observations shows that they took effect.
 */
import { NEVER } from '../calls.ts';
import { CAS, type Columns, FAILED_CAS, READ, WRITE } from '../columns.ts';
import { type SearchResult, type Conflict, type ValueSpan, notApplicable } from './conflict.ts';

/**
 * Checks one register with unique written values, and also builds a linearization if `wantOrder` is set. It takes
 * linear time and about 30 bytes per operation.
 */
export function checkZones(columns: Columns, wantOrder = false): SearchResult {
  if (columns.f.includes(FAILED_CAS))
    return notApplicable('a failed cas only reveals which value was not present');
  const tables = new Tables(columns);
  const reason = tables.observe();
  if (reason !== undefined) return notApplicable(reason);
  const conflict = tables.link() ?? tables.walkBlocks() ?? tables.scanBlocks();
  if (conflict !== undefined) return { type: 'invalid', conflict };
  return { type: 'valid', order: wantOrder ? tables.order() : [] };
}

/** Keys whose tables have at most this many entries share preallocated ones, which avoids thousands of allocations. */
const SCRATCH_SIZE = 1 << 12;
const SCRATCH_TABLES = Array.from({ length: 8 }, () => new Int32Array(SCRATCH_SIZE));

/** Returns scratch table `i` with capacity for `length` entries. It may contain stale data. */
function scratchTable(i: number, length: number): Int32Array {
  return length <= SCRATCH_SIZE ? (SCRATCH_TABLES[i] as Int32Array) : new Int32Array(length);
}

class Tables {
  readonly #columns: Columns;
  /**
   * For each value, its writer, the earliest return and latest invocation of its reads, and the read-modify-write that
   * replaced it.
   */
  readonly #writer: Int32Array;
  readonly #minRet: Int32Array;
  readonly #maxCall: Int32Array;
  readonly #rmw: Int32Array;
  /** Marks the indeterminate writers that must have taken effect. */
  #included: Uint8Array | undefined;
  #rmws = 0;
  #events = 0;
  /**
   * For each block (a write and the operations that depend on it), its first value, its earliest return and its latest
   * invocation.
   */
  #root: Int32Array = EMPTY_TABLE;
  #first: Int32Array = EMPTY_TABLE;
  #last: Int32Array = EMPTY_TABLE;
  #blocks = 0;
  /**
   * The blocks in bucket-sorted order, indexed by one plus the smaller of their earliest return and latest invocation.
   */
  #at: Int32Array = EMPTY_TABLE;

  constructor(columns: Columns) {
    const { size } = columns;
    this.#columns = columns;
    this.#writer = scratchTable(0, size).fill(-1, 0, size);
    this.#minRet = scratchTable(1, size).fill(NEVER, 0, size);
    this.#maxCall = scratchTable(2, size).fill(-1, 0, size);
    this.#rmw = scratchTable(3, size).fill(-1, 0, size);
  }

  /**
   * Passes 1 and 2 record the writer and the reads of each value. Returns why the algorithm does not apply if the
   * written values are not unique.
   */
  observe(): string | undefined {
    const { n, f, operand, newValue, call, ret } = this.#columns;
    let blockCount = 1;
    let hasIndeterminate = false;
    let events = 0;
    for (let i = 0; i < n; i++) {
      const callTime = call[i] as number;
      const returnTime = ret[i] as number;
      if (callTime >= events) events = callTime + 1;
      if (returnTime !== NEVER && returnTime >= events) events = returnTime + 1;
      if (f[i] === READ) {
        const valueId = operand[i] as number;
        if (returnTime < (this.#minRet[valueId] as number)) this.#minRet[valueId] = returnTime;
        if (callTime > (this.#maxCall[valueId] as number)) this.#maxCall[valueId] = callTime;
        continue;
      }
      const valueId = (f[i] === CAS ? newValue[i] : operand[i]) as number;
      if (valueId === 0) return 'the initial value is written again';
      if (this.#writer[valueId] !== -1) return 'a value is written twice';
      this.#writer[valueId] = i;
      if (f[i] === WRITE) blockCount++;
      if (returnTime === NEVER) hasIndeterminate = true;
    }
    this.#events = events;
    this.#root = scratchTable(4, blockCount);
    this.#first = scratchTable(5, blockCount);
    this.#last = scratchTable(6, blockCount);
    if (hasIndeterminate) this.#include();
    return undefined;
  }

  /** Pass 2 finds the indeterminate writers that must have taken effect because their values were observed. */
  #include(): void {
    const { n, f, operand, ret, size } = this.#columns;
    const included = (this.#included = new Uint8Array(n));
    const mark = (value: number): void => {
      for (let valueId = value; valueId !== 0;) {
        const writerIndex = this.#writer[valueId] as number;
        if (writerIndex < 0 || ret[writerIndex] !== NEVER || included[writerIndex] === 1) return;
        included[writerIndex] = 1;
        if (f[writerIndex] !== CAS) return;
        valueId = operand[writerIndex] as number;
      }
    };
    for (let valueId = 1; valueId < size; valueId++)
      if (this.#minRet[valueId] !== NEVER) mark(valueId);
    for (let i = 0; i < n; i++) if (f[i] === CAS && ret[i] !== NEVER) mark(operand[i] as number);
  }

  #happened(i: number): boolean {
    return this.#columns.ret[i] !== NEVER || (this.#included as Uint8Array)[i] === 1;
  }

  /** Pass 3 checks that every observed value has a writer and that no value was replaced twice. */
  link(): Conflict | undefined {
    const { n, f, operand, size, row } = this.#columns;
    for (let valueId = 1; valueId < size; valueId++)
      if (this.#minRet[valueId] !== NEVER && this.#writer[valueId] === -1)
        return { kind: 'phantom', op: row[this.#readEnding(valueId)] as number };
    for (let i = 0; i < n; i++) {
      if (f[i] !== CAS || !this.#happened(i)) continue;
      const from = operand[i] as number;
      if (from !== 0 && this.#writer[from] === -1) return { kind: 'phantom', op: row[i] as number };
      const other = this.#rmw[from] as number;
      if (other !== -1)
        return { kind: 'consumed-twice', first: row[other] as number, second: row[i] as number };
      this.#rmw[from] = i;
      this.#rmws++;
    }
    return undefined;
  }

  /** Pass 4 checks real-time order within each block, that is, each write with the operations that depend on it. */
  walkBlocks(): Conflict | undefined {
    const { n, f, operand } = this.#columns;
    this.#at = scratchTable(7, this.#events + 2).fill(-1, 0, this.#events + 2);
    let rmwCount = this.#walk(0, -1);
    for (let i = 0; i < n && typeof rmwCount === 'number'; i++) {
      if (f[i] !== WRITE || !this.#happened(i)) continue;
      const blockResult: number | Conflict = this.#walk(operand[i] as number, i);
      rmwCount = typeof blockResult === 'number' ? rmwCount + blockResult : blockResult;
    }
    if (typeof rmwCount !== 'number') return rmwCount;
    return rmwCount === this.#rmws ? undefined : this.#cycle();
  }

  /**
   * Checks real-time order along the chain of values that starts at `root`. Returns a conflict, or else the number of
   * read-modify-writes in the chain.
   */
  #walk(root: number, writer: number): number | Conflict {
    const { call, ret, newValue } = this.#columns;
    let latest = writer < 0 ? -1 : (call[writer] as number);
    let earliest = writer < 0 ? -1 : (ret[writer] as number);
    let rmwCount = 0;
    for (let valueId = root; ;) {
      const readRet = this.#minRet[valueId] as number;
      if (readRet !== NEVER) {
        if (latest > readRet)
          return this.#inverted(root, latest, this.#readEnding(valueId), valueId);
        if (readRet < earliest) earliest = readRet;
        const readCall = this.#maxCall[valueId] as number;
        if (readCall > latest) latest = readCall;
      }
      const rmwIndex = this.#rmw[valueId] as number;
      if (rmwIndex === -1) break;
      rmwCount++;
      const rmwRet = ret[rmwIndex] as number;
      if (latest > rmwRet)
        return this.#inverted(root, latest, rmwIndex, newValue[rmwIndex] as number);
      if (rmwRet < earliest) earliest = rmwRet;
      const rmwCall = call[rmwIndex] as number;
      if (rmwCall > latest) latest = rmwCall;
      valueId = newValue[rmwIndex] as number;
    }
    const block = this.#blocks++;
    this.#root[block] = root;
    this.#first[block] = earliest;
    this.#last[block] = latest;
    this.#at[Math.min(earliest, latest) + 1] = block;
    return rmwCount;
  }

  /** Pass 5 looks for two blocks of operations, each of which must precede the other in real time. */
  scanBlocks(): Conflict | undefined {
    let latest = -2;
    let latestBlock = -1;
    const at = this.#at;
    for (let slot = 0; slot < this.#events + 2; slot++) {
      const block = at[slot] as number;
      if (block === -1) continue;
      if ((this.#first[block] as number) < latest) return this.#interleaved(latestBlock, block);
      const last = this.#last[block] as number;
      if (last > latest) {
        latest = last;
        latestBlock = block;
      }
    }
    return undefined;
  }

  /** Builds the linearization: the blocks in scan order, with the reads of each value in invocation order. */
  order(): Int32Array {
    const { n, f, operand, newValue, row, size } = this.#columns;
    const head = new Int32Array(size).fill(-1);
    const next = new Int32Array(n);
    for (let i = n - 1; i >= 0; i--) {
      if (f[i] !== READ) continue;
      const valueId = operand[i] as number;
      next[i] = head[valueId] as number;
      head[valueId] = i;
    }
    const order = new Int32Array(n);
    let length = 0;
    for (let slot = 0; slot < this.#events + 2; slot++) {
      const block = this.#at[slot] as number;
      if (block === -1) continue;
      const root = this.#root[block] as number;
      if (root !== 0) order[length++] = row[this.#writer[root] as number] as number;
      for (let valueId = root; ;) {
        for (let i = head[valueId] as number; i !== -1; i = next[i] as number)
          order[length++] = row[i] as number;
        const rmwIndex = this.#rmw[valueId] as number;
        if (rmwIndex === -1) break;
        order[length++] = row[rmwIndex] as number;
        valueId = newValue[rmwIndex] as number;
      }
    }
    return length === n ? order : order.subarray(0, length);
  }

  /** Returns the read of `valueId` that completed first. */
  #readEnding(valueId: number): number {
    const { f, operand, ret } = this.#columns;
    const at = this.#minRet[valueId];
    return this.#find((i) => f[i] === READ && operand[i] === valueId && ret[i] === at);
  }

  #find(predicate: (i: number) => boolean): number {
    for (let i = 0; i < this.#columns.n; i++) if (predicate(i)) return i;
    return -1;
  }

  /**
   * Builds the conflict for `after`, which writes or reads `value` and completed before an operation that must precede
   * it was invoked at `latest`.
   */
  #inverted(root: number, latest: number, after: number, value: number): Conflict {
    const { call, row } = this.#columns;
    const before = this.#find((i) => call[i] === latest);
    const links = this.#between(root, [before, after], value).filter(
      (i) => i !== before && i !== after,
    );
    return {
      kind: 'inverted',
      before: row[before] as number,
      after: row[after] as number,
      links: links.map((i) => row[i] as number),
    };
  }

  /**
   * Returns the writers along the chain of values that starts at `root`, from the first value that one of the
   * operations in `parts` wrote or read up to the value `last`.
   */
  #between(root: number, parts: readonly number[], last: number): number[] {
    const writers: number[] = [];
    let started = false;
    for (let valueId = root; ;) {
      const writerIndex = this.#writer[valueId] as number;
      started ||= parts.some((i) => i === writerIndex || this.#observedValue(i) === valueId);
      if (started && writerIndex !== -1) writers.push(writerIndex);
      const rmwIndex = this.#rmw[valueId] as number;
      if (valueId === last || rmwIndex === -1) return writers;
      valueId = this.#columns.newValue[rmwIndex] as number;
    }
  }

  /** Returns the value that a READ observed, or -1 for any other operation. */
  #observedValue(i: number): number {
    return this.#columns.f[i] === READ ? (this.#columns.operand[i] as number) : -1;
  }

  #interleaved(p: number, q: number): Conflict {
    const links: number[] = [];
    const spans = [p, q].map((block) => {
      const { call, ret, row } = this.#columns;
      const early = this.#find((i) => ret[i] === this.#first[block]);
      const late = this.#find((i) => call[i] === this.#last[block]);
      const parts = [early, late].filter((i) => i !== -1);
      const root = this.#root[block] as number;
      for (const i of this.#between(early === -1 ? 0 : root, parts, -1))
        if (!parts.includes(i)) links.push(row[i] as number);
      return {
        early: early === -1 ? undefined : (row[early] as number),
        late: row[late] as number,
      };
    }) as [ValueSpan, ValueSpan];
    return { kind: 'interleaved', first: spans[0], second: spans[1], links };
  }

  /**
   * Builds the conflict for read-modify-writes that descend from no write, and so must replace each other's values in a
   * cycle.
   */
  #cycle(): Conflict {
    const { n, f, operand, newValue, row } = this.#columns;
    const reached = new Uint8Array(n);
    for (let block = 0; block < this.#blocks; block++)
      for (let rmwIndex = this.#rmw[this.#root[block] as number] as number; rmwIndex !== -1;) {
        reached[rmwIndex] = 1;
        rmwIndex = this.#rmw[newValue[rmwIndex] as number] as number;
      }
    const start = this.#find((i) => f[i] === CAS && this.#happened(i) && reached[i] === 0);
    const ops: number[] = [];
    let i = start;
    do {
      ops.push(row[i] as number);
      i = this.#writer[operand[i] as number] as number;
    } while (i !== start);
    return { kind: 'cycle', ops: ops.toReversed() };
  }
}

const EMPTY_TABLE = new Int32Array(0);
