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

/** Replaces the advice to use network namespaces with their obstacle and another remedy, if they are unavailable. */
export async function withNetworkRemedy(
  capabilities: Capabilities,
  { nodes, hosts, bin, upgradeTo }: PlanRequest,
  { module, target }: Subject,
): Promise<Capabilities> {
  const needsRemedy = String(capabilities.partition).endsWith(USE_NETNS) && nodes !== 1 && !hosts;
  const problem = needsRemedy ? findNetnsBlocker(await netnsProbe()) : undefined;
  if (problem === undefined) return capabilities;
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
  const advice = `network namespaces are unavailable (${cause}); ${remedy}`;
  const entries = Object.entries(capabilities).map(([kind, support]) => [
    kind,
    support === true || support.replace(USE_NETNS, () => advice),
  ]);
  return Object.fromEntries(entries) as Capabilities;
}

function probeEngine(): Promise<boolean> {
  return resolveEngine(undefined)
    .then((engine) => engineVersion(engine, ENGINE_TIMEOUT_MS))
    .then(Boolean, () => false);
}
