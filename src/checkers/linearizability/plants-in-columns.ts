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
import { CAS, type Columns, NOT, READ, changed } from '../columns.ts';
import { fromMiddle, middle, type Plant, rowsWhere } from './plant.ts';

/** Returns a copy of the columns with the violation, or undefined if the history has no suitable location. */
export function plantInColumns(c: Columns, plant: Plant): Columns | undefined {
  const reads = rowsWhere(c.n, (i) => c.f[i] === READ);
  switch (plant) {
    case 'phantom': {
      const i = middle(reads);
      return i === undefined ? undefined : withA(c, [[i, c.size]], c.size + 1);
    }
    case 'stale read':
      return withGone(c, reads);
    case 'lost update':
      return withGone(
        c,
        rowsWhere(c.n, (i) => c.f[i] === CAS && c.ret[i] !== NEVER),
      );
    case 'reordered pair':
      return withExchanged(c, reads);
  }
}

/** Gives one of the operations a value that had been overwritten before it was invoked. */
function withGone(c: Columns, rows: readonly number[]): Columns | undefined {
  for (const i of fromMiddle(rows, c.n)) {
    const value = goneBefore(c, i);
    if (value !== undefined) return withA(c, [[i, value]]);
  }
  return undefined;
}

/** Returns the most recently overwritten value that the register cannot have held at any time during operation `i`. */
function goneBefore(c: Columns, i: number): number | undefined {
  const [begin, end] = [c.call[i] as number, c.ret[i] as number];
  /** Among the operations that completed before `i`, the last one invoked and the last one with a different value. */
  let [last, other] = [-1, -1];
  /** For each value, the latest return among its writers that `i` could have observed, or -2 if there is none. */
  const until = new Int32Array(c.size).fill(-2);
  until[0] = -1;
  for (let j = 0; j < c.n; j++) {
    const f = c.f[j] as number;
    if (f === NOT || j === i) continue;
    const value = told(c, j);
    if (f !== READ && (c.call[j] as number) < end)
      until[value] = Math.max(until[value] as number, c.ret[j] as number);
    if ((c.ret[j] as number) >= begin) continue;
    if (last === -1 || (c.call[j] as number) > (c.call[last] as number)) {
      if (last !== -1 && told(c, last) !== value) other = last;
      last = j;
    } else if (
      told(c, last) !== value &&
      (other === -1 || (c.call[j] as number) > (c.call[other] as number))
    )
      other = j;
  }
  let best: number | undefined;
  for (let value = 0; value < c.size && last !== -1; value++) {
    const went = until[value] as number;
    const over = told(c, last) === value ? other : last;
    if (went === -2 || over === -1 || went >= (c.call[over] as number)) continue;
    if (c.f[i] === CAS && value === c.b[i]) continue;
    if (best === undefined || went > (until[best] as number)) best = value;
  }
  return best;
}

function withExchanged(c: Columns, reads: readonly number[]): Columns | undefined {
  /** The invocation of each value's first writer. */
  const written = new Int32Array(c.size).fill(NEVER);
  written[0] = -1;
  for (let j = 0; j < c.n; j++) {
    if (c.f[j] === READ || c.f[j] === NOT) continue;
    const value = told(c, j);
    if ((c.call[j] as number) < (written[value] as number)) written[value] = c.call[j] as number;
  }
  for (const x of [...fromMiddle(reads, c.n), ...reads.slice(0, 4)]) {
    const ended = c.ret[x] as number;
    const y = reads.find(
      (later) =>
        (c.call[later] as number) > ended && (written[c.a[later] as number] as number) > ended,
    );
    if (y === undefined) continue;
    return withA(c, [
      [x, c.a[y] as number],
      [y, c.a[x] as number],
    ]);
  }
  return undefined;
}

/** Returns the value that an operation observed or wrote. */
function told(c: Columns, i: number): number {
  return (c.f[i] === CAS ? c.b[i] : c.a[i]) as number;
}

function withA(
  c: Columns,
  changes: readonly (readonly [number, number])[],
  size = c.size,
): Columns {
  const a = c.a.slice();
  for (const [i, value] of changes) a[i] = value;
  return changed(c, { a, size });
}
