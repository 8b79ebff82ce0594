/** Returns a copy of the column that is at least twice as long and large enough for `index`. */
export function growColumn(column: Int32Array<ArrayBuffer>, index = 0): Int32Array<ArrayBuffer> {
  const grown = new Int32Array(Math.max(2 * column.length, index + 1));
  grown.set(column);
  return grown;
}
