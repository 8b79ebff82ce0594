/** Implements `hermes cluster up`. */
import { randomBytes } from 'node:crypto';
import { plural } from '../../base/format.ts';
import type { NodeName } from '../../base/operation.ts';
import type { ClusterRecord } from '../../cluster/state/cluster-record.ts';
import { getSpec, isReplica } from '../../cluster/target/target-spec.ts';
import type { Target } from '../../cluster/target.ts';
import { composeRuntime, type ComposeSettings } from '../../cluster/compose/compose-runtime.ts';
import { listNodes } from '../../nemesis/groups.ts';
import { type PlacementSettings, resolveRuntime } from '../../cluster/runtimes.ts';
import type { ClusterDescription } from '../../cluster/supervisor/supervisor-config.ts';
import { withSupervisor } from '../../cluster/supervisor/with-supervisor.ts';
import { findTool } from '../../cluster/netns/tool.ts';
import { fetchClusterReport, type ClusterReport } from './cluster-status.ts';
import { protectData } from './keep-data.ts';
import { awaitResumed, type UpSettings } from './resume.ts';
import { nameFlag } from './status-text.ts';
import type { UpRequest } from './up-request.ts';

/** Lines longer than this are wrapped. */
const COLUMNS = 80;

/** The runtime of a new cluster. */
export interface ChosenRuntime extends Pick<UpRequest, 'runtime' | 'why'> {
  /** The members, if the user's deployment defines them. */
  readonly members?: readonly NodeName[];
}

export interface UpResult extends ClusterReport {
  readonly why: string;
  readonly ms: number;
  /** Whether a stopped cluster was started again on its data. */
  readonly resumed: boolean;
}

/** A Compose project replaces the runtime and its placement. */
export async function chooseRuntime(
  name: string,
  placement: PlacementSettings,
  compose: ComposeSettings | undefined,
): Promise<ChosenRuntime> {
  if (compose === undefined) return resolveRuntime(name, placement);
  const { runtime, layout } = await composeRuntime(compose);
  return { runtime, why: 'as asked', members: listNodes(layout) };
}

/** Returns the record of a new cluster, unless the built-in store keeps its data only in memory. */
export function createRecord(target: Target, settings: UpSettings): ClusterRecord | undefined {
  if (isReplica(getSpec(target)) && target.survives?.data !== 'disk') return undefined;
  return { dataId: randomBytes(8).toString('hex'), settings };
}

/**
 * Starts or resumes the cluster and calls `onPhase` as each step begins. On failure, throws a `UserError` that names the node and
 * the step.
 */
export async function startCluster(
  { runtime, why, target, ...options }: UpRequest,
  onPhase: (phase: string) => void,
  signal: AbortSignal,
): Promise<UpResult & { readonly lines: readonly string[] }> {
  const startedAt = performance.now();
  const resumed = options.record?.state !== undefined;
  const system = await runtime.open(target, { ...options, detached: true }, onPhase, signal);
  return withSupervisor(options.name, async (supervisor, description) => {
    await protectData(description);
    if (resumed) {
      onPhase('resuming with the existing data');
      await awaitResumed(supervisor, description, target, signal);
    }
    const ms = Math.round(performance.now() - startedAt);
    if (resumed) await supervisor.call('recordStartup', { ms });
    const result = { ...(await fetchClusterReport(description)), why, ms, resumed };
    return { ...result, lines: [formatStartedCluster(result, description)] };
  }).finally(() => system.stop());
}

/** Formats the cluster's addresses and suggests commands to try next. */
function formatStartedCluster(
  result: UpResult,
  { location, layout, capabilities, nodes: members }: ClusterDescription,
): string {
  const { name, nodes, runtime, system, why, ms } = result;
  const reason = why === 'as asked' ? '' : `, ${why}`;
  const lines = [
    `✔ cluster ${name}: ${plural(nodes.length, layout === undefined ? 'replica' : 'service')} ${location} (${runtime}${reason})   ${(ms / 1000).toFixed(1)} s`,
    ...(result.resumed ? ['  it had stopped, and has resumed with its data and settings'] : []),
    ...formatAddresses(nodes),
  ];
  const flag = nameFlag(name);
  const first = nodes[0];
  const last = nodes.at(-1);
  if (first === undefined || last === undefined) return lines.join('\n');
  // The suggested write could replace a key of a resumed cluster.
  if (system === 'hermes' && !result.resumed && findTool('redis-cli') !== undefined) {
    const cli = (node: typeof first): string => `redis-cli -p ${node.address.split(':').at(-1)}`;
    lines.push(`  try   ${cli(first)} set greeting hello && ${cli(last)} get greeting`);
  } else if (layout !== undefined) lines.push(`  try   hermes fuzz --cluster ${name}`);
  else if (system !== 'other') lines.push(`  try   hermes repl ${first.name}${flag}`);
  if (layout === undefined && members[0]?.password !== undefined)
    lines.push(`  login hermes cluster status --password${flag}`);
  const suggestions = ['hermes cluster status --watch', 'hermes cluster down'].map(
    (line) => line + flag,
  );
  const partition = `partition ${layout === undefined ? 'n1 / n2 n3' : first.name}`;
  if (nodes.length > 2)
    suggestions.unshift(
      `hermes cluster ${capabilities.partition === true ? partition : 'kill n1'}${flag}`,
    );
  const line = `  then  ${suggestions.join(' · ')}`;
  lines.push(line.length <= COLUMNS ? line : `  then  ${suggestions.join('\n        ')}`);
  return lines.join('\n');
}

/** Formats the nodes' addresses three per line, which fits in 80 columns. */
function formatAddresses(nodes: ClusterReport['nodes']): string[] {
  const words = nodes.map(({ name, address }) => `${name}  ${address}`);
  const lines: string[] = [];
  for (let at = 0; at < words.length; at += 3)
    lines.push(`  ${words.slice(at, at + 3).join('     ')}`);
  return lines;
}
