/**
 * Combines the verdict on a history with everything else that happened in the run. A node that crashed or panicked
 * makes the run invalid. An operation that never got a response, a cluster that lost its data or did not recover, or an
 * unmet obligation makes it unknown. Invalid outranks unknown, which outranks valid. If the
 * cluster's supervisor exited during the run, the verdict is unknown whatever was seen.
 */
import { capitalize, duration, formatSeconds } from '../../base/format.ts';
import { formatCrash, maskDetail, maskNumbers } from '../../checkers/signature.ts';
import type { Anomaly, Verdict } from '../../checkers/verdict.ts';
import type { Plan } from '../plan/plan.ts';
import type { Span } from '../plan/sim-conditions.ts';
import { UNSCALED_ROUND_TRIP_MS, longestRoundTripMs } from '../../cluster/regions/regions.ts';
import type { InternalViolation, Crash } from './run-record.ts';
import {
  allLost,
  checkersDisagree,
  type RunEvents,
  supervisorExited,
  livelock,
  lostItsPort,
  noResponse,
  notRecovered,
  notReplicated,
  notServed,
  notUpgraded,
  notWritable,
  podsNotRecovered,
  portTaken,
  type RecoveryEvents,
  wrongResponse,
} from './unknown-reasons.ts';
import type { Panic } from './panics.ts';
import { given } from '../../base/given.ts';
import { qualifyVerdict } from '../obligations/obligation.ts';
import { listUnmet, type Requirements } from './run-obligations.ts';

export interface RunVerdictOptions extends Requirements {
  /**
   * Whether a key that is not served after healing makes the run invalid rather than unknown. It is set for simulated
   * runs, in which only the replicas themselves can be the cause.
   */
  readonly mustServe?: boolean;
  /** The panics found in the nodes' logs. */
  readonly panics?: readonly Panic[];
  /** The anomaly of an outage that exceeds `--max-outage`. */
  readonly outage?: Anomaly | undefined;
}

/**
 * Returns whether a run must recover after its faults. A simulated one must, unless `--time-scale` has made its timeouts
 * too short for its latencies, in which case no protocol makes progress.
 */
export function mustServe({
  sim,
  regions,
  timing,
}: Pick<Plan, 'sim' | 'regions' | 'timing'>): boolean {
  if (sim === undefined) return false;
  const longestMs = ([from, over]: Span): number => (from + over) / 1000;
  const localMs = 2 * longestMs(sim.link.us) + longestMs(sim.fsyncUs);
  const roundTripMs = Math.max(localMs, regions === undefined ? 0 : longestRoundTripMs(regions));
  return roundTripMs <= UNSCALED_ROUND_TRIP_MS * timing.scale;
}

export function decideRunVerdict(
  historyVerdict: Verdict,
  run: RunEvents,
  options: RunVerdictOptions,
): Verdict {
  return qualifyVerdict(addRunEvents(historyVerdict, run, options), listUnmet(run, options));
}

function addRunEvents(
  historyVerdict: Verdict,
  run: RunEvents,
  options: RunVerdictOptions,
): Verdict {
  const {
    checker,
    operations,
    keys,
    checkMs,
    consistency,
    properties,
    onlyProperties,
    comparison,
  } = historyVerdict;
  const optionalFields = given({ checkMs, consistency, properties, onlyProperties, comparison });
  const common = { checker, operations, keys, ...optionalFields };
  if (run.gone !== undefined) return { ...common, valid: 'unknown', ...supervisorExited(run.gone) };
  const { panics = [] } = options;
  const crashes = run.crashes.filter((crash) => !lostItsPort(crash));
  const anomalies = [
    ...collectAnomalies(historyVerdict, run),
    ...crashes.map((crash) => crashAnomaly(crash, panics)),
    ...panics
      .filter(({ node }) => !run.crashes.some((crash) => crash.node === node))
      .map(panicAnomaly),
    ...(run.broken === undefined || run.broken.kind === 'livelock'
      ? []
      : [internalAnomaly(run.broken)]),
    ...(options.outage === undefined ? [] : [options.outage]),
  ];
  if (anomalies.length > 0) return { ...common, valid: false, anomalies };
  if (run.broken !== undefined) return { ...common, valid: 'unknown', ...livelock(run.broken) };
  const dataLoss = allLost(run);
  const stuck =
    dataLoss === undefined && options.mustServe === true ? stuckAnomaly(run) : undefined;
  if (stuck !== undefined) return { ...common, valid: false, anomalies: [stuck] };
  if (dataLoss !== undefined) return { ...common, valid: 'unknown', ...dataLoss };
  // A broken client or a port conflict explains why the checker had nothing to check, so it takes precedence over the
  // checker's reason.
  const cause = wrongResponse(run) ?? portTaken(run) ?? noResponse(run);
  if (cause !== undefined) return { ...common, valid: 'unknown', ...cause };
  if (historyVerdict.valid === 'unknown') {
    // A checker that lacks the final reads cannot say why they failed.
    const outage =
      historyVerdict.reason === 'not-applicable' && (notRecovered(run) ?? notServed(run));
    return outage ? { ...common, valid: 'unknown', ...outage } : historyVerdict;
  }
  if (run.violation !== undefined) return { ...common, valid: 'unknown', ...checkersDisagree(run) };
  const reason =
    notUpgraded(run) ??
    podsNotRecovered(run) ??
    notRecovered(run) ??
    notWritable(run) ??
    notServed(run) ??
    notReplicated(run);
  return reason === undefined ? historyVerdict : { ...common, valid: 'unknown', ...reason };
}

