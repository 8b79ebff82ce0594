/**
 * Builds `results.json`, which `hermes fuzz --json` also prints: the verdict and the metrics of one run, as plain data.
 */
import type { ExperimentCoverage } from '../../../checkers/steps/step-events.ts';
import type { NodeName } from '../../../base/operation.ts';
import type { Verdict } from '../../../checkers/verdict.ts';
import { countRaces } from '../../clients/count-races.ts';
import { type Fault, hasHandovers, nameKind } from '../../../nemesis/fault.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import type { RunDirectory } from '../../../history/store.ts';
import {
  type ExitGroup,
  groupExits,
  listLostHosts,
  type LostHost,
} from '../verdict/excused-exits.ts';
import { listFaultsUnderLoad, type RunRecord } from '../run-record.ts';
import type { DiskCoverage } from '../../../nemesis/disk-coverage.ts';
import { type FaultRecord, formatFaultRecord, measureFaultMs } from '../faults/fault-record.ts';
import { countEpisodes, type EpisodeResults, findDefaultsNs } from '../episodes/episodes.ts';
import { countHandovers } from '../faults/conditions/takeover.ts';
import { given } from '../../../base/given.ts';
import { type FailoverResults, findCaveat, type NarrowedPlan } from '../../plan/caveat.ts';
import { addStartedKinds } from '../../requirements/required-faults.ts';
import type { NodeConfiguration } from '../../../cluster/system.ts';
import type { Plan } from '../../plan/plan.ts';
import {
  type FaultAvailability,
  type KindAvailability,
  measureAvailability,
  availabilityByKind,
} from '../outages/availability.ts';
import type { OperationMetrics } from '../load/tally.ts';
import {
  evidenceOf,
  type VerdictDocument,
  verdictPart,
} from '../../../checkers/analyze/verdict-document.ts';
import { listWorkloadEvents } from '../../clients/send.ts';
import { createClassifier } from '../../clients/updates.ts';
import type { Workload } from '../../clients/workload.ts';
import { type UpdateStall, findRefusals, findUpdateStall } from '../outages/long-outage.ts';
import type { UpdateCounts } from '../load/count-updates.ts';
import type { SuiteMode } from '../../../checkers/suite/suite-events.ts';

export interface FaultResult
  extends
    Pick<Fault, 'id' | 'kind' | 'shape'>,
    Pick<
      FaultRecord,
      | 'nodes'
      | 'links'
      | 'bitten'
      | 'counters'
      | 'details'
      | 'step'
      | 'maintenance'
      | 'startedBy'
      | 'endedBy'
      | 'hitsLeader'
    > {
  /** A description such as `partition halves {n1 n2 | n3}`. */
  readonly text: string;
  /** The time at which the fault started, relative to the start of the run, or null if it never started. */
  readonly startMs: number | null;
  readonly stopMs: number | null;
  /** The longest outage for clients of running nodes during the fault, or null if it never started. */
  readonly gapMs: number | null;
  /** The time from the end of the fault until all nodes served again, or null if that was not observed. */
  readonly recoveryMs: number | null;
  readonly error?: string;
}

/** The delay of the recorder's event loop, which bounds the accuracy of its timestamps. */
export interface LoopDelay {
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
}

/** The first violation that the online check detected. */
export interface OnlineViolationResult {
  /** The time of detection, relative to the start of the run. */
  readonly atMs: number;
  /** The operation whose invocation or completion proved the violation. */
  readonly f: string;
  readonly key: number | string | null;
  readonly event: number;
  /** Whether the run was stopped because of the violation (`--stop-on-violation`). */
  readonly stopped: boolean;
  /** Set if an observation of the key violated an assertion. */
  readonly isAssertion?: true;
}

type PlanFields =
  | 'seed'
  | 'system'
  | 'build'
  | 'protocol'
  | 'bugs'
  | 'runtime'
  | 'hosts'
  | 'services'
  | 'upgrade'
  | 'nodes'
  | 'regions';

