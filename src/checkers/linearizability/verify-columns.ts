/**
 * Verifies a linearization of a history in columnar form by replaying it against a register and checking real-time
 * order. It is meant for histories that are too large for an object per operation, and shares no code with the
 * algorithms that build linearizations.
 */
import { NEVER } from '../calls.ts';
import { CAS, type Columns, READ, WRITE } from '../columns.ts';

/**
 * Describes what is wrong with `order`, a list of `row` values, or returns undefined if it is a valid linearization.
 */
export function verifyColumns(c: Columns, order: ArrayLike<number>): string | undefined {
  const indexOfRow = indexRows(c.row);
  const placed = new Uint8Array(c.n);
  let value = 0;
  let latestCall = -1;
  for (let k = 0; k < order.length; k++) {
    const i = indexOfRow(order[k] as number);
    if (i < 0) return `there is no operation ${order[k]}`;
    if (placed[i] === 1) return `operation ${order[k]} appears twice`;
    placed[i] = 1;
    if ((c.ret[i] as number) < latestCall)
      return `operation ${order[k]} completed before a preceding operation was invoked`;
    if ((c.call[i] as number) > latestCall) latestCall = c.call[i] as number;
    const f = c.f[i];
    const a = c.operand[i] as number;
    const isLegal = f === WRITE || (f === READ || f === CAS ? value === a : value !== a);
    if (!isLegal)
      return `operation ${order[k]} could not have returned its result at that position`;
    if (f === WRITE) value = a;
    else if (f === CAS) value = c.newValue[i] as number;
  }
  for (let i = 0; i < c.n; i++)
    if (placed[i] === 0 && c.ret[i] !== NEVER) return `operation ${c.row[i]} is missing`;
  return undefined;
}

/**
 * Maps each operation's `row` to its index in the columns. The table is reused across keys without being cleared, so an
 * entry must be validated against the current key.
 */
let rowIndexTable = new Int32Array(0);

/** Returns a function that maps a row to its index, or to -1 if it is absent. The rows must be ascending. */
function indexRows(row: Int32Array): (target: number) => number {
  const last = row.at(-1) ?? -1;
  if (last >= rowIndexTable.length)
    rowIndexTable = new Int32Array(Math.max(last + 1, 2 * rowIndexTable.length));
  const indices = rowIndexTable;
  for (let i = 0; i < row.length; i++) indices[row[i] as number] = i;
  return (target) => {
    const index = indices[target] ?? -1;
    return row[index] === target ? index : -1;
  };
}
