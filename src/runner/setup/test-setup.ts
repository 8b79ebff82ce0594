/**
 * Prepares what all runs of a batch share: the system, the runtime, the workload and the supported faults. Names are
 * resolved and users' files loaded once.
 */
import { randomBytes } from 'node:crypto';
import { join, resolve } from 'node:path';
import { MASK, redactAddresses, rememberPublicParts, rememberSecrets } from '../../base/secrets.ts';
import { UserError } from '../../base/user-error.ts';
import type { Build, Runtime, RuntimeOptions, Upgrade } from '../../cluster/runtime.ts';
import type { DryRun } from '../../cluster/dry-run.ts';
import type { Fault } from '../../nemesis/fault.ts';
import type { Nemesis } from '../../nemesis/custom-schedule.ts';
import { withExclusions } from '../../nemesis/support.ts';
import type { Target } from '../../cluster/target.ts';
import { resolveBin } from '../../base/modules/resolve-bin.ts';
import { type BuildInfo, buildInfo } from './build-info.ts';
import { given } from '../../base/given.ts';
import { CLIENT_OPERATIONS, withClientProgram } from './client-program.ts';
import { resolveWorkload } from './resolve-workload.ts';
import { type ClusterFlags, readClusterFlags } from './cluster-flags.ts';
import { type OpenOptions, type Deployment, resolveDeployment, withSurvey } from './deployment.ts';
import { withNetworkRemedy } from './network-remedy.ts';
import { guardSpace, type SpaceReserve } from '../run/load/space-guard.ts';
import type { Requirement } from '../requirements/requirement.ts';
import { createBackgroundMaintenance } from '../run/episodes/background-maintenance.ts';
import { createEpisodeComparison } from '../run/episodes/episode-comparison.ts';
import { createObjectCheck } from '../run/final/lost-objects.ts';
import { createBulkLoad } from '../run/episodes/bulk-load.ts';
import { withPayloads } from '../payloads/with-payloads.ts';
import { warnOfNoPayloads } from '../plan/plan-payloads.ts';
import type { PlanContext } from '../plan/plan-context.ts';
import type { Plan } from '../plan/plan.ts';
import { type PlanRequest, separateExclusions } from '../plan/plan-request.ts';
import { usedOperations } from '../plan/plan-workload.ts';
import { type LoadedWorkload, loadNemesis } from './user-modules.ts';
import { isPath, type Loaded } from '../../base/modules/user-module.ts';
import { loadRegions } from '../../cluster/regions/load-regions.ts';
import { resolveSubject } from './resolve-subject.ts';
import { isUrl } from '../../cluster/target/address.ts';
import { getSpec } from '../../cluster/target/target-spec.ts';
import { isTemplate } from '../../cluster/target/url-target.ts';
import type { Subject } from '../plan/subject.ts';
import { removeServerSettings } from '../plan/plan-server-settings.ts';
import { openRun } from '../run/start/open-run.ts';
import type { OpenRun } from '../run/run-extension.ts';
import type { Extension, ExtensionFactory } from './extension.ts';
import { holdsUserData } from '../../base/deployment-facts.ts';

export interface TestSetup {
  readonly request: PlanRequest;
  readonly context: PlanContext;
  /** Starts a new cluster, or attaches to the running one that the request names. */
  open(plan: Plan, options: OpenOptions): Promise<OpenRun>;
  readonly extensions: readonly Extension[];
  readonly observeGroups?: Deployment['observeGroups'];
  /** What a run cannot show, because this setup replaces one that did not start. */
  readonly unmet?: readonly Requirement[];
  /** Whether several runs may use one cluster, concurrently or in turn. */
  readonly isolatesRuns: boolean;
  /** Prepares another workload or mode of the same system on real nodes, without probing the runtime again. */
  derive(request: PlanRequest): Promise<TestSetup>;
}

