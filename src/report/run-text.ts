/** The summary of a run: what was tested, the operations, the faults, the report's path and commands to paste. */
import { relative } from 'node:path';
import { count, duration, formatBytes, plural } from '../base/format.ts';
import { fromKeys } from '../base/from-keys.ts';
import { findTrace, namesFault } from '../checkers/steps/step-events.ts';
import { describeCoverage } from '../checkers/steps/trace-text.ts';
import { formatEffect } from '../nemesis/effect-text.ts';
import type { FuzzResult } from '../runner/fuzz-types.ts';
import { describePlacement } from '../cluster/regions/regions.ts';
import { NOT_SERVED } from '../runner/requirements/required-service.ts';
import { formatExitGroup } from '../runner/run/verdict/excused-exits.ts';
import { isSkipped } from '../runner/run/faults/fault-record.ts';
import type { Results } from '../runner/run/results/results.ts';
import type { KindAvailability } from '../runner/run/outages/availability.ts';
import { selectPassLines } from './brief-summary.ts';
import { listMaintenanceLines, listCrashPointLines } from './disk-operations.ts';
import { narrowPlan } from '../runner/plan/caveat.ts';
import { describeFailureContext } from './failure-context.ts';
import { describeDeferred, describeOnlineViolation } from './online-check-text.ts';
import { aligned, labelled, labelRows, type Line, wantsColor, withText } from './text.ts';
import { verdictLine, verdictText } from './verdict-text.ts';
import { listServiceFaults } from './service-faults.ts';
import { nameSystem } from '../runner/plan/system-name.ts';
import { isLibrary, isUnmanaged } from '../base/deployment-facts.ts';

export interface SummaryOptions {
  /** Whether to print every line. Otherwise the measurements are omitted, and a pass takes eight lines. */
  readonly verbose?: boolean;
  /** The warnings that were printed before the run, which the notes do not repeat. */
  readonly warnings?: readonly string[];
}

/** These faults rarely apply to an application, so only its report lists them as not tested. */
const DATABASE_FAULTS: readonly string[] = ['clock', 'disk', 'power'];

/** Formats a run's seed and verdict as one line, for the output of a batch of runs. */
export function formatRunLine({ verdict, results }: FuzzResult): string {
  return `seed ${results.seed}   ${verdictLine(verdict)}`;
}

export function formatRun(
  { plan, verdict, history, results }: Omit<FuzzResult, 'directory'>,
  options: SummaryOptions = {},
): string {
  return verdictText({
    verdict,
    history,
    context:
      verdict.valid === false
        ? describeFailureContext(narrowPlan(plan, results), verdict.anomalies)
        : [],
    more: runLines(results, options),
    selectPassLines: options.verbose === true ? undefined : selectPassLines,
    color: wantsColor(process.stdout, process.env),
    verbose: options.verbose === true,
  });
}

/** Returns the labelled lines of a run's summary, which are printed below the verdict. */
export function runLines(
  results: Results,
  { verbose, warnings = [] }: SummaryOptions = {},
): Line[] {
  const directory = formatDirectory(results.files['dir'] ?? '');
  const hasReport = results.files['report'] !== undefined;
  // A failed experiment or trigger names its own fault, and is already as small as it can be.
  const isScheduled =
    (results.comparison?.differences.length ?? 0) > 0 ||
    results.anomalies.some((anomaly) => namesFault(findTrace(anomaly)));
  const hasNoFaults = results.steps?.isAlone || (isScheduled && results.faultKinds.length === 0);
  const notes = results.notes.filter((note) => !warnings.includes(note));
  return withText([
    ['caveat', results.valid === false ? undefined : results.caveat],
    ['power loss', describePowerLoss(results)],
    ...logRows(results),
    ['tested', describeTest(results)],
    ['settings', describeServerSettings(results)],
    ['upgrade', describeUpgrade(results)],
    ...labelRows('operations', [
      ...countOperations(results),
      ...(verbose ? latencyTable(results) : []),
    ]),
    ...labelRows('errors', listErrors(results)),
    ...labelRows('shortfall', results.shortfalls ?? []),
    ['interrupted', results.interrupted ? 'only the history up to then was checked' : undefined],
    ['detected', isScheduled ? undefined : describeOnlineViolation(results)],
    ...labelRows(
      'steps',
      results.steps === undefined
        ? []
        : describeCoverage(results.steps, results.valid !== false, !verbose),
    ),
    ...labelRows(
      'faults',
      hasNoFaults ? [] : [summarizeFaults(results), ...(verbose ? faultTable(results) : [])],
    ),
    ['not tested', verbose ? describeUntested(results) : summarizeUntested(results)],
    ...labelRows('services', listServiceFaults(results)),
    ...labelRows('kubernetes', listReactions(results, verbose ? Infinity : MAX_REACTIONS)),
    ...listExitRows(results),
    ...labelRows(
      'skipped',
      Array.from(
        Map.groupBy(results.skipped, ({ reason }) => reason),
        ([reason, entries]) => `${entries.map(({ kind }) => kind).join(', ')}: ${reason}`,
      ),
    ),
    ...(verbose ? detailLines(results) : []),
    ...notes.map((note): Line => ['note', note]),
    ['not removed', results.left.join('; ') || undefined],
    hasReport ? ['report', `${directory}report.html`] : ['files', directory],
    ...labelRows('exact', describeExact(results, directory)),
    ['repeat', results.again],
    isScheduled
      ? [
          'replay',
          results.again.startsWith('hermes replay') ? undefined : `hermes replay ${directory}`,
        ]
      : ['shrink', results.valid === false ? `hermes shrink ${directory}` : undefined],
  ]);
}

