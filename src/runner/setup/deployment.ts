/** Decides where a run's nodes are: in a new cluster, in an existing one, or in the simulator. */
import type { NodeName } from '../../base/operation.ts';
import type { Workload } from '../clients/workload.ts';
import { rejectDockerSettings } from '../../cluster/docker/docker-settings.ts';
import { rejectHosts } from '../../cluster/hosts/host-names.ts';
import {
  UNMANAGED_CAPABILITIES,
  parseAddresses,
  openUnmanaged,
} from '../../cluster/open-unmanaged.ts';
import type { Layout } from '../../cluster/roles/layout.ts';
import type { DryRun } from '../../cluster/dry-run.ts';
import type { Survey } from '../../cluster/kubernetes/survey.ts';
import { listNodes, type NodeGroups } from '../../nemesis/groups.ts';
import { applyScope } from '../../cluster/roles/scope.ts';
import { withSupervisor } from '../../cluster/supervisor/with-supervisor.ts';
import { attachCluster, shareCluster } from '../../cluster/open-cluster.ts';
import { resolveRuntime } from '../../cluster/runtimes.ts';
import type { Capabilities, System } from '../../cluster/system.ts';
import type { Runtime, RuntimeOptions, Timing } from '../../cluster/runtime.ts';
import type { Target } from '../../cluster/target.ts';
import { redactAddresses } from '../../base/secrets.ts';
import { UserError } from '../../base/user-error.ts';
import { hasDiskTriggers, hasHandovers } from '../../nemesis/fault.ts';
import { findWait } from '../../nemesis/timing-access.ts';
import { KINDS } from '../../nemesis/kinds.ts';
import { observeGroups } from './observe-groups.ts';
import type { Plan } from '../plan/plan.ts';
import { isOnKubernetes, type PlanRequest } from '../plan/plan-request.ts';
import type { Subject } from '../plan/subject.ts';
import type { ComposeSettings } from '../../cluster/compose/compose-runtime.ts';
import { isThirdParty } from '../../base/deployment-facts.ts';

export interface OpenOptions {
  /** A name that is unique among this user's clusters. It also prefixes the run's keys. */
  readonly run: string;
  /** The run whose cluster this one uses, instead of starting its own. If it is `run`, the target is not set up again. */
  readonly sharedWith?: string | undefined;
  readonly logDir: string;
  /** Whether each replica writes a trace to `logDir`. With `true`, a system that cannot write traces is rejected. */
  readonly trace: boolean | 'if possible';
  readonly onPhase: (phase: string, detail?: string) => void;
  readonly signal: AbortSignal;
  readonly upgrade?: RuntimeOptions['upgrade'];
  readonly defaults?: RuntimeOptions['defaults'];
  readonly beforeStart?: RuntimeOptions['beforeStart'];
  /** Whether the clients of a shared cluster connect to the nodes' own addresses, to which the caller has a route. */
  readonly direct?: boolean;
  /** The disks for the faults of later runs. By default, they are those that the plan needs. */
  readonly disks?: RuntimeOptions['disks'];
}

/** Describes where a run's nodes are deployed and which faults can be injected there. */
export interface Deployment {
  readonly runtime: string;
  /** The runtime that starts real nodes for each run, if any. */
  readonly starter?: Runtime;
  readonly capabilities: Capabilities;
  /** The nodes that clients connect to, unless the plan chooses them. */
  readonly nodes: readonly NodeName[] | undefined;
  /** The services of a Compose project. */
  readonly services?: Plan['services'];
  open(plan: Plan, target: Target, options: OpenOptions): Promise<System>;
  /** Returns other groups than the planned ones if the run's started cluster shows that those are wrong. */
  readonly observeGroups?: (run: string) => Promise<NodeGroups['groups'] | undefined>;
}

/** The clients of a project without endpoints belong to this node. Their operations run inside the services. */
const COMMANDS_NODE = 'commands';

/** The survey travels with the request, so that the workers of a hunt need neither stdin nor another confirmation. */
type SurveyedRequest = PlanRequest & DryRun & { readonly survey?: Survey };

/** Adds the survey to a request for Kubernetes. It holds secrets, so such a request must never be stored. */
export async function withSurvey(request: SurveyedRequest): Promise<SurveyedRequest> {
  if (!isOnKubernetes(request) || request.survey !== undefined) return request;
  const { surveyDeployment } = await import('../../cluster/kubernetes/survey.ts');
  return { ...request, survey: await surveyDeployment(request) };
}

/** Returns the deployment that the request selects. Throws a `UserError` if the runtime or cluster is unavailable. */
export async function resolveDeployment(
  request: SurveyedRequest,
  { target: probe, simulator, isolatesRuns }: Subject,
  workload: Workload,
  companion: string | undefined,
): Promise<Deployment> {
  if (request.survey !== undefined) {
    const { kubernetesRuntime } = await import('../../cluster/kubernetes/kubernetes-runtime.ts');
    return deployLayout(...kubernetesRuntime(request.survey, request), probe);
  }
  if (request.compose !== undefined)
    return composeCluster({ ...request, compose: request.compose, companion }, probe);
  if (request.address !== undefined) return externalCluster(request.address, probe);
  if (request.cluster !== undefined)
    return runningCluster(request, request.cluster, probe, isolatesRuns);
  if (requestsSimulator(request)) return simulatedCluster(request, workload, simulator);
  return newCluster(request, probe);
}