export interface Results
  extends
    VerdictDocument,
    FailoverResults,
    Pick<Plan, PlanFields | 'owedFaults' | 'skipped' | 'knobs'> {
  readonly workload: string;
  /** Set if the workload is a test file. */
  readonly isTest?: true;
  /** The command line of the first node, with secrets masked, if the run has started a third-party server. */
  readonly serverCommand?: string;
  /** The command line and the configuration files of each initial node, if the run has started third-party servers. */
  readonly servers?: readonly NodeConfiguration[];
  /** The signatures of a failed run, if `--known` lists all of them. */
  readonly known?: readonly string[];
  /** How a test suite took part in the run. */
  readonly suite?: SuiteMode;
  readonly clients: number;
  readonly durationMs: number;
  /** Whether the user stopped the run early. */
  readonly interrupted: boolean;
  /** The outcomes of the workload's operations, excluding the final reads. */
  readonly outcomes: Readonly<Record<'ok' | 'mismatch' | 'fail' | 'info', number>>;
  /** The updates of the run, and how many of them contended for a key, if they were counted. */
  readonly updates?: UpdateCounts;
  /** The duration of the longest effective fault of each kind. */
  readonly longestFaultMs: Readonly<Record<string, number>>;
  /** How often the leader changed. It is absent if the system reports no leader. */
  readonly leaderChanges?: number;
  /** The successive leaders that the target's `leader` named. It is asked once per second. */
  readonly polledLeaders?: RunRecord['polledLeaders'];
  /** With `--races`, how often concurrent compare-and-sets expected the same current value. */
  readonly races?: number;
  /** The number of final reads, which cover every key on every node after healing. */
  readonly finalReads: number;
  /** The final write that tests recovery, if the run performed one. */
  readonly finalWrite?: RunRecord['finalWrite'];
  /** The final partitions, which `faults` includes, and how many of their majorities served every key. */
  readonly finalTour?: { readonly partitions: number; readonly served: number };
  readonly operations: Readonly<Record<string, OperationMetrics>>;
  /** Client errors, most frequent first. `#` stands for a number that varies. */
  readonly errors: readonly { readonly error: string; readonly count: number }[];
  readonly faults: readonly FaultResult[];
  /** The handovers after which an update and a read succeeded, if the schedule has any. */
  readonly handovers?: number;
  readonly episodes?: EpisodeResults;
  /** If the nodes were restarted without some server settings, the time of that restart and those that stayed. */
  readonly defaults?: { readonly sinceMs: number; readonly keptKnobs: readonly string[] };
  /** The maintenance operations that ran in the background. */
  readonly maintenance?: RunRecord['maintenance'];
  /** Set if the system has no failover, so that none of its handovers counts. */
  readonly fixedLeader?: true;
  /** The fault metrics, aggregated by kind. */
  readonly faultKinds: readonly KindAvailability[];
  /** What the experiments on an application's steps have covered. */
  readonly steps?: ExperimentCoverage;
  /** With `--nemesis steps`, how often each disk operation was seen, and how often a node was crashed before it. */
  readonly diskSteps?: DiskCoverage;
  /** For a pass, the faults that it left out, such as `restart of redis` or `clock`. */
  readonly untested?: readonly string[];
  readonly service: { readonly longestGapMs: number; readonly longestGapNode: NodeName | null };
  /** The longest time for which updates were waiting and none succeeded. A run without updates lacks it. */
  readonly stall?: UpdateStall;
  /** The first and last view epochs that nodes reported, or null if none did. */
  readonly epochs: { readonly first: number; readonly last: number } | null;
  /** The leaders in order, each with its term (`term 3`), if the nodes report them. */
  readonly leaders?: readonly { readonly node: NodeName; readonly term: string }[];
  readonly recorder: { readonly loopDelay: LoopDelay };
  /** For a simulated or exact run, a hash of all its events. Equal plans give equal hashes. */
  readonly traceHash?: string;
  /** With `--exact`, whether a replay was identical, or null if there was none, and the first event that differed. */
  readonly exact?: { readonly verified: boolean | null; readonly differsAt?: number | null };
  /** The violation that the online check detected, if any. */
  readonly onlineViolation: OnlineViolationResult | null;
  /** The checks and keys that the online check deferred to the final check, with the reasons. */
  readonly deferredChecks: readonly string[];
  readonly notes: readonly string[];
  /** The requested count and rate of operations, if the run did not reach them. */
  readonly shortfalls?: readonly string[];
  /** The exits that did not count as crashes, if there were any. */
  readonly excusedExits?: readonly ExitGroup[];
  /** The hosts that became unreachable during the run, with their nodes. */
  readonly lostHosts?: readonly LostHost[];
  /** What Kubernetes did during the run, such as restarting a container or replacing a pod. */
  readonly reactions?: RunRecord['reactions'];
  /** The last lines of each node's log, if the cluster did not recover. */
  readonly logs?: Readonly<Record<NodeName, readonly string[]>>;
  /** The resources that could not be cleaned up. */
  readonly left: readonly string[];
  readonly files: Readonly<Record<string, string>>;
  /** The command that repeats the run. */
  readonly again: string;
}

/** The subset of the results that summaries need. */
export type RunOutcome = Pick<
  Results,
  | 'seed'
  | 'system'
  | 'workload'
  | 'durationMs'
  | 'valid'
  | 'reason'
  | 'why'
  | 'weakReason'
  | 'known'
  | 'anomalies'
  | 'again'
  | 'comparison'
  | 'consistency'
  | 'remainder'