/** Returns a directory with a trailing slash, as a relative path if it is below the working directory. */
export function formatDirectory(dir: string): string {
  const path = relative('.', dir);
  return `${path.startsWith('..') ? dir : path || '.'}/`;
}

function describeExact({ exact, traceHash, evidence }: Results, directory: string): string[] {
  if (exact === undefined || traceHash === undefined) return [];
  const { verified, differsAt } = exact;
  if (verified === false)
    return [`no: a replay ${describeDivergence(differsAt ?? null)}; the verdict still holds`];
  const event = evidence.at(-1)?.index;
  return [
    `${verified ? 'a replay was identical' : 'not replayed yet'} (hash ${traceHash})`,
    `hermes replay ${directory}${event === undefined ? '' : ` --shell-at ${event}`}`,
  ];
}

/** `event` is the first one that differs in a replay, or null if none does. */
export function describeDivergence(event: number | null): string {
  return event === null
    ? 'had the same history, but other logs'
    : `differed from event ${event} on`;
}

function describeTest(results: Results): string {
  const { build, nodes, services, workload, clients, durationMs } = results;
  const where =
    services === undefined
      ? describePlacement(nodes.length, results.regions)
      : services.kubernetes
        ? 'on Kubernetes'
        : services.processes
          ? plural(services.processes.ports.length, 'process', 'processes')
          : 'a Compose project';
  if (results.suite === 'commands')
    return `the suite of ${where}, up to ${plural(clients, 'command')} at a time, ${duration(durationMs)}`;
  if (results.isTest && isUnmanaged(results))
    return `${isLibrary(results) ? 'a library' : 'a running service'}, ${workload} test, ${plural(clients, 'client')}, ${duration(durationMs)}`;
  const name = [nameSystem(results), build?.version].filter(Boolean).join(' ');
  return `${name}, ${where}, ${workload} ${results.isTest ? 'test' : 'workload'}, ${plural(clients, 'client')}, ${duration(durationMs)}`;
}

export function describeServerSettings({
  knobs,
  defaults,
}: Pick<Results, 'knobs' | 'defaults'>): string | undefined {
  if (knobs === undefined) return undefined;
  if (defaults === undefined)
    return `${knobs.join(' ')} (server settings chosen by the seed; --no-knobs keeps the defaults)`;
  const { sinceMs, keptKnobs } = defaults;
  const rest = keptKnobs.length === 0 ? 'the defaults' : `only ${keptKnobs.join(' ')}`;
  return `${knobs.join(' ')} (server settings chosen by the seed), and ${rest} after ${duration(sinceMs)}`;
}

/** Describes a rolling upgrade, as in `7.0.15 → 8.8.0: n2 done, n1 failed, n3 not completed`. */
export function describeUpgrade({ upgrade, build, faults }: Results): string | undefined {
  if (upgrade === undefined) return undefined;
  const steps = faults
    .filter(({ kind }) => kind === 'upgrade')
    .map(
      ({ nodes, bitten, error }) =>
        `${nodes.join(' ')} ${error ? 'failed' : bitten ? 'done' : 'not completed'}`,
    );
  const from = upgrade.from ?? build?.version ?? build?.path ?? 'the current build';
  return `${from} → ${upgrade.version ?? upgrade.path}: ${steps.join(', ')}`;
}

