/** The access patterns of the wide-area comparison. Client `c` is in region `c mod regions`. */
import type { Random } from '../../base/random.ts';
import { sampleNormal } from '../../nemesis/distribution.ts';

export interface WanWorkload {
  readonly varies: 'conflicts' | 'locality';
  readonly percent: number;
  /** Returns the keys that a client writes before the measurement, so that its region is the first to use them. */
  homeKeys(client: number): readonly number[];
  nextKey(client: number, random: Random): number;
}

const CONFLICT_PERCENTS = [0, 2, 10, 25, 100];

/** Each locality in percent, with the number of standard deviations around the mean that contain that share. */
const LOCALITIES = [
  [50, 0.674],
  [70, 1.036],
  [90, 1.645],
] as const;

/** With five regions, this gives the 1,000 keys of the WPaxos paper. */
const KEYS_PER_REGION = 200;

export function listWorkloads(regions: number, clientsPerRegion: number): readonly WanWorkload[] {
  return [
    ...CONFLICT_PERCENTS.map(conflictWorkload),
    ...LOCALITIES.map((locality) => localityWorkload(locality, regions, clientsPerRegion)),
  ];
}

/** A share of the requests goes to one key that all clients use, and the rest to a key of the client's own. */
function conflictWorkload(percent: number): WanWorkload {
  return {
    varies: 'conflicts',
    percent,
    homeKeys: (client) => (client === 0 ? [0, 1] : [client + 1]),
    nextKey: (client, random) => (random.chance(percent, 100) ? 0 : client + 1),
  };
}

/**
 * The keys form a ring with one range per region. A region draws keys from a normal distribution around the middle of
 * its range, and the locality is the share that falls within that range.
 */
function localityWorkload(
  [percent, deviations]: (typeof LOCALITIES)[number],
  regions: number,
  clientsPerRegion: number,
): WanWorkload {
  const keys = regions * KEYS_PER_REGION;
  const firstKey = (client: number): number => (client % regions) * KEYS_PER_REGION;
  return {
    varies: 'locality',
    percent,
    homeKeys: (client) =>
      Array.from({ length: KEYS_PER_REGION }, (_, i) => firstKey(client) + i).filter(
        (_, i) => i % clientsPerRegion === Math.floor(client / regions),
      ),
    nextKey: (client, random) => {
      const offset = (KEYS_PER_REGION / 2) * (1 + sampleNormal(random) / deviations);
      return (((firstKey(client) + Math.floor(offset)) % keys) + keys) % keys;
    },
  };
}
