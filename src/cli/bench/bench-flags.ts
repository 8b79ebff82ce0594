/** Turns the flags of `hermes bench` into a plan of what to measure. */
import { given } from '../../base/given.ts';
import { UserError } from '../../base/user-error.ts';
import type { BenchPlan } from '../../bench/bench.ts';
import { type FiguresPlan, MAX_REPLICAS } from '../../bench/paper-figures.ts';
import { loadExternalSubject } from '../../bench/external-subject.ts';
import { protocolSubject, type Subject } from '../../bench/subject.ts';
import type { Load } from '../../bench/turn.ts';
import { loadRegions } from '../../cluster/regions/load-regions.ts';
import { defaultNodeCount, type Regions } from '../../cluster/regions/regions.ts';
import { resolveCores, buildLoads, recordedMix } from './bench-loads.ts';
import { parseNumbers, splitList } from './flag-lists.ts';
import type { BenchFlags } from './flags.ts';

const MAX_NODES = 15;

/** Builds the plan. Throws a `UserError` if the flags ask for something unsupported. */
export async function buildBenchPlan(flags: BenchFlags): Promise<BenchPlan> {
  const subjects = [...builtInSubjects(flags), ...(await externalSubjects(flags))];
  const regions = await resolveRegions(flags);
  const nodes = parseNumbers(
    'nodes',
    flags.nodes ?? String(defaultNodeCount(regions) ?? 5),
    1,
    MAX_NODES,
  );
  const cores = resolveCores(flags, subjects.length * nodes.length > 1, Math.max(...nodes));
  const file = flags['request-file'];
  const recorded = file === undefined ? undefined : await recordedMix(flags, file);
  const loads = buildLoads(flags, given({ cores, regions }), recorded?.mix);
  for (const subject of subjects) assertSupported(subject, loads, recorded?.largest);
  return { subjects, nodes, loads, rounds: resolveRounds(flags) };
}

/** The protocols that the Hermes paper compares. As there, ZAB's reads are local and may be stale. */
const PAPER_PROTOCOLS = 'hermes,craq,zab:local';
/** The flags whose values `--figures` varies. */
const VARIED_FLAGS = 'nodes writes rmws ycsb request-file key-dist rate crash'.split(
  ' ',
) as (keyof BenchFlags)[];

export async function buildFiguresPlan(flags: BenchFlags): Promise<FiguresPlan> {
  const conflictingFlag = VARIED_FLAGS.find((flag) => flags[flag] !== undefined);
  if (conflictingFlag !== undefined)
    throw new UserError(
      `--figures cannot be combined with --${conflictingFlag}, which it varies itself.`,
      'Remove one of the two flags.',
    );
  const subjects = builtInSubjects({ ...flags, protocol: flags.protocol ?? PAPER_PROTOCOLS });
  const others = await externalSubjects(flags);
  const cores = resolveCores(flags, true, MAX_REPLICAS);
  const regions = await resolveRegions(flags);
  const [load] = buildLoads(flags, given({ cores, regions })) as readonly [Load];
  return { subjects, others, load, rounds: resolveRounds(flags) };
}

async function resolveRegions({ regions }: BenchFlags): Promise<Regions | undefined> {
  return regions === undefined ? undefined : loadRegions(regions);
}

function resolveRounds({ rounds, quick }: BenchFlags): number {
  return rounds ?? (quick === true ? 3 : 5);
}

/** Returns the sync settings to measure, from `--sync` or else from the defaults. */
function syncSettings({ sync }: BenchFlags, defaults: readonly boolean[]): readonly boolean[] {
  return sync === undefined ? defaults : sync === 'both' ? [true, false] : [sync === 'on'];
}

/** Returns the built-in protocols to measure. They do not sync to disk by default. */
function builtInSubjects(flags: BenchFlags): readonly Subject[] {
  const names = flags.protocol ?? (flags.target === undefined ? 'hermes' : '');
  return splitList(names).flatMap((name) =>
    syncSettings(flags, [false]).map((synced) => protocolSubject(name, synced)),
  );
}

/** Returns the third-party stores to measure, by default both with and without syncing to disk. */
function externalSubjects(flags: BenchFlags): Promise<readonly Subject[]> {
  return Promise.all(
    splitList(flags.target ?? '').flatMap((name) =>
      syncSettings(flags, [true, false]).map((synced) => loadExternalSubject(name, synced)),
    ),
  );
}

function assertSupported(
  { name, rmws, wireProtocol }: Subject,
  loads: readonly Load[],
  largest = 0,
): void {
  if (!rmws && loads.some(({ mix }) => mix.rmws > 0))
    throw new UserError(
      `${name} does not support atomic read-modify-writes.`,
      'Remove it from the benchmark, or use only reads and writes.',
    );
  const { type } = wireProtocol(1);
  if (type === 'zookeeper' && loads.some(({ mix }) => mix.chosen === 'latest'))
    throw new UserError(
      'hermes bench cannot add keys to ZooKeeper during a measurement.',
      'Remove it from the benchmark, or choose another --key-dist.',
    );
  const maxBytes = Math.max(
    ...loads.map(({ mix, depth }) => (Math.max(largest, mix.valueBytes) + 64) * depth),
  );
  if (type === 'etcd' && maxBytes > 48 * 1024)
    throw new UserError(
      'The etcd client supports at most 48 KB in flight per connection.',
      'Choose a smaller --value-size or --pipeline.',
    );
}
