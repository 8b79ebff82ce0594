/** Assigns bars to as few lanes as possible without overlaps. */

/** A range on a chart's time axis, in SVG units. */
export interface Extent {
  readonly from: number;
  readonly to: number;
}

/** Assigns each item to the first free lane, numbered from 0. The items must be sorted by `from`. */
export function lanesOf(items: readonly Extent[], gap: number): number[] {
  const ends: number[] = [];
  return items.map(({ from, to }) => {
    const free = ends.findIndex((end) => end + gap <= from);
    const lane = free < 0 ? ends.length : free;
    ends[lane] = to;
    return lane;
  });
}
