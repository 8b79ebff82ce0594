/** Converts the flags of `hermes explore` to a model and exploration options. */
import { UserError } from '../../base/user-error.ts';
import { parseConfiguration } from '../../kv/explore/configurations.ts';
import type { ExploreOptions } from '../../kv/explore/explore.ts';
import { buildModel } from '../../kv/explore/build-model.ts';
import type { BugInfo } from '../../kv/protocols/bug-info.ts';
import { type Bounds, LINEARIZABILITY, DEFAULT_BOUNDS } from '../../kv/protocols/model/bounds.ts';
import type { Model } from '../../kv/protocols/model/model.ts';
import type { Protocol } from '../../kv/protocols/protocol.ts';
import { given } from '../../base/given.ts';
import { planOptions } from '../../runner/plan/plan-cluster.ts';
import { resolveProtocol } from '../../kv/protocols/resolve-protocol.ts';
import type { ExploreFlags } from './flags.ts';
import { getBug } from '../../kv/protocols/get-bug.ts';

/** Returns the model to explore and its description. */
export function resolveModel(flags: ExploreFlags): {
  readonly model: Model;
  readonly about: string;
} {
  const protocol = resolveProtocol(flags.protocol, flags.bug);
  const namedModel =
    flags.config === undefined
      ? undefined
      : protocol.models?.named?.(
          flags.config,
          resolveBugs(flags, protocol).map(({ name }) => name),
        );
  if (namedModel !== undefined) return namedModel;
  const bounds = resolveBounds(flags, protocol);
  const model = buildModel(protocol, bounds);
  // A protocol may explore restarts with another network than the requested one.
  return { model, about: formatBounds({ ...bounds, network: model.network }) };
}

/** Returns the bounds of the exploration. Flags override the named configuration. */
export function resolveBounds(flags: ExploreFlags, protocol: Protocol): Bounds {
  const namedBounds =
    flags.config === undefined ? undefined : parseConfiguration(flags.config, protocol);
  if (flags.config !== undefined && namedBounds === undefined)
    throw new UserError(
      `Unknown configuration "${flags.config}".`,
      'The name encodes the bounds: 3-w110-r001-rem1 means 3 nodes, writes 1,1,0, read-modify-writes 0,0,1 and one removal. rst1 adds a restart, d10 a deletion, p2 two pipelines and swp1 a purge of deleted keys, and tla-3x2-rmw names a TLA+ specification.',
    );
  const hasCounts = [flags.writes, flags.rmws, flags.reads].some((counts) => counts !== undefined);
  const base = namedBounds ?? (hasCounts ? DEFAULT_BOUNDS : defaultBounds(protocol));
  const nodes = flags.nodes ?? base.nodes;
  const bugs = resolveBugs(flags, protocol);
  const countsFaults = flags.loss !== undefined || flags.dup !== undefined;
  const bounds: Bounds = {
    ...base,
    nodes,
    keys: flags.keys ?? base.keys,
    writes: parseCounts('writes', flags.writes, nodes) ?? base.writes,
    rmws: parseCounts('rmws', flags.rmws, nodes) ?? base.rmws,
    reads: parseCounts('reads', flags.reads, nodes) ?? base.reads,
    removals: flags.removals ?? base.removals,
    restarts: flags.restarts ?? base.restarts,
    network: countsFaults ? 'bag' : base.network,
    loss: flags.loss ?? 0,
    dup: flags.dup ?? 0,
    resends: flags.resends ?? flags.loss ?? base.resends,
    replays: flags.replays ?? base.replays,
    bugs: bugs.map(({ name }) => name),
    options: {
      ...base.options,
      ...planOptions(
        flags.option ?? [],
        injectedBugs(flags, protocol),
        Object.keys(protocol.options),
      ),
    },
    invariants: resolveInvariants(flags.invariant, protocol),
    symmetry: flags.symmetry,
    reduce: flags.reduce,
  };
  const updates = [...bounds.writes, ...bounds.rmws].reduce((sum, n) => sum + n, 0);
  if (updates <= 26) return bounds;
  throw new UserError(
    'At most 26 updates can be explored.',
    'Even six updates give a very large state space.',
  );
}