/** The verdict also counts the final reads, so they are named here. */
function countOperations({ outcomes, finalReads, suite }: Results): string[] {
  const total = outcomes.ok + outcomes.mismatch + outcomes.fail + outcomes.info;
  // The verdict lists the commands of a suite.
  if (total === 0 || suite === 'commands') return [];
  const reads = finalReads > 0 ? `, followed by ${plural(finalReads, 'final read')}` : '';
  return [`${count(outcomes.ok)} of ${count(total)} succeeded${reads}`];
}

function latencyTable(results: Results): string[] {
  const entries = Object.entries(results.operations);
  if (entries.length === 0) return [];
  // Only conditional operations can end with a mismatch.
  const outcomes = (['ok', 'mismatch', 'fail', 'info'] as const).filter(
    (outcome) => outcome !== 'mismatch' || results.outcomes.mismatch > 0,
  );
  const latency = (ms: number | null): string => (ms === null ? '-' : duration(ms));
  const rows = entries.map(([f, counts]) => [
    f,
    ...outcomes.map((outcome) => count(counts[outcome])),
    latency(counts.p50Ms),
    latency(counts.p99Ms),
  ]);
  return aligned([['name', ...outcomes, 'median', 'p99'], ...rows], [1, 2, 3, 4, 5, 6]);
}

export function describeUpdates({ updates }: Results): string | undefined {
  if (updates === undefined || updates.succeeded === 0) return undefined;
  return `${count(updates.succeeded)} succeeded, of which ${count(updates.contended)} contended with another for a key`;
}

export function describeHandovers({ handovers, fixedLeader }: Results): string | undefined {
  if (handovers === undefined || fixedLeader) return undefined;
  return `${plural(handovers, 'time')}, the partition moved and a new majority served clients`;
}

/** A default run assumes that data on disk survives a power loss, which not every system promises. */
export function describePowerLoss({
  valid,
  known,
  faults,
  protocol,
  system,
  onlineViolation,
  anomalies,
  why,
  stall,
}: Results): string | undefined {
  const loss = faults.find(({ kind, bitten }) => kind === 'power' && bitten);
  const isOutage = (anomalies[0]?.why ?? why)?.startsWith(NOT_SERVED) === true;
  const outageEndMs = isOutage && stall ? stall.startMs + stall.lengthMs : Infinity;
  const isEarlier = (loss?.startMs ?? Infinity) < (onlineViolation?.atMs ?? outageEndMs);
  if (valid === true || known !== undefined || protocol !== '' || !isEarlier) return undefined;
  return `one occurred at ${duration(loss?.startMs ?? 0)}. If ${system} need not survive it, add unable: { power: 'not guaranteed' } to the target.`;
}

export function describeEpisodes({ episodes }: Results): string | undefined {
  if (episodes === undefined || episodes.count === 0) return undefined;
  const { faults, onLeader, whileBusy, removedLeader, catchUps, bulkBytes } = episodes;
  const aim = onLeader === 0 ? '' : `, ${count(onLeader)} of them on the leader`;
  return [
    `${plural(episodes.count, 'period')} with ${plural(faults, 'random fault')}${aim}`,
    removedLeader !== undefined && `${removedLeader ? 'a' : 'no'} leader was removed`,
    catchUps !== undefined && plural(catchUps, 'disturbed catch-up'),
    bulkBytes !== undefined && `${formatBytes(bulkBytes)} of large values were written`,
    2 * whileBusy < faults && `${count(faults - whileBusy)} of the faults began under a light load`,
  ]
    .filter(Boolean)
    .join('; ');
}

export function describeFinalPartitions({ finalTour }: Results): string | undefined {
  return (
    finalTour &&
    `${finalTour.served} of ${plural(finalTour.partitions, 'majority', 'majorities')} served every key`
  );
}

export function describeUntested({
  untested = [],
  faults,
  handovers,
}: Pick<Results, 'untested' | 'handovers'> & {
  readonly faults: readonly Pick<Results['faults'][number], 'kind' | 'shape'>[];
}): string | undefined {
  // Only during handovers does a kill of all nodes imply that the data is durable, and that partitions are possible.
  const isDurable =
    handovers !== undefined && faults.some(({ kind, shape }) => kind === 'kill' && shape === 'all');
  const advice =
    isDurable &&
    untested.includes('power') &&
    '--nemesis partition,pause,power also discards unsynced data';
  return [untested.join(', '), advice].filter(Boolean).join('; ') || undefined;
}