/** Returns the anomalies of the final check or, if it was undecided, the violation that the online check found. */
function collectAnomalies(historyVerdict: Verdict, { violation }: RunEvents): readonly Anomaly[] {
  if (historyVerdict.valid === false) return historyVerdict.anomalies;
  if (historyVerdict.valid !== 'unknown' || violation === undefined || violation.isAssertion)
    return [];
  const { key, invoke } = violation;
  return [
    {
      type: 'nonlinearizable',
      ...(key !== undefined && { key }),
      why: `The online check found no valid order for ${key === undefined ? 'the history' : `key ${key}`} up to the operation of event ${invoke.index}. The final check could not produce smaller evidence: ${historyVerdict.why}`,
      operations: [invoke.index],
    },
  ];
}

function crashAnomaly(
  { node, code, signal, log, timeNs, closedMs }: Crash,
  panics: readonly Panic[],
): Anomaly {
  const exitStatus = signal === null ? `with code ${code}` : `on ${signal}`;
  const [form, event] =
    closedMs === undefined
      ? [
          `exited ${exitStatus}`,
          `exited unexpectedly ${exitStatus}, ${formatSeconds(timeNs, 1)} into the run.`,
        ]
      : [
          'closed its port',
          `closed its port ${formatSeconds(timeNs - closedMs * 1e6, 1)} into the run, and did not reopen it within ${duration(closedMs)}. Its command kept running, as a file watcher does after a crash.`,
        ];
  const panic = panics.find((each) => each.node === node);
  const lines = panic?.excerpt ?? log;
  const evidence = panic === undefined ? quoteLog(log) : ` ${panicText(panic)}`;
  return {
    type: 'crash',
    form:
      panic === undefined
        ? formatCrash(form, signal === null ? findRootCause(log) : undefined)
        : formatPanicForm(panic, panic.isFatalLine ? form : undefined),
    why: `${node} ${event}${evidence}`,
    operations: [],
    detail: { node, code, signal, log: lines, fatalLine: panic?.line ?? null },
  };
}

/** A Java server exits with the same code after any uncaught exception, which only the root cause tells apart. */
function findRootCause(log: readonly string[]): string | undefined {
  const [, cause] = /^Caused by: (.+)/.exec(findException(log) ?? '') ?? [];
  return cause && maskDetail(cause);
}

/** A stack trace follows the line that names an uncaught exception. */
function findException(log: readonly string[]): string | undefined {
  return log.findLast((line) =>
    /^(?:Exception in thread |Caused by: |[\w.]*(?:Error|Exception|error)\b.*:)/.test(line),
  );
}

function quoteLog(log: readonly string[]): string {
  const exception = findException(log);
  const last = log.at(-1) ?? '';
  if (exception !== undefined && exception !== last) return ` Its last error: ${exception}`;
  return last && ` The last line of its log: ${last}`;
}

function panicAnomaly(panic: Panic): Anomaly {
  const { node, line, excerpt } = panic;
  return {
    type: 'panic',
    form: formatPanicForm(panic),
    why: `${panicText(panic)} (If such lines are expected, replace the patterns with --panic-pattern.)`,
    operations: [],
    detail: { node, line, log: excerpt },
  };
}

function formatPanicForm(
  { excerpt, detail }: Panic,
  header: string = maskNumbers(excerpt[0] ?? ''),
): string {
  return formatCrash(header, detail && maskDetail(detail));
}

function panicText({ node, line, excerpt, detail }: Panic): string {
  return `Line ${line} of nodes/${node}.log reports a panic: ${formatCrash(excerpt[0] ?? '', detail)}`;
}

function internalAnomaly({ kind, name, text, means, timeNs }: InternalViolation): Anomaly {
  if (kind === 'progress')
    return {
      type: 'stuck',
      form: 'request without a response',
      why: `${text}, although all faults were healed and every node was serving.`,
      operations: [],
      detail: { reason: 'no-response' },
    };
  const timeText = `${formatSeconds(timeNs)} into the run`;
  const consequence = means === undefined ? '' : `${capitalize(means)}. `;
  return {
    type: kind === 'invariant' ? 'invariant' : 'crash',
    form: kind === 'invariant' ? name : maskNumbers(text),
    why:
      kind === 'invariant'
        ? `${consequence}The invariant ${name} does not hold, ${timeText}: ${text}.`
        : `A replica's state machine threw an error, ${timeText}: ${text}`,
    operations: [],
    detail: { name },
  };
}

/** Returns an anomaly if a node or a key is still unavailable after all faults were healed. */
function stuckAnomaly(run: RecoveryEvents): Anomaly | undefined {
  const reason = notRecovered(run) ?? notServed(run);
  if (reason === undefined) return undefined;
  return { type: 'stuck', why: reason.why, operations: [], detail: { reason: reason.reason } };
}