/** Returns the runtime that the flag or the environment requests. */
function requestedRuntime(request: PlanRequest): string {
  return request.runtime ?? process.env['HERMES_RUNTIME'] ?? 'auto';
}

export function requestsSimulator(request: PlanRequest): boolean {
  return (
    !request.exact &&
    request.cluster === undefined &&
    request.address === undefined &&
    requestedRuntime(request) === 'sim'
  );
}

function simulatedCluster(
  request: PlanRequest,
  workload: Workload,
  simulator: Subject['simulator'],
): Deployment {
  if (simulator === undefined)
    throw new UserError(
      `--runtime sim cannot run ${request.system}: it simulates only the built-in store.`,
      'Remove --target, or choose the runtime process, netns or docker.',
    );
  rejectDockerSettings(request, 'sim');
  rejectHosts(request.hosts, 'sim');
  return {
    runtime: 'sim',
    capabilities: simulator.capabilities,
    nodes: undefined,
    open: (plan, _target, options) =>
      simulator.open(plan, workload, { ...options, trace: options.trace !== false }),
  };
}

async function newCluster(request: PlanRequest, target: Target): Promise<Deployment> {
  const { runtime } = await resolveRuntime(requestedRuntime(request), request);
  return deployOn(runtime, target);
}

async function composeCluster(request: ComposeSettings, target: Target): Promise<Deployment> {
  const { composeRuntime } = await import('../../cluster/compose/compose-runtime.ts');
  const { runtime, layout, evidence, copied } = await composeRuntime(request);
  return {
    ...(await deployLayout(runtime, layout, target, copied)),
    observeGroups: (run) => observeGroups(run, layout, evidence, request.groups),
  };
}

export async function deployLayout(
  runtime: Runtime,
  layout: Layout,
  target: Target,
  copied: readonly string[] = [],
): Promise<Deployment> {
  const { endpoints, ...services } = layout;
  return {
    ...(await deployOn(runtime, target, listNodes(layout))),
    nodes: endpoints.length === 0 ? [COMMANDS_NODE] : endpoints.map(({ name }) => name),
    services: { ...services, copied },
  };
}

/** Returns the deployment that starts a cluster for each run, with the plan's nodes unless `nodes` is given. */
export async function deployOn(
  runtime: Runtime,
  target: Target,
  nodes?: readonly NodeName[],
): Promise<Deployment> {
  return {
    runtime: runtime.name,
    starter: runtime,
    capabilities: await runtime.probe(target),
    nodes: undefined,
    open: (
      plan,
      runTarget,
      { run, logDir, onPhase, signal, upgrade, defaults, sharedWith, disks, direct, beforeStart },
    ) => {
      if (sharedWith !== undefined)
        return shareCluster(sharedWith, runTarget, getTiming(plan), run, direct);
      const settings = {
        name: run,
        nodes: nodes ?? plan.nodes,
        basePort: undefined,
        links: 'proxy',
        regions: plan.regions,
        seed: plan.seed,
        logDir,
        disks: disks ?? neededDisks(plan, runTarget),
        upgrade,
        defaults,
        beforeStart,
        detached: false,
        preloadsTarget: hasHandovers(plan.faults),
        watchesWrites: plan.faults.some((fault) => findWait(fault, 'disk-writes')),
        ...getTiming(plan),
      } as const;
      return runtime.open(runTarget, settings, onPhase, signal);
    },
  };
}

function getTiming({ clients, timing }: Plan): Timing {
  return { clientTimeoutMs: clients.timeoutMs, timeScale: timing.scale };
}

/** Data directories are mounted only for the faults that need it, because the file system slows a node down. */
export function neededDisks({ faults }: Plan, target: Target): RuntimeOptions['disks'] {
  if (hasDiskTriggers(faults)) return 'mounted';
  const needed = faults.map(({ kind, params }) =>
    KINDS[kind].diskAccess?.(isThirdParty(target) || params['mounted'] === 1),
  );
  return needed.includes('mounted') ? 'mounted' : needed.find((access) => access !== undefined);
}

async function runningCluster(
  request: PlanRequest,
  name: string,
  target: Target,
  isolatesRuns: boolean | undefined,
): Promise<Deployment> {
  const attached = await attachCluster(name, target);
  const { nodes, capabilities } = attached;
  await attached.stop();
  const layout = await withSupervisor(name, async (_, description) => description.layout);
  return {
    runtime: `cluster ${name}`,
    capabilities,
    nodes,
    ...(layout !== undefined && {
      services: {
        ...applyScope(layout, request, layout.jobs),
        jobs: layout.jobs,
        copied: [],
        images: layout.images,
      },
    }),
    open: (plan, runTarget, { run }) =>
      attachCluster(name, runTarget, getTiming(plan), run, isolatesRuns),
  };
}

/** Returns the deployment for nodes that hermes did not start (`--address`). */
function externalCluster(addresses: string, target: Target): Deployment {
  return {
    runtime: `address ${redactAddresses(addresses)}`,
    capabilities: UNMANAGED_CAPABILITIES,
    nodes: parseAddresses(addresses, '', target).map(({ name }) => name),
    open: (plan, runTarget, { run, signal, onPhase }) =>
      openUnmanaged(
        parseAddresses(addresses, run, runTarget),
        runTarget,
        getTiming(plan),
        signal,
        onPhase,
      ),
  };
}