/** Resolves the target, workload and runtime of a request. Throws a `UserError` for unknown names. */
export async function prepareSetup(
  request: PlanRequest & DryRun,
  factories: readonly ExtensionFactory[],
): Promise<TestSetup> {
  rememberSecrets(process.env);
  // An error may name the user's files before the run has a plan.
  rememberPublicParts(
    Object.values(request)
      .flat()
      .filter((value) => typeof value === 'string')
      .join(' '),
  );
  rejectMaskedSecrets([
    // The client for a URL takes a masked password from the environment, but no other secret.
    isUrl(request.address) && request.system === undefined
      ? request.address.replaceAll(/(?<=:|password=)\*{3}/g, '')
      : request.address,
    request.setup,
    ...(request.args ?? []),
  ]);
  const extensions: Extension[] = [];
  for (const create of factories) {
    const extension = await create(request);
    if (extension !== undefined) extensions.push(extension);
    request = { ...request, ...extension?.options };
  }
  request = separateExclusions(request);
  const build = await buildInfo();
  const clusterFlags = request.cluster === undefined ? {} : await readClusterFlags(request.cluster);
  const subject = await resolveWithCluster(request, clusterFlags, extensions);
  rejectUnusedFlags(request, subject);
  rejectUnplacedNodes(request);
  const workload = await resolveWorkload(request, subject, extensions);
  request = await withSurvey(request);
  const companion = extensions.find((each) => each.companion)?.companion;
  const deployment = await (extensions
    .find((each) => each.deploy)
    ?.deploy?.(subject.target, request) ??
    resolveDeployment(request, subject, workload.value, companion));
  if (
    deployment.services === undefined &&
    (request.aim !== undefined || request.spare !== undefined || request.groups !== undefined)
  )
    throw new UserError(
      '--aim, --spare and --group select services, so they need a Compose project, Kubernetes or the processes of a test.',
      'Add --compose FILE or --kubernetes FILE, or remove them.',
    );
  const isRunning =
    request.cluster !== undefined || request.address !== undefined || holdsUserData(deployment);
  const { starter } = deployment;
  const program = isRunning ? undefined : starter && (await subject.findBuild?.(starter));
  const client =
    request.client === undefined || getSpec(subject.target).kind === 'url'
      ? undefined
      : await resolveBin(request.client, '--client');
  const resolved = {
    build,
    workload,
    subject,
    deployment,
    clusterFlags,
    program,
    client,
    extensions,
  };
  // The run name gets a random suffix on a shared cluster, because earlier runs or runs from other machines may have the
  // same process id.
  return createSetup(request, resolved, isRunning ? `-${randomBytes(4).toString('hex')}` : '');
}

async function createSetup(
  request: PlanRequest,
  resolved: ResolvedRequest,
  suffix: string,
): Promise<TestSetup> {
  const { workload, subject, deployment, client, clusterFlags, extensions } = resolved;
  const { starter } = deployment;
  const upgrade = await resolveUpgrade(request, subject, starter);
  const built = await buildContext(request, resolved);
  const warnings = [...(built.warnings ?? []), ...warnOfNoPayloads(request, built)];
  const context = { ...built, warnings, ...given({ upgrade }) };
  const reserve: SpaceReserve = {};
  return {
    request,
    context,
    extensions,
    // A client program chooses its own key names, and a deployment that hermes did not create cannot be replaced.
    isolatesRuns:
      subject.isolatesRuns === true &&
      starter !== undefined &&
      client === undefined &&
      !extensions.some((each) => each.needsOwnCluster) &&
      !holdsUserData(deployment),
    async derive(other) {
      const derived = await resolveWithCluster(other, clusterFlags, extensions);
      return createSetup(
        other,
        {
          ...resolved,
          subject: derived,
          workload: await resolveWorkload(other, derived, extensions),
        },
        suffix,
      );
    },
    observeGroups: async (run) => deployment.observeGroups?.(run + suffix),
    open: async (plan, options) => {
      rejectMaskedSecrets(request.args ?? plan.args ?? []);
      rejectStoreWide(plan, context);
      const traced = options.trace !== false && (await canTrace(subject, starter, options.trace));
      const traceDir = traced ? resolve(options.logDir) : undefined;
      const run = options.run + suffix;
      const sharedWith = options.sharedWith && options.sharedWith + suffix;
      const { build: current, upgrade: next, ...rest } = plan;
      // In an image, the target locates its own executable.
      const usesImages = starter?.usesImages === true;
      const createTarget = (version: Build | undefined, predecessor?: Target): Target =>
        subject.createTarget(
          {
            ...rest,
            ...given({ build: usesImages ? undefined : version }),
            ...(predecessor && removeServerSettings(plan, plan.temporaryKnobs ?? [])),
          },
          { name: run, workload: workload.value, traceDir, predecessor },
        );
      const runTarget = createTarget(current);
      const defaults = plan.temporaryKnobs && createTarget(current, runTarget);
      const replacement: RuntimeOptions['upgrade'] =
        next && (usesImages ? { image: next.path } : { target: createTarget(next) });
      const log = join(options.logDir, 'clients.log');
      const guard = guardSpace(plan, context, runTarget, reserve);
      const clientTarget =
        plan.client === undefined
          ? withPayloads(runTarget, plan.seed, plan.workload.payloads, guard)
          : withClientProgram(runTarget, plan.client, plan.mode?.name, log);
      const settings = { ...options, run, sharedWith, upgrade: replacement, defaults };
      const flags = { ...clusterFlags, ...given(request) };
      return openRun({
        ...options,
        target: clientTarget,
        async attach(start) {
          const attachment = {
            plan,
            flags,
            workload,
            start,
            options: { ...settings, signal: start.signal },
          };
          const attached = await Promise.all(
            extensions.map(async (each) => each.attach?.(attachment)),
          );
          return [
            ...attached,
            guard,
            createObjectCheck(plan, context),
            createBulkLoad(plan, context, runTarget),
            createBackgroundMaintenance(plan),
            createEpisodeComparison(plan, subject.independentKeys),
          ].flatMap((each) => each ?? []);
        },
        open: (target, beforeStart, signal) =>
          deployment.open(plan, target, { ...settings, beforeStart, signal }),
      });
    },
  };
}

