/** Decides where a run's nodes are: in a new cluster, in an existing one, or in the simulator. */
import type { NodeName } from '../../base/operation.ts';
import type { Workload } from '../clients/workload.ts';
import { refuseSettings } from '../cluster/docker/docker-settings.ts';
import { refuseHosts } from '../cluster/hosts/host-names.ts';
import { AT_CAPABILITIES, nodesAt, openAt } from '../cluster/open-at.ts';
import { attachCluster } from '../cluster/open-cluster.ts';
import { runtimeOf } from '../cluster/runtimes.ts';
import type { Capabilities, System, Target } from '../target.ts';
import { redactAddresses } from '../../base/secrets.ts';
import { UserError } from '../../base/user-error.ts';
import type { Plan } from './plan.ts';
import type { PlanRequest } from './plan-request.ts';
import type { Subject } from '../subject.ts';

export interface OpenOptions {
  /** A name that is unique among this user's clusters. It also prefixes the run's keys. */
  readonly run: string;
  readonly logDir: string;
  /** Whether each replica writes a trace to `logDir`. With `true`, a system that cannot is rejected. */
  readonly trace: boolean | 'if possible';
  readonly onPhase: (phase: string) => void;
  readonly signal: AbortSignal;
}

/** The location of the nodes, and the faults that it supports. */
export interface Place {
  readonly runtime: string;
  readonly able: Capabilities;
  readonly nodes: readonly NodeName[] | undefined;
  open(plan: Plan, target: Target, options: OpenOptions): Promise<System>;
}

/** Throws a `UserError` if the requested runtime or cluster is unavailable. */
export async function placeOf(
  request: PlanRequest,
  { target: probe, simulator }: Subject,
  workload: Workload,
): Promise<Place> {
  if (request.address !== undefined) return othersCluster(request.address, probe);
  if (request.cluster !== undefined) return runningCluster(request.cluster, probe);
  if (isSimulated(request)) return simulatedCluster(request, workload, simulator);
  return ownCluster(request, probe);
}

/** Returns the runtime that the flag or the environment requests. */
function askedRuntime(request: PlanRequest): string {
  return request.runtime ?? process.env['HERMES_RUNTIME'] ?? 'auto';
}

export function isSimulated(request: PlanRequest): boolean {
  return request.cluster === undefined && askedRuntime(request) === 'sim';
}

function simulatedCluster(
  request: PlanRequest,
  workload: Workload,
  simulator: Subject['simulator'],
): Place {
  if (simulator === undefined)
    throw new UserError(
      `--runtime sim cannot run ${request.system}: it simulates only the built-in store.`,
      'Remove --target, or choose the runtime process, netns or docker.',
    );
  refuseSettings(request, 'sim');
  refuseHosts(request.hosts, 'sim');
  return {
    runtime: 'sim',
    able: simulator.capabilities,
    nodes: undefined,
    open: (plan, _target, options) =>
      simulator.open(plan, workload, { ...options, trace: options.trace !== false }),
  };
}

async function ownCluster(request: PlanRequest, target: Target): Promise<Place> {
  const { runtime } = await runtimeOf(askedRuntime(request), request);
  return {
    runtime: runtime.name,
    able: await runtime.probe(target),
    nodes: undefined,
    open: (plan, own, { run, logDir, onPhase, signal }) => {
      const settings = {
        name: run,
        nodes: plan.nodes,
        basePort: undefined,
        links: 'proxy',
        logDir,
        detached: false,
        clientTimeoutMs: plan.clients.timeoutMs,
      } as const;
      return runtime.open(own, settings, onPhase, signal);
    },
  };
}

async function runningCluster(name: string, target: Target): Promise<Place> {
  const look = await attachCluster(name, target);
  const { nodes, capabilities } = look;
  await look.stop();
  return {
    runtime: `cluster ${name}`,
    able: capabilities,
    nodes,
    open: (plan, own, { run }) => attachCluster(name, own, plan.clients.timeoutMs, run),
  };
}

/** Uses nodes that hermes did not start. */
function othersCluster(addresses: string, target: Target): Place {
  return {
    runtime: `address ${redactAddresses(addresses)}`,
    able: AT_CAPABILITIES,
    nodes: nodesAt(addresses, '', target).map(({ name }) => name),
    open: (plan, own, { run, signal }) =>
      openAt(nodesAt(addresses, run, own), own, plan.clients.timeoutMs, signal),
  };
}
