/** The summary of a run: what was tested, the operations, the faults, the report's path and commands to paste. */
import { relative } from 'node:path';
import { count, duration, formatBytes, plural } from '../base/format.ts';
import { fromKeys } from '../base/from-keys.ts';
import { findTrace, namesFault } from '../checkers/steps/step-events.ts';
import { describeCoverage } from '../checkers/steps/trace-text.ts';
import { formatEffect } from '../nemesis/effect-text.ts';
import type { FuzzResult } from '../runner/fuzz-types.ts';
import { describePlacement } from '../cluster/regions/regions.ts';
import { formatExitGroup } from '../runner/run/excused-exits.ts';
import type { Results } from '../runner/run/results.ts';
import type { KindAvailability } from '../runner/run/availability.ts';
import { listMaintenanceLines, listStepLines } from './disk-steps.ts';
import { narrowPlan } from '../runner/plan/caveat.ts';
import { describeFailureContext } from './failure-context.ts';
import { describeDeferred, describeOnlineViolation } from './online-check-text.ts';
import { aligned, labelled, labelRows, type Line, wantsColor, withText } from './text.ts';
import { verdictLine, verdictText } from './verdict-text.ts';
import { listServiceFaults } from './service-faults.ts';
import { isLibrary, isUnmanaged } from '../base/deployment-facts.ts';

export interface SummaryOptions {
  /** Whether to add latencies, the effect of each kind of fault, and details about the checker. */
  readonly verbose?: boolean;
  /** A command that a new user could try next. */
  readonly suggestion?: string | undefined;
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
    color: wantsColor(process.stdout, process.env),
    verbose: options.verbose === true,
  });
}

