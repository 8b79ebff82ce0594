/**
 * Selects a few operations from a large register history that should suffice to reproduce a violation.
 *
 * It selects all operations that write or observe one of a set of values. If the whole history were linearizable, so
 * would this subset be, because it contains the last write before each of its reads. A replacement also observes the
 * value that it replaces, so that value is added to the set. A failed cas, which only reveals which value was not
 * present, is omitted. The subset is not guaranteed to be invalid, so the caller must recheck it.
 */
import { CAS, type Columns, FAILED_CAS } from './columns.ts';

/**
 * The maximum number of rounds for following replaced values. Beyond that, the chain is assumed to span the whole
 * history.
 */
const ROUNDS_MAX = 50;

/**
 * Returns the rows of all operations on the values of `rows`, in invocation order. Returns undefined if there are more
 * than `limit`, or if the chain of replaced values is too long.
 */
export function suspectRows(
  columns: Columns,
  rows: readonly number[],
  limit: number,
): readonly number[] | undefined {
  const { n, f, operand, newValue, row } = columns;
  const values = new Uint8Array(columns.size);
  const seedRows = new Set(rows);
  for (let i = 0; i < n; i++) {
    if (!seedRows.has(row[i] as number)) continue;
    values[operand[i] as number] = 1;
    if (f[i] === CAS) values[newValue[i] as number] = 1;
  }
  if (!addReplacedValues(columns, values)) return undefined;
  const found: number[] = [];
  for (let i = 0; i < n; i++) {
    const touches =
      values[operand[i] as number] === 1 || (f[i] === CAS && values[newValue[i] as number] === 1);
    if (!touches || f[i] === FAILED_CAS) continue;
    if (found.push(row[i] as number) > limit) return undefined;
  }
  return found;
}

/** Extends the set with the values that its members replaced, transitively. */
function addReplacedValues({ n, f, operand, newValue }: Columns, values: Uint8Array): boolean {
  for (let round = 0; round < ROUNDS_MAX; round++) {
    let more = false;
    // Scan backward, because a value is usually written before it is replaced, so one round follows many replacements.
    for (let i = n - 1; i >= 0; i--) {
      if (f[i] !== CAS || values[newValue[i] as number] === 0 || values[operand[i] as number] === 1)
        continue;
      values[operand[i] as number] = 1;
      more = true;
    }
    if (!more) return true;
  }
  return false;
}
