/** Adds the transactions behind a violation, and a schedule that reproduces it, to the anomaly that the checker reports. */
import type { Op } from '../../base/operation.ts';
import type { Call } from '../../checkers/calls.ts';
import { toCalls } from '../../checkers/properties/check-property.ts';
import { invariants } from '../../checkers/properties/invariants.ts';
import type { Anomaly } from '../../checkers/verdict.ts';
import type { History } from '../../history/event.ts';
import type { Invocation } from './interpreter.ts';
import { ScheduleSearch } from './search.ts';
import { findSuspects } from './suspects.ts';
import type { Workspace } from './workspace.ts';

/** Without a schedule, this many of the transactions before the violation are listed. */
const MAX_LISTED = 8;

/** Returns undefined if the history has no violation. The search replaces the run's data. */
export async function explainViolation(
  workspace: Workspace,
  history: History,
  toInvocation: (op: Op) => Invocation,
  signal: AbortSignal,
): Promise<Anomaly | undefined> {
  const calls = toCalls(history);
  const [anomaly] = invariants.check(calls).anomalies;
  const violated = calls.all.find(({ invoke: { index } }) => index === anomaly?.operations[0]);
  if (anomaly === undefined || violated === undefined) return undefined;
  const suspects = findSuspects(workspace.context.script, calls.all, violated);
  return workspace.withSessions(signal, async (connect) => {
    const search = new ScheduleSearch({
      workspace,
      connect,
      invariant: anomaly.form ?? '',
      toInvocation: ({ invoke }) => toInvocation(invoke as Op),
      signal,
    });
    const schedule = await search.find(suspects).catch((error: unknown) => {
      if (!signal.aborted) throw error;
    });
    const cited = schedule?.calls ?? suspects.recent.slice(-MAX_LISTED);
    const [, , columns, rows] = schedule?.violation ?? [];
    const detail = {
      ...anomaly.detail,
      suspects: cited.map(describeTransaction),
      schedulesTried: search.tried,
      afterFault: history.nemesis.some(({ time }) => time < (violated.end?.time ?? 0)),
      ...(schedule && {
        schedule: { setup: schedule.setup, steps: schedule.steps, columns, rows },
      }),
    };
    return {
      ...anomaly,
      operations: [...cited.map((call) => call.invoke.index), ...anomaly.operations],
      detail,
    };
  });
}

function describeTransaction({ invoke: { f, key, index }, end }: Call): object {
  return {
    name: f,
    key,
    event: index,
    variables: end?.type === 'ok' ? end.result : 'indeterminate',
  };
}