>;

export interface ResultParts {
  readonly plan: NarrowedPlan;
  readonly verdict: Verdict;
  readonly runRecord: RunRecord;
  readonly events: readonly HistoryEvent[];
  readonly workload: Pick<Workload, 'isUpdate'>;
  readonly loopDelay: LoopDelay;
  readonly traceHash?: string | undefined;
  readonly directory: RunDirectory;
  readonly again: string;
  readonly left: readonly string[];
  readonly logs?: Results['logs'];
  readonly untested?: Results['untested'];
  readonly shortfalls?: Results['shortfalls'];
  readonly fixedLeader?: boolean | undefined;
  readonly servers?: Results['servers'];
  readonly known?: Results['known'];
}

export function makeResults(parts: ResultParts): Results {
  const { plan, verdict, runRecord, directory, shortfalls = [] } = parts;
  const events = listWorkloadEvents(parts.events);
  const excusedExits = groupExits(runRecord.excusedExits);
  const lostHosts = listLostHosts(runRecord.excusedExits ?? []);
  const lostNodes = lostHosts.flatMap(({ nodes }) => nodes);
  const isOnLiveHost = ({ node = '' }: { readonly node?: NodeName }): boolean =>
    !lostNodes.includes(node);
  const { tally, tour } = runRecord;
  const underLoad = listFaultsUnderLoad(runRecord);
  const faults = [...underLoad, ...(tour?.faults ?? [])];
  // The final partitions abandon reads and leave nodes without requests, so they would distort the outages.
  const partitionsNs = tour?.faults[0]?.startNs ?? Infinity;
  const liveEvents = events.filter((event) => isOnLiveHost(event) && event.time < partitionsNs);
  const service = measureAvailability(
    plan.leaderOnly ? mergeNodes(plan, liveEvents, underLoad) : liveEvents,
    underLoad,
    runRecord.changes.filter(isOnLiveHost),
  );
  const classify = createClassifier(parts.workload, events);
  return {
    ...verdictPart(verdict),
    evidence: verdict.valid === false ? evidenceOf(verdict.anomalies, parts.events) : [],
    ...given({ caveat: findCaveat(plan, verdict.valid === false ? verdict.anomalies : []) }),
    ...given({ noFailover: plan.noFailover }),
    seed: plan.seed,
    workload: plan.workload.name,
    system: plan.system,
    ...(plan.build !== undefined && { build: plan.build }),
    ...given({ serverCommand: parts.servers?.[0]?.command, servers: parts.servers }),
    ...given({ known: parts.known }),
    protocol: plan.protocol,
    bugs: plan.bugs,
    runtime: plan.runtime,
    ...(plan.hosts !== undefined && { hosts: plan.hosts }),
    nodes: plan.nodes,
    ...given({ services: plan.services, upgrade: plan.upgrade, knobs: plan.knobs }),
    ...(plan.regions !== undefined && { regions: plan.regions }),
    clients: plan.clients.count,
    durationMs: Math.round(runRecord.durationNs / 1e6),
    interrupted: runRecord.interrupted,
    outcomes: tally.outcomes,
    longestFaultMs: measureLongestFaults(runRecord.faults),
    ...given({ updates: runRecord.updates, leaderChanges: runRecord.leaderChanges }),
    ...given({ polledLeaders: runRecord.polledLeaders }),
    ...given({ races: plan.clients.races && countRaces(events) }),
    finalReads: events.filter(({ type }) => type === 'invoke').length - tally.invoked,
    ...given({ finalWrite: runRecord.finalWrite }),
    ...(tour && { finalTour: { partitions: tour.faults.length, served: tour.served } }),
    operations: tally.metrics(),
    errors: [...tally.errors]
      .map(([error, count]) => ({ error, count }))
      .sort((a, b) => b.count - a.count),
    faults: faults.map((record) => faultResult(record, plan.nodes, service.faults)),
    faultKinds: availabilityByKind(faults, service),
    ...given({
      owedFaults: addStartedKinds(plan.owedFaults, runRecord.faults),
      diskSteps: runRecord.diskSteps,
    }),
    skipped: plan.skipped,
    service: { longestGapMs: service.longestGapMs, longestGapNode: service.longestGapNode || null },
    ...(hasHandovers(plan.faults) && { handovers: countHandovers(runRecord.faults) }),
    ...(hasHandovers(plan.faults) && parts.fixedLeader && { handovers: 0, fixedLeader: true }),
    ...given({
      episodes: countEpisodes(runRecord.faults, runRecord.bulkBytes),
      defaults: describeDefaults(plan, runRecord),
    }),
    ...(plan.maintenance && { maintenance: runRecord.maintenance }),
    ...given({ stall: findUpdateStall(plan, liveEvents, underLoad, classify) }),
    ...listViewChanges(runRecord),
    recorder: { loopDelay: parts.loopDelay },
    ...(parts.traceHash !== undefined && { traceHash: parts.traceHash }),
    onlineViolation: describeViolation(runRecord),
    deferredChecks: runRecord.deferredChecks,
    notes: runRecord.notes,
    ...(shortfalls.length > 0 && { shortfalls }),
    ...(excusedExits.length > 0 && { excusedExits }),
    ...(lostHosts.length > 0 && { lostHosts }),
    ...given({ logs: parts.logs, untested: parts.untested, reactions: runRecord.reactions }),
    left: parts.left,
    files: {
      dir: directory.dir,
      plan: directory.plan,
      history: directory.history,
      results: directory.results,
      events: directory.events,
      nodes: directory.nodes,
    },
    again: parts.again,
  };
}

