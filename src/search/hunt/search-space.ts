/** Determines what a hunt may vary for a system, and why it leaves out the rest. */
import type { Mode } from '../../base/mode.ts';
import { UserError } from '../../base/user-error.ts';
import type { Workload } from '../../runner/clients/workload.ts';
import { hasHandovers } from '../../nemesis/fault.ts';
import { placeholderNodes } from '../../nemesis/groups.ts';
import { selectToleratedFaults } from '../../runner/plan/fault-set.ts';
import { makePlan } from '../../runner/plan/make-plan.ts';
import { planMode } from '../../runner/plan/plan-checks.ts';
import { planNodes } from '../../runner/plan/plan-cluster.ts';
import {
  declaresDurability,
  hasDynamicQuorum,
  type PlanContext,
} from '../../runner/plan/plan-context.ts';
import { requireUnsupportedPartition } from '../../runner/plan/plan-faults.ts';
import type { RequiredFault } from '../../runner/requirements/required-faults.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { planTimeUnit } from '../../runner/plan/plan-failover.ts';
import { canSteerLoad } from '../../runner/plan/plan-handovers.ts';
import type { NodeName } from '../../base/operation.ts';
import { allowsShape, type FaultChoice, parseNemesis } from '../../nemesis/nemesis.ts';
import { getKind, SCRIPTED, type Words } from './draw-nemesis.ts';
import { planScriptOptions } from '../../runner/plan/plan-added-faults.ts';
import { listOwnMaintenance, listUnnamedMaintenance } from '../../runner/plan/plan-maintenance.ts';
import { explainNoPayloads } from '../../runner/plan/plan-payloads.ts';
import { isAlreadyRunning, type PlanRequest } from '../../runner/plan/plan-request.ts';
import {
  planMix,
  supportsWorkload,
  usedOperations,
  usesTransactions,
} from '../../runner/plan/plan-workload.ts';
import type { TestSetup } from '../../runner/setup/test-setup.ts';
import { loadWorkload, WORKLOADS } from '../../runner/setup/user-modules.ts';
import { canCheck } from '../../runner/plan/history-header.ts';
import type { ModeChoice, SearchSpace, WorkloadChoice } from './draw-request.ts';
import { selectServerSettings } from '../../runner/plan/plan-server-settings.ts';
import { hasLargeValues } from './large-value-load.ts';
import type { Skipped } from './hunt-result.ts';
import { findSuiteMode } from '../../extensions/suite/extension.ts';
import { given } from '../../base/given.ts';
import { isSqlFile } from '../../extensions/sql/extension.ts';
import { holdsUserData, isSimulated, ownsNodes } from '../../base/deployment-facts.ts';
import { findEnumeration } from '../../runner/plan/run-traits.ts';

export interface Survey {
  readonly space: SearchSpace;
  readonly skipped: readonly Skipped[];
  readonly unsupportedFaults: readonly RequiredFault[];
}

/** A system without modes has the single mode `undefined`. */
type SurveyedMode = ModeChoice & {
  readonly mode: Mode | undefined;
  readonly skipped: readonly Skipped[];
};

