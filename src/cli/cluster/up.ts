/** Implements `hermes cluster up`. */
import { plural } from '../../base/format.ts';
import { nodeName } from '../../base/node-name.ts';
import type { NodeName } from '../../base/operation.ts';
import type { Runtime } from '../../cluster/runtime.ts';
import type { Target } from '../../cluster/target.ts';
import { composeRuntime, type ComposeSettings } from '../../cluster/compose/compose-runtime.ts';
import { listNodes } from '../../nemesis/groups.ts';
import { type PlacementSettings, resolveRuntime } from '../../cluster/runtimes.ts';
import type { ClusterDescription } from '../../cluster/supervisor/supervisor-config.ts';
import { withSupervisor } from '../../cluster/supervisor/with-supervisor.ts';
import { findTool } from '../../cluster/netns/tool.ts';
import { fetchClusterReport, type ClusterReport } from './cluster-status.ts';
import { protectData } from './keep-data.ts';
import { nameFlag } from './status-text.ts';

/** Lines longer than this are wrapped. */
const COLUMNS = 80;

/** The runtime of a new cluster. */
export interface ChosenRuntime {
  readonly runtime: Runtime;
  /** The reason why this runtime was chosen. */
  readonly why: string;
  /** The members, if the user's deployment defines them. */
  readonly members?: readonly NodeName[];
}

export interface UpRequest extends ChosenRuntime {
  readonly name: string;
  readonly nodes: number;
  readonly basePort: number | undefined;
  readonly links: 'proxy' | 'direct';
  readonly target: Target;
  readonly timeScale?: number;
}

export interface UpResult extends ClusterReport {
  readonly why: string;
  readonly ms: number;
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

/**
 * Starts the cluster and calls `onPhase` as each step begins. On failure, throws a `UserError` that names the node and
 * the step.
 */
export async function startCluster(
  request: UpRequest,
  onPhase: (phase: string) => void,
  signal: AbortSignal,
): Promise<UpResult & { readonly lines: readonly string[] }> {
  const startedAt = performance.now();
  const { runtime, why, members, name, basePort, links, target, timeScale } = request;
  const nodes = members ?? Array.from({ length: request.nodes }, (_, id) => nodeName(id));
  const options = { name, nodes, basePort, links, timeScale, detached: true };
  const system = await runtime.open(target, options, onPhase, signal);
  const ms = Math.round(performance.now() - startedAt);
  return withSupervisor(name, async (_, description) => {
    await protectData(description);
    const result = { ...(await fetchClusterReport(description)), why, ms };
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
    ...formatAddresses(nodes),
  ];
  const flag = nameFlag(name);
  const first = nodes[0];
  const last = nodes.at(-1);
  if (first === undefined || last === undefined) return lines.join('\n');
  if (system === 'hermes' && findTool('redis-cli') !== undefined) {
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
