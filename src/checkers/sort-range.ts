/** Sorts part of an array. Short ranges use insertion sort, because creating a view costs more than sorting them. */
export function sortRange(array: Int32Array, start: number, end: number): void {
  if (end - start > 32) return void array.subarray(start, end).sort();
  for (let i = start + 1; i < end; i++) {
    const item = array[i] as number;
    let at = i;
    for (; at > start && (array[at - 1] as number) > item; at--)
      array[at] = array[at - 1] as number;
    array[at] = item;
  }
}