/** Throws a `UserError` if no workload can check the system. */
export async function surveySystem(setup: TestSetup, budgetMs?: number): Promise<Survey> {
  const { context, isolatesRuns } = setup;
  if (setup.request.test !== undefined || findSuiteMode(setup.request) === 'commands')
    return surveyTest(setup.request, context, budgetMs);
  const { checkers, model, workload: named } = setup.request;
  const skipped: Skipped[] = [];
  // A checker or a model suits one workload, which is by default the same as in `hermes fuzz`.
  const request = {
    ...limitValueSize(setup.request, context, skipped),
    workload: named ?? ((checkers ?? model) && context.workload.name),
  };
  const isConfigurable = choosesCluster(request);
  // On the user's server, a SQL file runs at that server's default level, which the name of a mode would override.
  const usesServerLevel = !isConfigurable && request.mode === undefined && isSqlFile(named);
  const candidates = selectModes(request, context, isConfigurable, skipped)
    .map((mode) => surveyFaults(mode, request, context))
    .map(({ name, ...rest }): SurveyedMode => ({
      ...rest,
      ...(!usesServerLevel && name && { name }),
    }));
  const tolerant = candidates.filter(({ faults }) => faults.length > 0);
  const modes = tolerant.length > 0 ? tolerant : candidates;
  for (const choice of candidates)
    if (!modes.includes(choice))
      skipped.push({ what: `mode ${choice.name}`, reason: 'it guarantees nothing under faults' });
    else if (request.nemesis === undefined) skipped.push(...choice.skipped);
  const workloads: WorkloadChoice[] = [];
  let plain: Plan | undefined;
  for (const name of request.workload === undefined ? WORKLOADS : [request.workload]) {
    const { value: workload } = await loadWorkload(name, undefined, setup.extensions);
    const { target } = context.subject;
    const withSql = modes.filter(
      ({ mode }) => isSqlFile(name) && ((mode && target.inMode?.(mode.name)) ?? target).sql,
    );
    const usable = withSql.length > 0 ? withSql : modes;
    for (const each of modes.filter((mode) => !usable.includes(mode)))
      skipped.push({ what: `mode ${each.name}`, reason: 'it cannot run a SQL file' });
    const choice = surveyWorkload(name, usable, request, { ...context, workload }, skipped);
    if (choice === undefined) continue;
    workloads.push(choice);
    plain ??= makePlan({ ...request, mode: request.mode ?? choice.modes[0]?.name }, 0, {
      ...context,
      workload,
    });
  }
  if (plain === undefined)
    throw new UserError(
      `no workload can check ${context.system} with these flags.`,
      'Name one with --workload, or remove --mix and --expect.',
    );
  const nodeCounts = isConfigurable ? listNodeCounts(request, context) : [];
  // A single node, or a mode that promises nothing under partitions, would get none on any runtime.
  const capable = {
    ...context,
    capabilities: { ...context.capabilities, partition: true as const },
  };
  const wantsPartitions =
    request.nemesis === undefined &&
    candidates.some(({ mode }) =>
      surveyFaults(mode, request, capable).faults.includes('partition'),
    );
  return {
    space: {
      fixed: request,
      simulated: isSimulated(context),
      sharedLog: context.subject.sharedLog === true,
      failoverMs: planTimeUnit(request, context),
      hasHandovers: hasHandovers(plain.faults),
      isolatesRuns,
      storeWide: context.subject.target.storeWide ?? [],
      nodeCounts,
      workloads,
      plainWorkload: request.workload ?? context.workload.name,
      knobs: isConfigurable ? selectServerSettings(request, context) : {},
      ...given({ steps: surveySteps(nodeCounts, request, context) }),
      largeValueWorkloads: surveyLargeValues(workloads, request, context, skipped),
      // Others may depend on a cluster that was already running, and a guest's only processor would be the limit.
      maySaturate: !isAlreadyRunning(request) && !holdsUserData(context) && !request.exact,
      maintenance: listUnnamedMaintenance(request, context),
    },
    skipped: [...new Map(skipped.map((entry) => [JSON.stringify(entry), entry])).values()],
    unsupportedFaults: [
      ...(wantsPartitions ? requireUnsupportedPartition(context) : []),
      ...(plain.owedFaults ?? []).filter(
        ({ kind, unsupported }) => kind === 'power' && unsupported,
      ),
    ],
  };
}

/** A test file or a suite is the only workload, and has its own default faults. */
function surveyTest(
  request: PlanRequest,
  context: PlanContext,
  budgetMs: number | undefined,
): Survey {
  const { name, mix } = context.workload;
  const plan = makePlan(request, 0, context);
  const faults = [...new Set(plan.faults.map(({ kind }) => kind))];
  const modes = [{ promises: [], faults }];
  const space: SearchSpace = {
    fixed: request,
    simulated: false,
    sharedLog: false,
    failoverMs: planTimeUnit(request, context),
    hasHandovers: false,
    isolatesRuns: false,
    storeWide: [],
    nodeCounts: [],
    workloads: [{ name, operations: Object.keys(mix), mix, transactional: false, modes }],
    knobs: {},
    ...(findSuiteMode(request) === 'commands' && { suiteFaults: faults }),
    test: {
      hasFaults: faults.length > 0,
      hasSteps: findEnumeration(plan, context) !== undefined,
      ...given({ budgetMs }),
    },
  };
  const unsupportedFaults = plan.owedFaults?.filter(({ unsupported }) => unsupported) ?? [];
  return { space, skipped: listSkippedFaults(plan), unsupportedFaults };
}

export function listSkippedFaults({ skipped }: Pick<Plan, 'skipped'>): Skipped[] {
  return skipped.map(({ kind, reason }) => ({ what: `fault ${kind}`, reason }));
}

function choosesCluster({ address, cluster, compose }: PlanRequest): boolean {
  return address === undefined && cluster === undefined && compose === undefined;
}

/** Larger clusters cost more, and few bugs need them. */
function listNodeCounts({ mode }: PlanRequest, context: PlanContext): number[] {
  const { usualNodes = 3 } = context;
  if (isSimulated(context)) return [...Array<number>(16).fill(3), 4, 5, 5];
  if (usualNodes !== 3) return [usualNodes];
  // After an even split, neither half has the quorum, which an operator may have to restore if it follows the membership.
  return hasDynamicQuorum(mode, context) ? [3, 3, 3, 5] : [3, 3, 3, 4, 5];
}

