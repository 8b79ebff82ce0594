/** Draws the verdict from the recorded commands and assertions of a test suite. */
import type { History } from '../../history/event.ts';
import type { PropertyResult, Verdict } from '../verdict.ts';
import { listFailures } from './failures.ts';
import {
  type Doubt,
  listSuiteEvents,
  parseCommandKind,
  runsUnderFaults,
  SUITE,
  type SuiteMode,
  type Timed,
} from './suite-events.ts';

interface RecordedSuite {
  readonly mode: SuiteMode;
  /** The names of the template's commands. */
  readonly names: readonly string[];
  readonly commands: readonly Timed<'command'>[];
  readonly assertions: readonly Timed<'assert'>[];
  /** The start of the first fault. */
  readonly faultNs: number | undefined;
  /** It is undefined if the history is incomplete. */
  readonly activeNs: number | undefined;
}

export function checkSuite(history: History): Verdict {
  const suite: RecordedSuite = {
    mode: history.header[SUITE] as SuiteMode,
    names: listSuiteEvents(history, 'template')[0]?.commands ?? [],
    commands: listSuiteEvents(history, 'command'),
    assertions: listSuiteEvents(history, 'assert'),
    faultNs: history.nemesis[0]?.time,
    activeNs: listSuiteEvents(history, 'end')[0]?.activeNs,
  };
  const base = {
    checker: SUITE,
    operations: suite.mode === 'commands' ? suite.commands.length : 0,
    keys: 0,
    properties: [...summarizeCommands(suite), ...summarizeAssertions(suite)],
    onlyProperties: true as const,
  };
  const anomalies = listFailures(history);
  if (anomalies.length > 0) return { ...base, valid: false, anomalies };
  const doubt = listSuiteEvents(history, 'doubt')[0] ?? findUnstarted(suite) ?? findIdleness(suite);
  if (doubt !== undefined)
    return { ...base, valid: 'unknown', reason: doubt.reason, why: doubt.why };
  const weaknesses = listSuiteEvents(history, 'weakness').map(({ why }) => why);
  if (lacksCompletion(suite))
    weaknesses.push('assertions were evaluated, but no driver completed (raise --time-limit)');
  const unchecked = listUnfinishedChecks(suite);
  if (unchecked.length > 0)
    weaknesses.push(
      `${unchecked.join(', ')} never ran to completion (raise --time-limit or --concurrency)`,
    );
  if (base.properties.length === 0) weaknesses.push('no service reported an assertion');
  if (weaknesses.length === 0) return { ...base, valid: true };
  return { ...base, valid: true, weak: true, weakReason: weaknesses.join('; ') };
}

function summarizeCommands({ names, commands }: RecordedSuite): PropertyResult[] {
  return names.map((name) => {
    const figures = { ok: 0, failed: 0, interrupted: 0, unstarted: 0 };
    for (const { outcome } of commands.filter((each) => each.name === name)) figures[outcome] += 1;
    const valid = figures.failed === 0 && (figures.ok > 0 || 'unknown');
    return { name, valid, demands: 'exits with 0', figures, inSuite: 'command' };
  });
}

/** Only the failures are counted, because an SDK reports no more than the first pass of each process. */
function summarizeAssertions({ assertions }: RecordedSuite): PropertyResult[] {
  return Array.from(
    Map.groupBy(assertions, ({ message }) => message),
    ([name, reports]): PropertyResult => {
      const violations = reports.filter(({ outcome }) => outcome === 'violated');
      const failed = violations.length;
      return {
        name,
        valid: failed === 0 && (reports.some(({ outcome }) => outcome === 'held') || 'unknown'),
        demands: (violations[0] ?? reports[0])?.kind ?? '',
        figures: failed > 0 ? { failed } : {},
        inSuite: 'assertion',
      };
    },
  );
}

function findUnstarted({ commands }: RecordedSuite): Doubt | undefined {
  const hasSucceeded = new Set(
    commands.flatMap((each) => (each.outcome === 'ok' ? each.name : [])),
  );
  const command = commands.find(
    ({ name, outcome }) => outcome === 'unstarted' && !hasSucceeded.has(name),
  );
  if (command === undefined) return undefined;
  return {
    reason: 'suite-incomplete',
    why: `${command.name} could not be started in ${command.service}: ${command.error}. A command must be a binary, or a script with Unix line endings whose first line names an installed interpreter.`,
  };
}

/** The endings do not count, because a run has only one of them. */
function listUnfinishedChecks({ names, commands }: RecordedSuite): string[] {
  return names
    .filter((name) => parseCommandKind(name) === 'anytime')
    .filter((name) => !commands.some((each) => each.name === name && each.outcome === 'ok'));
}

/** Returns whether the template has commands that run under faults, of which none completed once the faults had begun. */
function lacksCompletion({ names, commands, faultNs = 0 }: RecordedSuite): boolean {
  return (
    names.some((name) => runsUnderFaults(parseCommandKind(name) ?? 'first')) &&
    !commands.some(
      ({ kind, outcome, timeNs }) => runsUnderFaults(kind) && outcome === 'ok' && timeNs >= faultNs,
    )
  );
}

/** Returns a doubt if the suite checked nothing once the faults had begun. */
function findIdleness(suite: RecordedSuite): Doubt | undefined {
  const { mode, commands, assertions, faultNs, activeNs } = suite;
  if (activeNs === undefined)
    return { reason: 'suite-incomplete', why: 'The run ended before the suite did.' };
  const nothing = (why: string): Doubt => ({ reason: 'nothing-to-check', why });
  const period = faultNs === undefined ? '' : ' after the first fault';
  const wasActive = activeNs > 0 && activeNs >= (faultNs ?? 0);
  const hasEnding = commands.some(({ kind }) => kind === 'eventually' || kind === 'finally');
  if (lacksCompletion(suite) && !(wasActive && hasEnding))
    return nothing(
      `No driver or anytime_ command completed${period}, so the suite checked too little. A command must exit; if it needs longer, raise --suite-timeout.`,
    );
  if (mode !== 'commands' || commands.some(({ kind }) => kind !== 'first')) return undefined;
  if (!assertions.some(({ kind }) => kind === 'always' || kind === 'unreachable'))
    return nothing(
      'No service has a command in /opt/antithesis/test/v1/TEMPLATE/ or reported an "always" or "unreachable" assertion, so the run may have checked nothing. An "unreachable" is invisible until it is reached, unless the program declares it with "hit": false.',
    );
  if (wasActive) return undefined;
  return nothing(
    `The suite has no commands, and its services reported nothing${period}. If its workload starts late, raise --time-limit.`,
  );
}