/** Returns the labelled lines of a run's summary, which are printed below the verdict. */
export function runLines(results: Results, { verbose, suggestion }: SummaryOptions = {}): Line[] {
  const directory = formatDirectory(results.files['dir'] ?? '');
  const hasReport = results.files['report'] !== undefined;
  // A failed schedule or trap names its own fault, and is already as small as it can be.
  const isScheduled =
    (results.comparison?.differences.length ?? 0) > 0 ||
    results.anomalies.some((anomaly) => namesFault(findTrace(anomaly)));
  const hasNoFaults = results.steps?.isAlone || (isScheduled && results.faultKinds.length === 0);
  const untested = (results.untested ?? []).filter(
    (each) => verbose || !results.isTest || !DATABASE_FAULTS.includes(each),
  );
  return withText([
    ['caveat', results.valid === false ? undefined : results.caveat],
    ['power loss', describePowerLoss(results)],
    ...logRows(results),
    ['tested', describeTest(results)],
    ['settings', describeKnobs(results)],
    ['upgrade', describeUpgrade(results)],
    ...labelRows('operations', verbose ? latencyTable(results) : outcomeTable(results)),
    ['updates', describeUpdates(results)],
    ['races', describeRaces(results)],
    ...labelRows('errors', listErrors(results, verbose || results.valid !== true ? 3 : 1)),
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
      hasNoFaults ? [] : verbose ? faultTable(results) : summarizeFaults(results),
    ),
    ['handovers', describeHandovers(results)],
    ['episodes', describeEpisodes(results)],
    ['final tour', describeFinalTour(results)],
    ...listStepLines(results.diskSteps, verbose),
    ...listMaintenanceLines(results),
    ['not tested', describeUntested({ ...results, untested })],
    ['longest', describeLongestFaults(results)],
    ['leader', describeLeaderChanges(results)],
    ...labelRows('services', listServiceFaults(results)),
    ...labelRows('kubernetes', listReactions(results, verbose ? Infinity : MAX_REACTIONS)),
    ...listExitRows(results),
    ...labelRows('effects', listEffects(results)),
    ...labelRows(
      'skipped',
      Array.from(
        Map.groupBy(results.skipped, ({ reason }) => reason),
        ([reason, entries]) => `${entries.map(({ kind }) => kind).join(', ')}: ${reason}`,
      ),
    ),
    // The measure leaves out the nodes that a fault affects, which for an application are the only ones.
    ['outage', results.isTest ? undefined : describeOutage(results)],
    ['stall', results.isTest || hasNoFaults ? undefined : describeStall(results)],
    ...(verbose ? detailLines(results) : []),
    ['notes', results.notes.join('; ') || undefined],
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
    ['try next', suggestion],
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
  const { system, build, nodes, services, workload, clients, durationMs } = results;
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
  const name = [system, build?.version].filter(Boolean).join(' ');
  return `${name}, ${where}, ${workload} ${results.isTest ? 'test' : 'workload'}, ${plural(clients, 'client')}, ${duration(durationMs)}`;
}

export function describeKnobs({
  knobs,
  defaults,
}: Pick<Results, 'knobs' | 'defaults'>): string | undefined {
  if (knobs === undefined) return undefined;
  if (defaults === undefined)
    return `${knobs.join(' ')} (from the seed; --no-knobs keeps the defaults)`;
  const { sinceMs, keptKnobs } = defaults;
  const rest = keptKnobs.length === 0 ? 'the defaults' : `only ${keptKnobs.join(' ')}`;
  return `${knobs.join(' ')} (from the seed), and ${rest} after ${duration(sinceMs)}`;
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

const OUTCOME_LABELS = {
  ok: 'succeeded',
  mismatch: 'mismatched',
  fail: 'failed',
  info: 'indeterminate',
} as const;

/**
 * Returns the outcomes to list. `mismatch` is omitted unless it occurred, because only conditional operations can end
 * that way.
 */
function shownOutcomes({ outcomes }: Results): (keyof typeof OUTCOME_LABELS)[] {
  return ['ok', ...(outcomes.mismatch > 0 ? (['mismatch'] as const) : []), 'fail', 'info'];
}

/**
 * Formats the outcome counts with a column per type of operation, so that the table's height does not depend on the
 * workload.
 */
function outcomeTable(results: Results): string[] {
  const entries = Object.entries(results.operations);
  // The verdict lists the commands of a suite.
  if (entries.length === 0 || results.suite === 'commands') return [];
  const header = ['outcome', ...entries.map(([f]) => f)];
  const rows = shownOutcomes(results).map((outcome) => [
    OUTCOME_LABELS[outcome],
    ...entries.map(([, counts]) => count(counts[outcome])),
  ]);
  const table = [header, ...rows];
  const lines = aligned(table, [...header.keys()].slice(1));
  if (!results.isTest || lines.every((line) => labelled(['', line]).length === 1)) return lines;
  // A test may have too many actions for a column each.
  const transposed = header.map((name, i) => [
    i === 0 ? 'action' : name,
    ...rows.map((row) => row[i] ?? ''),
  ]);
  return aligned(transposed, [...table.keys()].slice(1));
}

function latencyTable(results: Results): string[] {
  const entries = Object.entries(results.operations);
  if (entries.length === 0) return [];
  const outcomes = shownOutcomes(results);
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
  return `${count(handovers)} to a new majority that then served an update and a read`;
}

/** A plain run assumes that data on disk survives a power loss, which not every system promises. */
export function describePowerLoss({
  valid,
  faults,
  protocol,
  system,
  seen,
}: Results): string | undefined {
  const loss = faults.find(({ kind, bitten }) => kind === 'power' && bitten);
  const isEarlier = (loss?.startMs ?? Infinity) < (seen?.atMs ?? Infinity);
  if (valid === true || protocol !== '' || !isEarlier) return undefined;
  return `one occurred at ${duration(loss?.startMs ?? 0)}. If ${system} does not promise to survive it, add unable: { power: 'not promised' } to the target.`;
}

export function describeEpisodes({ episodes }: Results): string | undefined {
  if (episodes === undefined || episodes.count === 0) return undefined;
  const { faults, onLeader, whileBusy, removedLeader, catchUps, bulkBytes } = episodes;
  const aim = onLeader === 0 ? '' : `, ${count(onLeader)} of them on the leader`;
  const removal =
    removedLeader === undefined ? '' : `; ${removedLeader ? 'a' : 'no'} leader was removed`;
  const busy = whileBusy === 0 ? 'none of them' : `only ${count(whileBusy)}`;
  const idle = 2 * whileBusy < faults ? `; the system was busy for ${busy}` : '';
  const lags = catchUps === undefined ? '' : `; ${plural(catchUps, 'catch-up')}`;
  const bulk = bulkBytes === undefined ? '' : `; ${formatBytes(bulkBytes)} of large values`;
  return `${count(episodes.count)} with ${plural(faults, 'fault')}${aim}${removal}${lags}${bulk}${idle}`;
}

export function describeFinalTour({ finalTour }: Results): string | undefined {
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

export function describeLongestFaults({ longestFaultMs = {} }: Results): string | undefined {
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

function listErrors({ errors }: Results, limit: number): string[] {
  const rows = errors.slice(0, limit).map((entry) => `${count(entry.count)} × ${entry.error}`);
  const omittedCount = errors.length - limit;
  if (omittedCount > 0) rows.push(`${rows.pop()} (and ${plural(omittedCount, 'other kind')})`);
  return rows;
}

/** Returns the end of each node's log, if the cluster did not recover. */
export function logRows({ logs = {} }: Results): Line[] {
  return Object.entries(logs).flatMap(([node, lines]) => labelRows(`log of ${node}`, lines));
}

function summarizeFaults({ faultKinds, faults }: Results): string[] {
  if (faultKinds.length === 0) return [faults.length === 0 ? 'none' : 'none had started yet'];
  const sum = (field: 'begun' | 'bitten'): string =>
    count(faultKinds.reduce((total, kind) => total + kind[field], 0));
  const kinds = faultKinds.map(({ kind, begun, bitten }) =>
    bitten === begun ? kind : `${kind} (${count(bitten)} of ${count(begun)})`,
  );
  return [`${sum('bitten')} of ${sum('begun')} took effect: ${kinds.join(', ')}`];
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
  if (faultKinds.length === 0) return ['none'];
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
  const names = leaders.map(({ node, of }) => `${node} (${of})`);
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
  const { build, finalReads, finalWrite, epochs } = results;
  const { p99Ms, maxMs } = results.recorder.loopDelay;
  return withText([
    ['executable', build && `${build.path} (sha256 ${build.sha256.slice(0, 12)}…)`],
    ['final write', finalWrite?.node ? `accepted by ${finalWrite.node}` : undefined],
    ['final reads', finalReads > 0 ? `${count(finalReads)}, every key on every node` : undefined],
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