function surveySteps(
  nodeCounts: readonly number[],
  { mode }: PlanRequest,
  context: PlanContext,
): SearchSpace['steps'] {
  const { subject, capabilities } = context;
  if (capabilities.power !== true || !declaresDurability(mode, context)) return undefined;
  // Replicas hide what one node loses, but only the built-in store is known to run with a single node.
  return {
    nodeCounts:
      subject.protocol !== undefined && nodeCounts.length > 0 ? [1, 3] : nodeCounts.slice(0, 1),
  };
}

/** A running cluster may retain the data of every round until it exceeds its quota and rejects all writes. */
function limitValueSize(
  request: PlanRequest,
  context: PlanContext,
  skipped: Skipped[],
): PlanRequest {
  if (!request.valueBytes || !(isAlreadyRunning(request) || holdsUserData(context))) return request;
  skipped.push({
    what: 'large values',
    reason: 'a hunt could fill a cluster that was already running; use hermes fuzz --value-size',
  });
  return { ...request, valueBytes: 0 };
}

/** A deployment that the user has configured may have lower limits, so it gets large-value rounds only with `--value-size`. */
function surveyLargeValues(
  workloads: readonly WorkloadChoice[],
  request: PlanRequest,
  context: PlanContext,
  skipped: Skipped[],
): WorkloadChoice[] {
  const usable = workloads.filter(({ supportsPayloads }) => supportsPayloads);
  if (request.valueBytes && usable.length === 0)
    skipped.push({
      what: 'payloads',
      reason: explainNoPayloads(context) ?? 'no workload has them',
    });
  // A load that was chosen for integers would override the limits of a large-value round.
  const hasFixedLoad = request.ops !== undefined || request.rate !== undefined;
  const isDefault = ownsNodes(context) && !request.exact && !hasFixedLoad;
  const isWanted = request.valueBytes === undefined ? isDefault : hasLargeValues(request);
  if (!isWanted || isAlreadyRunning(request) || holdsUserData(context)) return [];
  // Within the same amount of data, lists allow far fewer operations.
  const withoutLists = usable.filter(({ mix }) => !('append' in mix));
  return withoutLists.length > 0 ? withoutLists : usable;
}

function selectModes(
  request: PlanRequest,
  context: PlanContext,
  isConfigurable: boolean,
  skipped: Skipped[],
): (Mode | undefined)[] {
  const { modes } = context;
  const named = request.mode ?? context.mode;
  // Planning the mode rejects an unknown name.
  planMode(named, context);
  if (named !== undefined) return modes.filter(({ name }) => name === named);
  const explain = (mode: Mode): string | undefined => {
    if (mode !== modes[0] && request.expect !== undefined)
      return '--expect applies to the default mode';
    if (mode !== modes[0] && (request.checkers !== undefined || request.model !== undefined))
      return '--checker and --model apply to the default mode';
    if (mode !== modes[0] && !isConfigurable)
      return 'it may depend on the configuration of your cluster; select it with --mode';
    const { minVersion = '' } = mode;
    const isTooOld =
      context.build?.version?.localeCompare(minVersion, 'en', { numeric: true }) === -1;
    return isTooOld ? `it needs version ${minVersion} or later` : mode.caveat;
  };
  const promised = modes.filter((mode) => explain(mode) === undefined);
  const selected = promised.length > 0 ? promised : [modes[0]];
  for (const mode of modes.filter((each) => !selected.includes(each)))
    skipped.push({ what: `mode ${mode.name}`, reason: explain(mode) ?? '' });
  return selected;
}

function surveyFaults(
  mode: Mode | undefined,
  request: PlanRequest,
  context: PlanContext,
): SurveyedMode {
  const nodes =
    (context.services && placeholderNodes(context.services)) ??
    context.nodes ??
    planNodes(request.nodes ?? context.usualNodes ?? 3);
  const faults = selectToleratedFaults({ ...request, mode: mode?.name }, nodes, context);
  const isNamed = context.modes.length > 1 && request.cluster === undefined;
  // A membership change that does not complete would leave the user's cluster with other members.
  const changesMembers = request.membership !== false && choosesCluster(request);
  return {
    mode,
    ...(isNamed && mode && { name: mode.name }),
    promises: mode?.promises ?? [],
    faults: faults.usable
      .map(({ kind }) => kind)
      .filter((kind) => kind !== 'member' || changesMembers),
    scripted: surveyScripted({ ...request, mode: mode?.name }, faults.usable, nodes, context),
    canRepeatCrashes: canRepeatCrashes(faults.usable, nodes),
    skipped: listSkippedFaults(faults),
  };
}