/** Names as much of what was not tested as fits into two lines, or into one if a weakness needs the space. */
function summarizeUntested({ untested = [], isTest, weak }: Results): string | undefined {
  const names = untested
    .filter((each) => !isTest || !DATABASE_FAULTS.includes(each))
    .map((each) => each.replace(/ \(.*/s, ''));
  const texts = names.map((_, omitted) => {
    const listed = names.slice(0, names.length - omitted).join(', ');
    return `${listed}${omitted === 0 ? '' : ` and ${count(omitted)} more`} (see --verbose)`;
  });
  const maxLines = weak === true ? 1 : 2;
  return texts.find((text) => labelled(['', text]).length <= maxLines) ?? texts.at(-1);
}

export function describeLongestFaults({ longestFaultMs }: Results): string | undefined {
  const parts = Object.entries(longestFaultMs).map(([kind, ms]) => `${kind} ${duration(ms)}`);
  return parts.join(', ') || undefined;
}

export function describeLeaderChanges({ leaderChanges, faults }: Results): string | undefined {
  if (leaderChanges === undefined || faults.length === 0) return undefined;
  return leaderChanges === 0 ? 'never changed' : `changed ${plural(leaderChanges, 'time')}`;
}

export function describeRaces({ races }: Pick<Results, 'races'>): string | undefined {
  if (races === undefined) return undefined;
  return `${count(races)} between compare-and-sets that expected the same current value`;
}

export function listExitRows({ excusedExits = [] }: Pick<Results, 'excusedExits'>): Line[] {
  return labelRows('exits', excusedExits.map(formatExitGroup));
}

const MAX_REACTIONS = 6;

export function listReactions({ reactions = [] }: Results, limit = Infinity): string[] {
  const rows = reactions.map(({ timeMs, text }) => `at ${(timeMs / 1000).toFixed(1)} s, ${text}`);
  return rows.length > limit
    ? [...rows.slice(0, limit - 1), `and ${count(rows.length - limit + 1)} more in the report`]
    : rows;
}

const MAX_ERRORS = 3;

function listErrors({ errors }: Results): string[] {
  const rows = errors.slice(0, MAX_ERRORS).map((entry) => `${count(entry.count)} × ${entry.error}`);
  const omittedCount = errors.length - MAX_ERRORS;
  if (omittedCount > 0) rows.push(`${rows.pop()} (and ${plural(omittedCount, 'other kind')})`);
  return rows;
}

/** Returns the end of each node's log, if the cluster did not recover. */
export function logRows({ logs = {} }: Results): Line[] {
  return Object.entries(logs).flatMap(([node, lines]) => labelRows(`log of ${node}`, lines));
}

function summarizeFaults({ faultKinds, faults }: Results): string {
  const skipped = faults.filter(isSkipped).length;
  const skips = skipped === 0 ? '' : `; ${count(skipped)} more skipped to preserve the data`;
  if (faultKinds.length === 0)
    return faults.length === skipped ? `none${skips}` : 'none had started yet';
  const sum = (field: 'begun' | 'bitten'): string =>
    count(faultKinds.reduce((total, kind) => total + kind[field], 0));
  const kinds = faultKinds.map(({ kind, begun, bitten }) =>
    bitten === begun ? kind : `${kind} (${count(bitten)} of ${count(begun)})`,
  );
  return `${sum('bitten')} of ${sum('begun')} took effect: ${kinds.join(', ')}${skips}`;
}

/** The counters that measure the effect of disk faults and power losses. */
const SUMMED_EFFECTS = [
  'bytesDropped',
  'entriesDropped',
  'writesFailed',
  'syncsFailed',
  'syncsDelayed',
];
const MAX_DAMAGED_FILES = 3;

function listEffects({ faults }: Results): string[] {
  const values = (name: string): number[] => faults.map(({ counters }) => counters[name] ?? 0);
  const counters = {
    ...fromKeys(SUMMED_EFFECTS, (name) => values(name).reduce((a, b) => a + b, 0)),
    wallMovedMs: Math.max(0, ...values('wallMovedMs')),
  };
  const damage = faults.flatMap(({ kind, details = [] }) => (kind === 'corrupt' ? details : []));
  const omitted = damage.length - MAX_DAMAGED_FILES;
  return [
    ...(Object.values(counters).some((value) => value > 0) ? [formatEffect({ counters })] : []),
    ...damage.slice(0, MAX_DAMAGED_FILES),
    ...(omitted > 0 ? [`and ${count(omitted)} more`] : []),
  ];
}

function faultTable({ faultKinds }: Results): string[] {
  if (faultKinds.length === 0) return [];
  const rows = faultKinds.map((kind) => [
    kind.kind,
    `${count(kind.bitten)}/${count(kind.begun)}`,
    duration(kind.gapMs),
    describeRecovery(kind),
  ]);
  return aligned([['kind', 'effective', 'outage', 'median recovery'], ...rows], [1, 2]);
}

function describeRecovery(kind: KindAvailability): string {
  const { recoveryMedianMs: median, recoveryWorstMs: worst, unrecovered } = kind;
  return [
    median !== null && duration(median),
    worst !== null && worst !== median && `max ${duration(worst)}`,
    unrecovered > 0 && `${count(unrecovered)} never`,
  ]
    .filter(Boolean)
    .join(', ');
}

/** Describes the longest time for which the clients of a running node got no response. */
export function describeOutage({ service, suite }: Results): string | undefined {
  const { longestGapMs, longestGapNode } = service;
  const clients = longestGapNode === null ? 'clients' : `clients of ${longestGapNode}`;
  return longestGapMs === 0 || suite === 'commands'
    ? undefined
    : `${clients} were not served for up to ${duration(longestGapMs)}`;
}

function describeStall({ stall, faults, suite }: Results): string | undefined {
  if (stall === undefined || suite === 'commands') return undefined;
  const cause = faults.find(({ id }) => id === stall.fault);
  const during = cause === undefined ? '' : `, during ${cause.text}`;
  return `no update succeeded for ${duration(stall.lengthMs)}${during}`;
}

const MAX_LEADERS = 5;

/** Lists the leaders, as in `n1 (term 1), n3 (term 2)`. A long list is reduced to its first and last entries. */
export function leadersText({ leaders = [] }: Pick<Results, 'leaders'>): string | undefined {
  const names = leaders.map(({ node, term }) => `${node} (${term})`);
  if (names.length === 0) return undefined;
  return names.length <= MAX_LEADERS
    ? names.join(', ')
    : `${count(names.length)}, from ${names[0]} to ${names.at(-1)}`;
}

/**
 * The summary mentions the recorder's event loop delay only from this value on, because smaller delays hardly affect
 * the timestamps.
 */
const NOTABLE_DELAY_MS = 20;

function detailLines(results: Results): Line[] {
  const { build, finalWrite, epochs } = results;
  const { p99Ms, maxMs } = results.recorder.loopDelay;
  return withText([
    ['updates', describeUpdates(results)],
    ['races', describeRaces(results)],
    ['handovers', describeHandovers(results)],
    ['episodes', describeEpisodes(results)],
    ['majorities', describeFinalPartitions(results)],
    ...listCrashPointLines(results.diskSteps, true),
    ...listMaintenanceLines(results),
    ['longest', describeLongestFaults(results)],
    ['leader', describeLeaderChanges(results)],
    ...labelRows('effects', listEffects(results)),
    // The measure leaves out the nodes that a fault affects, which for an application are the only ones.
    ['outage', results.isTest ? undefined : describeOutage(results)],
    ['stall', results.isTest ? undefined : describeStall(results)],
    ['executable', build && `${build.path} (sha256 ${build.sha256.slice(0, 12)}…)`],
    ['final write', finalWrite?.node ? `accepted by ${finalWrite.node}` : undefined],
    ['deferred', describeDeferred(results)],
    [
      'views',
      epochs === null || epochs.first === epochs.last
        ? undefined
        : `${plural(epochs.last - epochs.first, 'view change')}, epoch ${epochs.first} to ${epochs.last}`,
    ],
    ['leaders', leadersText(results)],
    [
      'recorder',
      p99Ms < NOTABLE_DELAY_MS
        ? undefined
        : `event loop delay p99 ${duration(p99Ms)}, max ${duration(maxMs)} (this machine is busy)`,
    ],
  ]);
}