function describeDefaults(
  { knobs = [], temporaryKnobs = [] }: Plan,
  { faults }: RunRecord,
): Results['defaults'] {
  const sinceNs = findDefaultsNs(faults);
  if (sinceNs === undefined) return undefined;
  const keptKnobs = knobs.filter((serverSetting) => !temporaryKnobs.includes(serverSetting));
  return { sinceMs: Math.round(sinceNs / 1e6), keptKnobs };
}

/** If only the leader serves, the system is available while any node is, so all nodes count as one without a name. */
function mergeNodes(
  plan: Plan,
  events: readonly HistoryEvent[],
  faults: readonly FaultRecord[],
): HistoryEvent[] {
  const refusals = findRefusals(plan, events, faults);
  return events.filter((event) => !refusals.has(event)).map((event) => ({ ...event, node: '' }));
}

function measureLongestFaults(faults: readonly FaultRecord[]): Record<string, number> {
  const longest: Record<string, number> = {};
  for (const record of faults.filter(({ bitten }) => bitten)) {
    const kind = nameKind(record.fault);
    longest[kind] = Math.max(longest[kind] ?? 0, measureFaultMs(record));
  }
  return longest;
}

function describeViolation({
  violation,
}: Pick<RunRecord, 'violation'>): OnlineViolationResult | null {
  if (violation === undefined) return null;
  const { key = null, invoke, timeNs, stopped, isAssertion } = violation;
  return {
    atMs: Math.round(timeNs / 1e6),
    f: invoke.f,
    key,
    event: invoke.index,
    stopped,
    ...given({ isAssertion }),
  };
}

export function listViewChanges(runRecord: RunRecord): Pick<Results, 'epochs' | 'leaders'> {
  return { epochs: epochRange(runRecord), ...listLeaders(runRecord) };
}

function listLeaders({ changes }: RunRecord): Pick<Results, 'leaders'> {
  const leaders = changes.flatMap((change) =>
    change.type === 'role' && change.of !== undefined
      ? [{ node: change.node, term: change.of }]
      : [],
  );
  return leaders.length === 0 ? {} : { leaders };
}

function epochRange({ changes }: Pick<RunRecord, 'changes'>): Results['epochs'] {
  const epochs = changes.flatMap((change) =>
    // Epoch 0 means that the node has not learned a view yet.
    change.type === 'view' && change.epoch > 0 ? [change.epoch] : [],
  );
  epochs.sort((a, b) => a - b);
  return epochs.length === 0 ? null : { first: epochs[0] as number, last: epochs.at(-1) as number };
}

function faultResult(
  record: FaultRecord,
  nodes: readonly NodeName[],
  service: Readonly<Record<number, FaultAvailability>>,
): FaultResult {
  const { fault, startNs, stopNs, bitten, counters, links, error } = record;
  const ms = (ns: number | undefined): number | null =>
    ns === undefined ? null : Math.round(ns / 1e4) / 100;
  return {
    id: fault.id,
    kind: fault.kind,
    shape: fault.shape,
    text: formatFaultRecord(record, nodes),
    nodes: record.nodes,
    links,
    startMs: ms(startNs),
    stopMs: ms(stopNs),
    bitten,
    counters,
    ...given({ details: record.details, step: record.step, maintenance: record.maintenance }),
    ...given({
      startedBy: record.startedBy,
      endedBy: record.endedBy,
      hitsLeader: record.hitsLeader,
    }),
    gapMs: service[fault.id]?.gapMs ?? null,
    recoveryMs: service[fault.id]?.recoveryMs ?? null,
    ...(error !== undefined && { error }),
  };
}