/** A caveat or an exclusion may rule out just the shapes that this selection needs. */
function canRepeatCrashes(tolerated: readonly FaultChoice[], nodes: readonly NodeName[]): boolean {
  const shape = nodes.length === 1 ? 'all' : 'one';
  return (
    allowsShape(tolerated, { kind: 'kill', shape }) &&
    allowsShape(tolerated, { kind: 'power', shape }) &&
    allowsShape(tolerated, { kind: 'disk', shape: 'slow' })
  );
}

/** These selections name shapes, which would run even if the mode did not tolerate them. */
function surveyScripted(
  request: PlanRequest,
  tolerated: readonly FaultChoice[],
  nodes: readonly NodeName[],
  context: PlanContext,
): Record<string, Words> {
  const options = planScriptOptions(request, context, tolerated);
  if (typeof options === 'string' || nodes.length < 3) return {};
  const hasMaintenance = listOwnMaintenance(request, context).length > 0;
  const isTolerated = ({ kind, shapes }: FaultChoice): boolean =>
    (kind !== 'disk' || hasMaintenance) &&
    shapes.every((shape) => allowsShape(tolerated, { kind, shape }));
  // The power loss only mounts the disks, without which a catch-up has its other events.
  const selections = Object.entries(SCRIPTED).map(([kind, words]): [string, Words] => [
    kind,
    words.filter((word) => options.seesSteps || getKind(word) !== 'power'),
  ]);
  return Object.fromEntries(
    selections.filter(([, words]) => words.length > 0 && parseNemesis(words).every(isTolerated)),
  );
}

/** Returns undefined for a workload that the hunt does not use. One that the user named is always used. */
function surveyWorkload(
  name: string,
  allModes: readonly SurveyedMode[],
  request: PlanRequest,
  context: PlanContext,
  skipped: Skipped[],
): WorkloadChoice | undefined {
  const { workload, operations, storeWide = [] } = context;
  const isNamed = request.workload !== undefined;
  if (
    !isNamed &&
    !(
      supportsWorkload(workload, {
        ...context.subject.target,
        operations,
      }) && fitsFlags(request, context)
    )
  )
    return undefined;
  const modes = allModes.filter(({ mode }) => {
    const reason = explainUnchecked(workload, mode, request);
    if (reason !== undefined && !isNamed) skipped.push({ what: `workload ${name}`, reason });
    return reason === undefined;
  });
  if (modes.length === 0 && !isNamed) return undefined;
  const withheld = request.allowStoreWide === true ? [] : storeWide;
  const weights = Object.entries(planMix(request.mix, workload, context));
  for (const [f] of weights.filter(([each]) => withheld.includes(each)))
    skipped.push({
      what: `operation ${f}`,
      reason: 'it affects the whole store; pass --allow-store-wide to allow it',
    });
  const mix = Object.fromEntries(
    weights.filter(([f, weight]) => weight > 0 && !withheld.includes(f)),
  );
  const transactional = usesTransactions(workload, context);
  return {
    name,
    operations: usedOperations(workload, mix, transactional).filter((f) => operations.includes(f)),
    mix,
    transactional,
    supportsPayloads: explainNoPayloads(context) === undefined,
    isSteerable: canSteerLoad(request, context),
    modes: (modes.length > 0 ? modes : allModes).map(
      ({ mode: _, skipped: __, ...choice }) => choice,
    ),
  };
}

/** Whether the workload accepts the user's flags that refer to operations. */
function fitsFlags(
  { mix, maxTxnLength = 1, nemesisAfter }: PlanRequest,
  context: PlanContext,
): boolean {
  const { workload, subject, operations } = context;
  if (subject.strictWorkloads === true && !workload.needs.every((f) => operations.includes(f)))
    return false;
  const transactional = usesTransactions(workload, context);
  const names = mix?.split(',').map((part) => part.split('=')[0]?.trim() ?? '') ?? [];
  return (
    names.every((f) => f in workload.mix) &&
    (maxTxnLength === 1 || transactional) &&
    (nemesisAfter === undefined ||
      usedOperations(workload, {}, transactional).includes(nemesisAfter))
  );
}

function explainUnchecked(
  workload: Workload,
  mode: Mode | undefined,
  { expect }: PlanRequest,
): string | undefined {
  const promises = expect ?? mode?.promises;
  if (promises !== undefined && !canCheck(workload, promises))
    return `it cannot check ${promises.join(', ')}${expect === undefined ? ` (mode ${mode?.name})` : ''}`;
  return mode?.workloadCaveats?.[workload.name];
}