function resolveWithCluster(
  request: PlanRequest,
  clusterFlags: ClusterFlags,
  extensions: readonly Extension[],
): Promise<Subject> {
  const complete = {
    ...request,
    ...(request.system === undefined && clusterFlags.address !== undefined && clusterFlags),
    system: request.system ?? clusterFlags.system,
    protocol: request.protocol ?? clusterFlags.protocol,
    isInMemory: clusterFlags.isInMemory,
  };
  return (
    extensions.find((each) => each.resolveSubject)?.resolveSubject?.(complete) ??
    resolveSubject(complete)
  );
}

interface ResolvedRequest {
  readonly build: BuildInfo;
  readonly workload: LoadedWorkload;
  readonly subject: Subject;
  readonly deployment: Deployment;
  readonly clusterFlags: ClusterFlags;
  readonly program: Build | undefined;
  readonly client: string | undefined;
  readonly extensions: readonly Extension[];
}

async function buildContext(request: PlanRequest, resolved: ResolvedRequest): Promise<PlanContext> {
  const { build, workload, subject, deployment, clusterFlags, program, client } = resolved;
  const nemeses = await loadNemeses(request);
  const regions = request.regions === undefined ? undefined : await loadRegions(request.regions);
  const { modes, target } = subject;
  const { name: system, operations, usualNodes, failoverMs, storeWide, panicPatterns } = target;
  return {
    ...build,
    runtime: deployment.runtime,
    system,
    operations: client === undefined ? operations : CLIENT_OPERATIONS,
    modes,
    ...(modes.some(({ name }) => name === clusterFlags.mode) && { mode: clusterFlags.mode }),
    subject,
    capabilities: withExclusions(
      await withNetworkRemedy(deployment.capabilities, request, subject),
      request.excludedFaults,
    ),
    workload: workload.value,
    extensions: resolved.extensions,
    nemeses: new Map([...nemeses].map(([path, { value }]) => [path, value])),
    warnings: [workload, ...nemeses.values()].flatMap(({ warnings = [] }) => warnings),
    ...given({ hosts: request.hosts, target: subject.module, build: program, client }),
    ...given({ panicPatterns, storeWide: holdsUserData(deployment) ? storeWide : undefined }),
    ...given({
      usualNodes,
      failoverMs,
      timeScale: clusterFlags.timeScale,
      module: workload.module,
      checkFiles: workload.checkFiles,
      nodes: deployment.nodes,
      services: deployment.services,
      regions,
    }),
  };
}

