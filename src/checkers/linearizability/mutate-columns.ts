/**
 * Injects one violation into a copy of a register's columns. Each violation is definite even if values repeat:
 *
 * - *stale read*: a read returns an *overwritten* value. That means that an operation that completed before the read
 *   was invoked observed or wrote a different value, and that every writer of the old value that was invoked before
 *   the read returned had itself returned before that operation was invoked;
 * - *lost update*: a read-modify-write replaces an overwritten value;
 * - *phantom*: a read returns a value that was never written;
 * - *reordered pair*: two consecutive reads swap values, and no writer of the later value was invoked before the
 *   earlier read returned.
 */
import { NEVER } from '../calls.ts';
import { CAS, type Columns, FAILED_CAS, READ, withColumns } from '../columns.ts';
import { sampleFromMiddle, middle, type Mutation, rowsWhere } from './mutation.ts';

/** Returns a copy of the columns with the violation injected, or undefined if no operation is suitable for it. */
export function mutateColumns(c: Columns, mutation: Mutation): Columns | undefined {
  const reads = rowsWhere(c.n, (i) => c.f[i] === READ);
  switch (mutation) {
    case 'phantom': {
      const i = middle(reads);
      return i === undefined ? undefined : withValues(c, [[i, c.size]], c.size + 1);
    }
    case 'stale read':
      return withStaleValue(c, reads);
    case 'lost update':
      return withStaleValue(
        c,
        rowsWhere(c.n, (i) => c.f[i] === CAS && c.ret[i] !== NEVER),
      );
    case 'reordered pair':
      return swapReads(c, reads);
  }
}

/** Makes one of the operations in `rows` observe a value that had been overwritten before it was invoked. */
function withStaleValue(c: Columns, rows: readonly number[]): Columns | undefined {
  for (const i of sampleFromMiddle(rows, c.n)) {
    const value = findOverwrittenValue(c, i);
    if (value !== undefined) return withValues(c, [[i, value]]);
  }
  return undefined;
}

/** Returns the most recently overwritten value that the register cannot have held at any time during operation `i`. */
function findOverwrittenValue(c: Columns, i: number): number | undefined {
  const begin = c.call[i] as number;
  const end = c.ret[i] as number;
  /**
   * Among the operations that completed before `i` began, `last` was invoked last, and `other` is the last one invoked
   * whose value differs from that of `last`.
   */
  let last = -1;
  let other = -1;
  /** For each value, the latest return among its writers that `i` could have observed, or -2 if there is none. */
  const latestWriterReturn = new Int32Array(c.size).fill(-2);
  latestWriterReturn[0] = -1;
  for (let j = 0; j < c.n; j++) {
    const f = c.f[j] as number;
    if (f === FAILED_CAS || j === i) continue;
    const value = valueAfter(c, j);
    if (f !== READ && (c.call[j] as number) < end)
      latestWriterReturn[value] = Math.max(latestWriterReturn[value] as number, c.ret[j] as number);
    if ((c.ret[j] as number) >= begin) continue;
    if (last === -1 || (c.call[j] as number) > (c.call[last] as number)) {
      if (last !== -1 && valueAfter(c, last) !== value) other = last;
      last = j;
    } else if (
      valueAfter(c, last) !== value &&
      (other === -1 || (c.call[j] as number) > (c.call[other] as number))
    )
      other = j;
  }
  let best: number | undefined;
  for (let value = 0; value < c.size && last !== -1; value++) {
    const lastWritten = latestWriterReturn[value] as number;
    const overwriter = valueAfter(c, last) === value ? other : last;
    if (lastWritten === -2 || overwriter === -1 || lastWritten >= (c.call[overwriter] as number))
      continue;
    if (c.f[i] === CAS && value === c.newValue[i]) continue;
    if (best === undefined || lastWritten > (latestWriterReturn[best] as number)) best = value;
  }
  return best;
}

function swapReads(c: Columns, reads: readonly number[]): Columns | undefined {
  /** For each value, the invocation time of its first writer. */
  const firstWriteCall = new Int32Array(c.size).fill(NEVER);
  firstWriteCall[0] = -1;
  for (let j = 0; j < c.n; j++) {
    if (c.f[j] === READ || c.f[j] === FAILED_CAS) continue;
    const value = valueAfter(c, j);
    if ((c.call[j] as number) < (firstWriteCall[value] as number))
      firstWriteCall[value] = c.call[j] as number;
  }
  for (const x of [...sampleFromMiddle(reads, c.n), ...reads.slice(0, 4)]) {
    const readReturn = c.ret[x] as number;
    const y = reads.find(
      (later) =>
        (c.call[later] as number) > readReturn &&
        (firstWriteCall[c.operand[later] as number] as number) > readReturn,
    );
    if (y === undefined) continue;
    return withValues(c, [
      [x, c.operand[y] as number],
      [y, c.operand[x] as number],
    ]);
  }
  return undefined;
}

/** Returns the value that an operation observed or wrote. */
function valueAfter(c: Columns, i: number): number {
  return (c.f[i] === CAS ? c.newValue[i] : c.operand[i]) as number;
}

function withValues(
  c: Columns,
  changes: readonly (readonly [number, number])[],
  size = c.size,
): Columns {
  const operand = c.operand.slice();
  for (const [i, value] of changes) operand[i] = value;
  return withColumns(c, { operand, size });
}
