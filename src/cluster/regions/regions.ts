/** Places nodes in regions, and derives link delays and timeouts from the round-trip times between the regions. */
import { duration, plural } from '../../base/format.ts';

export interface Regions {
  readonly names: readonly string[];
  /** The round-trip times in ms, indexed like `names`. The diagonal applies to two nodes in the same region. */
  readonly roundTripMs: readonly (readonly number[])[];
}

/** The argument of `--regions` that selects `EXAMPLE_REGIONS`. */
export const EXAMPLE = 'example';

/** The round-trip times that the Gryff paper's experiments emulate (matthelb/gryff, `experiments/nsdi20/tail-5.json`). */
export const EXAMPLE_REGIONS: Regions = {
  names: ['California', 'Virginia', 'Ireland', 'Oregon', 'Japan'],
  roundTripMs: [
    [0, 72, 151, 59, 113],
    [72, 0, 88, 93, 162],
    [151, 88, 0, 145, 220],
    [59, 93, 145, 0, 121],
    [113, 162, 220, 121, 0],
  ],
};

/** The default timeouts suit round trips up to this duration, which is the built-in store's retransmission timeout. */
export const UNSCALED_ROUND_TRIP_MS = 100;

/** Returns the index of the region that holds the node with this index. */
export function regionIndex({ names }: Regions, node: number): number {
  return node % names.length;
}

/** Returns the delay of a message between the nodes with these indices, in ms. */
export function oneWayMs(regions: Regions, from: number, to: number): number {
  if (from === to) return 0;
  return (regions.roundTripMs[regionIndex(regions, from)]?.[regionIndex(regions, to)] ?? 0) / 2;
}

export function longestRoundTripMs({ roundTripMs }: Regions): number {
  return Math.max(...roundTripMs.flat());
}

/** Returns the factor by which timeouts must grow so that none expires within a round trip. It is a whole number. */
export function regionTimeScale(regions: Regions | undefined): number {
  if (regions === undefined) return 1;
  return Math.max(1, Math.ceil(longestRoundTripMs(regions) / UNSCALED_ROUND_TRIP_MS));
}

/** Returns one node per region, or undefined if so few nodes could not tolerate a failure. */
export function defaultNodeCount(regions: Regions | undefined): number | undefined {
  const count = regions?.names.length ?? 0;
  return count >= 3 ? count : undefined;
}

/** Returns the default protocol options. A protocol with the option `zones` gets one zone per region that has nodes. */
export function regionOptions(
  regions: Regions | undefined,
  nodes: number,
  optionNames: readonly string[],
): Readonly<Record<string, number>> {
  if (regions === undefined || !optionNames.includes('zones')) return {};
  return { zones: Math.min(regions.names.length, nodes) };
}

/** Describes a cluster, such as `5 nodes` or `5 nodes in 5 regions up to 220 ms apart`. */
export function describePlacement(
  nodes: number,
  regions: Regions | undefined,
  noun = 'node',
): string {
  if (regions === undefined) return plural(nodes, noun);
  const { names, roundTripMs } = regions;
  const used = Math.min(names.length, nodes);
  const longest = Math.max(...roundTripMs.slice(0, used).flatMap((row) => row.slice(0, used)));
  return `${plural(nodes, noun)} in ${plural(used, 'region')} up to ${duration(longest)} apart`;
}
