/** Finds out how this machine could inject network faults into nodes that run as plain processes. */
import { USE_NETNS } from '../../cluster/capabilities.ts';
import { engineVersion, resolveEngine } from '../../cluster/docker/engine.ts';
import { netnsProbe } from '../../cluster/local/local-runtime.ts';
import { findNetnsBlocker } from '../../cluster/netns/probe.ts';
import type { Capabilities } from '../../cluster/system.ts';
import type { PlanRequest } from '../plan/plan-request.ts';
import type { Subject } from '../plan/subject.ts';

const ENGINE_TIMEOUT_MS = 2000;

let hasEngine: Promise<boolean> | undefined;

/** Replaces the advice to use network namespaces if they are unavailable, or if the cluster is already running. */
export async function withNetworkRemedy(
  capabilities: Capabilities,
  request: PlanRequest,
  subject: Subject,
): Promise<Capabilities> {
  const { nodes, hosts, cluster } = request;
  if (!String(capabilities.partition).endsWith(USE_NETNS) || nodes === 1 || hosts)
    return capabilities;
  const advice = await findAdvice(request, subject);
  // `hermes fuzz` rejects --runtime together with --cluster.
  const remedy =
    cluster === undefined
      ? advice
      : advice.replace('use --runtime', 'start the cluster with --runtime');
  const entries = Object.entries(capabilities).map(([kind, support]) => [
    kind,
    support === true || support.replace(USE_NETNS, () => remedy),
  ]);
  return Object.fromEntries(entries) as Capabilities;
}

async function findAdvice(
  { bin, upgradeTo }: PlanRequest,
  { module, target }: Subject,
): Promise<string> {
  const problem = findNetnsBlocker(await netnsProbe());
  if (problem === undefined) return USE_NETNS;
  // Containers cannot access the local executables or the files that a user's target may start.
  const fitsDocker = target.needs !== undefined && !module && !bin && !upgradeTo;
  const remedy =
    fitsDocker && (await (hasEngine ??= probeEngine()))
      ? 'use --runtime docker'
      : process.platform === 'linux'
        ? problem.fix.replace(/^./, (first) => first.toLowerCase()).replace(/\.$/, '')
        : 'use Linux, or start Docker and use --compose';
  // The command line of the failed probe would bury the remedy.
  const cause = problem.reason.replace(/^.*: exit \d+: /s, '');
  return `network namespaces are unavailable (${cause}); ${remedy}`;
}

function probeEngine(): Promise<boolean> {
  return resolveEngine(undefined)
    .then((engine) => engineVersion(engine, ENGINE_TIMEOUT_MS))
    .then(Boolean, () => false);
}