/** Returns the default bounds: two writers, and a reader if the protocol models reads as requests. */
function defaultBounds({ models }: Protocol): Bounds {
  const reads = models === undefined ? [0, 0, 1] : [];
  return { ...DEFAULT_BOUNDS, writes: [1, 1], reads };
}

export function toExploreOptions(flags: ExploreFlags, memoryMb: number): ExploreOptions {
  const { order, seed, walks, 'max-states': states, 'max-depth': depth } = flags;
  const limits = { ...given({ states, depth, walks }), bytes: memoryMb * 1024 * 1024 };
  return { order, limits, seed };
}

function resolveBugs(flags: ExploreFlags, protocol: Protocol): readonly BugInfo[] {
  const published = flags.rules === 'published' ? (protocol.published ?? []) : [];
  return [
    ...new Set([
      ...published.map((name) => getBug(protocol, name)),
      ...injectedBugs(flags, protocol),
    ]),
  ];
}

/**
 * Returns the bugs named by `--bug`. Unlike the bugs that `--rules published` enables, they also set the protocol
 * options that they need.
 */
function injectedBugs(flags: ExploreFlags, protocol: Protocol): readonly BugInfo[] {
  const bugNames = flags.bug?.flatMap((names) => names.split(',')) ?? [];
  return bugNames.map((name) => getBug(protocol, name));
}

/** Parses a count per node, such as `1,1,0`. Omitted trailing counts are 0. */
function parseCounts(
  flag: string,
  text: string | undefined,
  nodes: number,
): readonly number[] | undefined {
  if (text === undefined) return undefined;
  const counts = text.split(',').map((word) => word.trim());
  if (counts.every((word) => /^\d+$/.test(word)) && counts.length <= nodes)
    return counts.map(Number);
  throw new UserError(
    `Invalid --${flag} "${text}": expected a count for each of ${nodes} nodes.`,
    `Write --${flag} 1,1,0`,
  );
}

function resolveInvariants(
  names: readonly string[] | undefined,
  { machine, dataPath }: Protocol,
): readonly string[] | undefined {
  if (names === undefined) return undefined;
  const requestedNames = names.flatMap((list) => list.split(','));
  const invariantNames = [
    ...Object.keys((dataPath?.machine ?? machine).invariants),
    LINEARIZABILITY,
  ];
  const unknownName = requestedNames.find((name) => !invariantNames.includes(name));
  if (unknownName === undefined) return requestedNames;
  throw new UserError(
    `Unknown invariant "${unknownName}".`,
    `Invariants: ${invariantNames.join(', ')}.`,
  );
}

/**
 * Describes the bounds, as in `3 nodes, writes 1,1,0, removals 1; any message may be lost, duplicated or reordered`.
 */
export function formatBounds(bounds: Bounds): string {
  const formatCounts = (counts: readonly number[]): string =>
    Array.from({ length: bounds.nodes }, (_, id) => counts[id] ?? 0).join();
  const hasAny = (counts: readonly number[]): boolean => counts.some((n) => n > 0);
  const parts = [
    `${bounds.nodes} nodes`,
    ...(bounds.keys > 1 ? [`${bounds.keys} keys`] : []),
    ...(hasAny(bounds.writes) ? [`writes ${formatCounts(bounds.writes)}`] : []),
    ...(hasAny(bounds.rmws) ? [`read-modify-writes ${formatCounts(bounds.rmws)}`] : []),
    ...(hasAny(bounds.reads) ? [`reads ${formatCounts(bounds.reads)}`] : []),
    ...(hasAny(bounds.deletes) ? [`deletions ${formatCounts(bounds.deletes)}`] : []),
    ...(hasAny(bounds.pipelines) ? [`pipelines ${formatCounts(bounds.pipelines)}`] : []),
    ...(bounds.sweeps > 0 ? [`purges ${bounds.sweeps}`] : []),
    ...(bounds.removals > 0 ? [`removals ${bounds.removals}`] : []),
    ...(bounds.restarts > 0 ? [`restarts ${bounds.restarts}`] : []),
    ...(bounds.bugs.length > 0 ? [`bugs ${bounds.bugs.join()}`] : []),
  ];
  const network =
    bounds.network === 'set'
      ? 'any message may be lost, duplicated or reordered'
      : `${bounds.loss} lost, ${bounds.dup} duplicated, any reordered`;
  return `${parts.join(', ')}; ${network}`;
}
