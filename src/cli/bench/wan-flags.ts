/** Turns the flags of `hermes bench --figures wan` into a plan. */
import { UserError } from '../../base/user-error.ts';
import type { WanPlan } from '../../bench/wan/wan-figures.ts';
import { listStores } from '../../bench/wan/wan-stores.ts';
import { loadRegions } from '../../cluster/regions/load-regions.ts';
import { EXAMPLE } from '../../cluster/regions/regions.ts';
import { PROTOCOL_NAMES } from '../../kv/protocols/protocols.ts';
import { parseNumbers, splitList } from './flag-lists.ts';
import type { BenchFlags } from './flags.ts';

const UNUSED_FLAGS =
  'target sync nodes ycsb request-file keys key-dist value-size rate cpus time warm-up rounds crash'.split(
    ' ',
  ) as (keyof BenchFlags)[];
const MAX_REGIONS = 15;
const CLIENTS_PER_REGION = 10;

/** Builds the plan. Throws a `UserError` if the flags ask for something unsupported. */
export async function buildWanPlan(flags: BenchFlags): Promise<WanPlan> {
  const unused = UNUSED_FLAGS.find((flag) => flags[flag] !== undefined);
  if (unused !== undefined)
    throw new UserError(
      `--figures wan cannot be combined with --${unused}, because it has its own clusters and workloads.`,
      `Remove --${unused}, or use --regions without --figures.`,
    );
  const regions = await loadRegions(flags.regions ?? EXAMPLE);
  const { length } = regions.names;
  if (length < 2 || length > MAX_REGIONS)
    throw new UserError(
      `--figures wan needs 2 to ${MAX_REGIONS} regions, but ${flags.regions} has ${length}.`,
      `Edit the file, or use --regions ${EXAMPLE}.`,
    );
  const [writes = 0, ...moreWrites] = parseNumbers('writes', flags.writes ?? '30', 0, 100);
  const [rmws = 0, ...moreRmws] = parseNumbers('rmws', flags.rmws ?? '10', 0, 100);
  if (moreWrites.length + moreRmws.length > 0 || writes + rmws > 100)
    throw new UserError(
      '--figures wan needs one value each for --writes and --rmws, which add up to at most 100.',
      'The defaults are --writes 30 --rmws 10.',
    );
  const names = flags.protocol === undefined ? PROTOCOL_NAMES : splitList(flags.protocol);
  const requests = flags.quick === true ? 20 : 60;
  return {
    stores: [...new Set(names)].flatMap((name) => listStores(name, regions)),
    runtime: flags.runtime ?? 'sim',
    load: { regions, clientsPerRegion: CLIENTS_PER_REGION, requests, writes, rmws },
  };
}
