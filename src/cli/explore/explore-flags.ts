/** Turns the flags of `hermes explore` into a model and options of the exploration. */
import { UserError } from '../../base/user-error.ts';
import { parseConfiguration } from '../../kv/explore/configurations.ts';
import type { ExploreOptions } from '../../kv/explore/explore.ts';
import { modelOf as modelOfProtocol } from '../../kv/explore/model-of.ts';
import type { BugInfo } from '../../kv/protocols/bug-info.ts';
import { type Bounds, JUDGED, PLAIN } from '../../kv/protocols/model/bounds.ts';
import type { Model } from '../../kv/protocols/model/model.ts';
import type { Protocol } from '../../kv/protocols/protocol.ts';
import { given } from '../../base/given.ts';
import { planOptions } from '../../harness/plan/make-plan.ts';
import { protocolOf } from '../../kv/protocols/protocol-of.ts';
import type { ExploreFlags } from './flags.ts';
import { bugNamed } from '../../kv/protocols/bug-named.ts';

/** The model to explore, and a description of it. Throws a `UserError`. */
export function modelOf(flags: ExploreFlags): { readonly model: Model; readonly about: string } {
  const protocol = protocolOf(flags.protocol, flags.bug);
  const named =
    flags.config === undefined
      ? undefined
      : protocol.models?.named?.(
          flags.config,
          bugsOf(flags, protocol).map(({ name }) => name),
        );
  if (named !== undefined) return named;
  const bounds = boundsOf(flags, protocol);
  return { model: modelOfProtocol(protocol, bounds), about: boundsText(bounds) };
}

/** The size of the exploration. Flags win over the named configuration. */
export function boundsOf(flags: ExploreFlags, protocol: Protocol): Bounds {
  const named = flags.config === undefined ? undefined : parseConfiguration(flags.config, protocol);
  if (flags.config !== undefined && named === undefined)
    throw new UserError(
      `There is no configuration "${flags.config}".`,
      'A name says what it is: 3-w110-r001-rem1 is 3 nodes, writes 1,1,0, read-modify-writes 0,0,1, one removal; rst1 is a restart, tla-3x2-rmw a TLA+ specification.',
    );
  const asked = [flags.writes, flags.rmws, flags.reads].some((counts) => counts !== undefined);
  const base = named ?? (asked ? PLAIN : usual(protocol));
  const nodes = flags.nodes ?? base.nodes;
  const bugs = bugsOf(flags, protocol);
  const bag = flags.loss !== undefined || flags.dup !== undefined;
  const bounds: Bounds = {
    ...base,
    nodes,
    keys: flags.keys ?? base.keys,
    writes: countsOf('writes', flags.writes, nodes) ?? base.writes,
    rmws: countsOf('rmws', flags.rmws, nodes) ?? base.rmws,
    reads: countsOf('reads', flags.reads, nodes) ?? base.reads,
    removals: flags.removals ?? base.removals,
    restarts: flags.restarts ?? base.restarts,
    network: bag ? 'bag' : base.network,
    loss: flags.loss ?? 0,
    dup: flags.dup ?? 0,
    resends: flags.resends ?? flags.loss ?? base.resends,
    replays: flags.replays ?? base.replays,
    bugs: bugs.map(({ name }) => name),
    options: {
      ...base.options,
      ...planOptions(flags.option ?? [], planted(flags, protocol), Object.keys(protocol.options)),
    },
    invariants: invariantsOf(flags.invariant, protocol),
    symmetry: flags.symmetry,
    reduce: flags.reduce,
  };
  const updates = [...bounds.writes, ...bounds.rmws].reduce((sum, n) => sum + n, 0);
  if (updates <= 26) return bounds;
  throw new UserError('More than 26 updates are not explored.', 'Even six are many.');
}

/** The default: two writers, and a reader where reads are requests of their own. */
function usual({ models }: Protocol): Bounds {
  const reads = models === undefined ? [0, 0, 1] : [];
  return { ...PLAIN, writes: [1, 1], reads };
}

/** Options of the exploration, with this limit on its memory. */
export function exploreOptionsOf(flags: ExploreFlags, memoryMb: number): ExploreOptions {
  const { order, seed, walks, 'max-states': states, 'max-depth': depth } = flags;
  const limits = { ...given({ states, depth, walks }), bytes: memoryMb * 1024 * 1024 };
  return { order, limits, seed };
}

function bugsOf(flags: ExploreFlags, protocol: Protocol): readonly BugInfo[] {
  const published = flags.rules === 'published' ? (protocol.published ?? []) : [];
  return [
    ...new Set([...published.map((name) => bugNamed(protocol, name)), ...planted(flags, protocol)]),
  ];
}

/** The bugs named by `--bug`. They bring the options that they need; `--rules published` does not. */
function planted(flags: ExploreFlags, protocol: Protocol): readonly BugInfo[] {
  const named = flags.bug?.flatMap((names) => names.split(',')) ?? [];
  return named.map((name) => bugNamed(protocol, name));
}

/** Reads `1,1,0`: a number for each node, and 0 for those that are left out at the end. */
function countsOf(
  flag: string,
  text: string | undefined,
  nodes: number,
): readonly number[] | undefined {
  if (text === undefined) return undefined;
  const counts = text.split(',').map((word) => word.trim());
  if (counts.every((word) => /^\d+$/.test(word)) && counts.length <= nodes)
    return counts.map(Number);
  throw new UserError(
    `--${flag} ${text} is not a number for each of ${nodes} nodes.`,
    `Write --${flag} 1,1,0`,
  );
}

function invariantsOf(
  names: readonly string[] | undefined,
  { machine, dataPath }: Protocol,
): readonly string[] | undefined {
  if (names === undefined) return undefined;
  const wanted = names.flatMap((list) => list.split(','));
  const known = [...Object.keys((dataPath?.machine ?? machine).invariants), JUDGED];
  const strange = wanted.find((name) => !known.includes(name));
  if (strange === undefined) return wanted;
  throw new UserError(`There is no invariant "${strange}".`, `Invariants: ${known.join(', ')}.`);
}

/** `3 nodes, writes 1,1,0, 1 removal; any message may be lost or repeated`. */
export function boundsText(bounds: Bounds): string {
  const each = (counts: readonly number[]): string =>
    Array.from({ length: bounds.nodes }, (_, id) => counts[id] ?? 0).join();
  const any = (counts: readonly number[]): boolean => counts.some((n) => n > 0);
  const parts = [
    `${bounds.nodes} nodes`,
    ...(bounds.keys > 1 ? [`${bounds.keys} keys`] : []),
    ...(any(bounds.writes) ? [`writes ${each(bounds.writes)}`] : []),
    ...(any(bounds.rmws) ? [`read-modify-writes ${each(bounds.rmws)}`] : []),
    ...(any(bounds.reads) ? [`reads ${each(bounds.reads)}`] : []),
    ...(bounds.removals > 0 ? [`removals ${bounds.removals}`] : []),
    ...(bounds.restarts > 0 ? [`restarts ${bounds.restarts}`] : []),
    ...(bounds.bugs.length > 0 ? [`bugs ${bounds.bugs.join()}`] : []),
  ];
  const network =
    bounds.network === 'set'
      ? 'any message may be lost, repeated, overtaken'
      : `${bounds.loss} lost, ${bounds.dup} repeated, any overtaken`;
  return `${parts.join(', ')}; ${network}`;
}
