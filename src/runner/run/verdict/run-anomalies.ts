/** Describes the events that make a run invalid as anomalies. */
import { capitalize, duration, formatSeconds } from '../../../base/format.ts';
import { formatCrash, maskDetail, maskNumbers } from '../../../checkers/signature.ts';
import type { Anomaly } from '../../../checkers/verdict.ts';
import { findError, findExitError } from '../../../cluster/exits/classify-exit.ts';
import { describePanic, type Panic } from '../logs/panics.ts';
import type { RunEvents, RunFacts } from './run-facts.ts';
import type { KnownCrash, TimedExit } from '../run-record.ts';
import { lostItsPort, notRecovered, notServed } from './unknown-reasons.ts';

/** Returns the anomalies of the final check or, if it was undecided, the violation that the online check found. */
export function listViolations({ checked, violation }: RunFacts): readonly Anomaly[] {
  if (checked.valid === false) return checked.anomalies;
  if (checked.valid !== 'unknown' || violation === undefined || violation.isAssertion) return [];
  const { key, invoke } = violation;
  return [
    {
      type: 'nonlinearizable',
      ...(key !== undefined && { key }),
      why: `The online check found no valid order for ${key === undefined ? 'the history' : `key ${key}`} up to the operation of event ${invoke.index}. The final check could not produce smaller evidence: ${checked.why}`,
      operations: [invoke.index],
    },
  ];
}

export function listCrashes({ crashes, knownCrashes = [], panics = [] }: RunFacts): Anomaly[] {
  const repeated = Map.groupBy(knownCrashes, ({ node, anomaly }) => `${node} ${anomaly.form}`);
  const survived = panics.filter(({ node }) => !crashes.some((crash) => crash.node === node));
  return [
    ...crashes.filter((crash) => !lostItsPort(crash)).map((crash) => crashAnomaly(crash, panics)),
    ...survived.map(panicAnomaly),
    ...repeated.values().map(([first]) => (first as KnownCrash).anomaly),
  ];
}

export function crashAnomaly(exit: TimedExit, panics: readonly Panic[]): Anomaly {
  const { node, code, signal, log, timeNs, closedMs } = exit;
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
  const evidence = panic === undefined ? quoteLog(log) : ` ${describePanic(panic)}`;
  return {
    type: 'crash',
    form:
      panic === undefined
        ? formatCrash(form, describeCause(exit))
        : formatPanicForm(panic, panic.isFatalLine ? form : undefined),
    why: `${node} ${event}${evidence}`,
    operations: [],
    detail: {
      node,
      code,
      signal,
      log: lines,
      fatalLine: panic?.line ?? null,
      timeNs: timeNs - (closedMs ?? 0) * 1e6,
    },
  };
}

/** A server exits with the same code after any uncaught error, which only its message or its root cause tells apart. */
function describeCause(exit: TimedExit): string | undefined {
  const [, rootCause] = /^Caused by: (.+)/.exec(findError(exit.log) ?? '') ?? [];
  const cause = (exit.signal === null ? rootCause : undefined) ?? findExitError(exit);
  return cause && maskDetail(cause);
}

function quoteLog(log: readonly string[]): string {
  const exception = findError(log);
  const last = log.at(-1) ?? '';
  if (exception !== undefined && exception !== last) return ` Its last error: ${exception}`;
  return last && ` The last line of its log: ${last}`;
}

function panicAnomaly(panic: Panic): Anomaly {
  const { node, line, excerpt } = panic;
  return {
    type: 'panic',
    form: formatPanicForm(panic),
    why: `${describePanic(panic)} (If such lines are expected, replace the patterns with --panic-pattern.)`,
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

export function findInternal({ broken }: RunEvents): Anomaly | undefined {
  if (broken === undefined || broken.kind === 'livelock') return undefined;
  const { kind, name, text, means, timeNs } = broken;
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
    detail: { name, timeNs },
  };
}

/** Returns an anomaly if a node or a key is still unavailable after all faults were healed. */
export function findStuck(run: RunFacts): Anomaly | undefined {
  const reason = notRecovered(run) ?? notServed(run);
  if (reason === undefined || !run.mustServe || run.findings.length > 0) return undefined;
  return { type: 'stuck', why: reason.why, operations: [], detail: { reason: reason.reason } };
}
