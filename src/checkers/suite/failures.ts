/** Describes the violated assertions and the failed commands of a test suite, each by its first occurrence. */
import { formatSeconds, plural } from '../../base/format.ts';
import { given } from '../../base/given.ts';
import type { History } from '../../history/event.ts';
import type { Anomaly } from '../verdict.ts';
import { listSuiteEvents, runsUnderFaults, type Timed } from './suite-events.ts';

/** The `detail` of a suite's anomaly. */
export type SuiteDetail = {
  readonly service: string;
  /** The period in which the failure arose. */
  readonly fromNs: number;
  readonly reportedNs: number;
  readonly occurrences: number;
  readonly location?: string;
  /** The details of an assertion, or the last lines of a command's output. */
  readonly lines: readonly string[];
};

type Failure = Omit<Anomaly, 'detail'> & { readonly detail: SuiteDetail };

/** Returns the anomalies in the order in which they occurred. */
export function listFailures(history: History): Anomaly[] {
  const violations = listSuiteEvents(history, 'assert').filter(
    ({ outcome }) => outcome === 'violated',
  );
  const failed = listSuiteEvents(history, 'command').filter(({ outcome }) => outcome === 'failed');
  const byMessage = [...Map.groupBy(violations, ({ message }) => message).values()];
  const byName = [...Map.groupBy(failed, ({ name }) => name).values()];
  return [
    ...byMessage.map((reports) => describeViolation(reports, history)),
    ...byName.map((runs) => describeFailedCommand(runs, history)),
  ].toSorted((a, b) => a.detail.reportedNs - b.detail.reportedNs);
}

function describeViolation(reports: readonly Timed<'assert'>[], history: History): Failure {
  const { kind, message, service, location, details, timeNs } = reports[0] as Timed<'assert'>;
  const what =
    kind === 'unreachable' ? 'was reached, although it must be unreachable,' : 'was false';
  return {
    type: 'assertion',
    form: message,
    why: `"${message}" ${what} in ${service}${location === undefined ? '' : ` (${location})`}, ${describeTime(timeNs)}.${describeRepeats(reports)}`,
    operations: citeLastInvocation(history, timeNs),
    detail: {
      service,
      fromNs: timeNs,
      reportedNs: timeNs,
      occurrences: reports.length,
      ...given({ location }),
      lines: details === undefined ? [] : [details],
    },
  };
}

function describeFailedCommand(runs: readonly Timed<'command'>[], history: History): Failure {
  const { name, kind, service, error, output = [], startNs, timeNs } = runs[0] as Timed<'command'>;
  const isEnding = kind !== 'first' && !runsUnderFaults(kind);
  return {
    type: 'failed-command',
    form: name,
    why: `${name} ended with ${error} in ${service}, ${describeTime(timeNs)}${isEnding ? ' and with no fault active' : ''}.${describeRepeats(runs)}`,
    // An ending may fail because of any earlier command.
    operations: runsUnderFaults(kind) ? citeLastInvocation(history, startNs, name) : [],
    detail: {
      service,
      fromNs: startNs,
      reportedNs: timeNs,
      occurrences: runs.length,
      lines: output,
    },
  };
}

/** No later operation can have caused a failure, which tells the shrinker where to cut the plan. */
function citeLastInvocation({ events }: History, untilNs: number, name?: string): number[] {
  const invocation = events.findLast(
    ({ type, f, time }) => type === 'invoke' && time <= untilNs && f === (name ?? f),
  );
  return invocation === undefined ? [] : [invocation.index];
}

function describeTime(ns: number): string {
  return ns === 0 ? 'before the first fault' : `${formatSeconds(ns, 1)} into the run`;
}

function describeRepeats({ length }: readonly unknown[]): string {
  return length === 1 ? '' : ` It failed ${plural(length, 'time')} in all.`;
}