async function resolveUpgrade(
  { upgradeTo, compose }: PlanRequest,
  subject: Subject,
  starter: Runtime | undefined,
): Promise<Upgrade | undefined> {
  if (upgradeTo === undefined) return undefined;
  if (starter === undefined || (compose === undefined && subject.findBuild === undefined))
    throw new UserError(
      '--upgrade-to needs a third-party system whose nodes hermes starts.',
      'Add --compose FILE, or --target NAME without --address.',
    );
  return starter.findUpgrade(subject.target, upgradeTo);
}

/** Rejects the flags that would be ignored, because only the client that a URL selects reads them. */
function rejectUnusedFlags(request: PlanRequest, { target, module }: Subject): void {
  const { address, client, ca, cert, key } = request;
  if (getSpec(target).kind === 'url') return;
  // A built-in client would treat a URL as a host name, and send its password to the DNS resolver.
  if (address !== undefined && /[@/]/.test(address) && module === undefined)
    throw new UserError(
      `Invalid --address "${redactAddresses(address)}": expected host:port, not a URL.`,
      'A URL with a scheme selects the client by itself, so use it without --target and --protocol.',
    );
  const flags = given({ ca, cert, key, client: isTemplate(client) ? client : undefined });
  const [unused] = Object.entries(flags);
  if (unused !== undefined)
    throw new UserError(
      `--${unused.join(' ')} requires a URL in --address, without --target.`,
      'For example: --address https://10.0.0.1:8080',
    );
}

/** Rejects `--regions` unless hermes starts numbered nodes, which it can place in regions. */
function rejectUnplacedNodes({ regions, compose, address, cluster }: PlanRequest): void {
  const [flag] = Object.keys(given({ compose, address, cluster }));
  if (regions === undefined || flag === undefined) return;
  const cause =
    flag === 'compose'
      ? 'hermes does not assign the services of a Compose project to regions'
      : 'hermes can delay links only from the start of a cluster that it creates for the run';
  throw new UserError(
    `--regions cannot be combined with --${flag}: ${cause}.`,
    `Remove --regions, or replace --${flag} with --protocol or --target.`,
  );
}

/**
 * Rejects arguments that contain a masked secret. Stored plans and printed commands mask secrets, so they cannot be run
 * unchanged.
 */
function rejectMaskedSecrets(values: readonly (string | undefined)[]): void {
  const masked = values.find((value) => value?.includes(MASK) === true);
  if (masked === undefined) return;
  throw new UserError(
    `"${masked}" contains ${MASK} in place of a secret, which hermes does not store.`,
    `Run the hermes fuzz command that the run printed, with the secret in place of ${MASK}.`,
  );
}

/**
 * Rejects a plan that uses an operation that affects the whole store without `--allow-store-wide`. Every plan is
 * checked, because a stored one has not passed through the planner.
 */
function rejectStoreWide(plan: Plan, { storeWide = [], workload, system }: PlanContext): void {
  const usedNames = usedOperations(workload, plan.workload.mix, false);
  const f = storeWide.find((name) => usedNames.includes(name));
  if (f === undefined || plan.allowStoreWide === true) return;
  throw new UserError(
    `the operation ${f} affects all data in ${system}, not only the keys of this run.`,
    'Leave it out of --mix, or pass --allow-store-wide if the cluster holds nothing of value.',
  );
}

async function loadNemeses({
  nemesis = [],
  objects,
}: PlanRequest): Promise<ReadonlyMap<string, Loaded<Nemesis<Fault>>>> {
  const paths = nemesis
    .flatMap((text) => text.split(','))
    .filter((word) => isPath(word) || objects?.has(word));
  const loaded = await Promise.all(
    paths.map(async (path) => [path, await loadNemesis(path, objects)] as const),
  );
  return new Map(loaded);
}

/** Whether the nodes can be traced. Traces use this machine's clock, so the nodes must run locally. */
async function canTrace(
  subject: Subject,
  runtime: Runtime | undefined,
  wanted: true | 'if possible',
): Promise<boolean> {
  const isRemote = (await runtime?.isRemote()) === true;
  if (!isRemote && subject.gatherTrace !== undefined) return true;
  if (wanted === 'if possible') return false;
  const why = isRemote
    ? "remote nodes do not share this machine's clock"
    : 'third-party systems do not write traces';
  throw new UserError(
    `--trace: ${why}.`,
    'Remove the flag, or test the built-in store on this machine.',
  );
}
