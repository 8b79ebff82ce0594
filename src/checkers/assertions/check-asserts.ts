/** Reports the `assert` and `expect` calls that failed inside a test's own functions. */
import { plural } from '../../base/format.ts';
import type { History, ObserverEvent } from '../../history/event.ts';
import { listFaultIntervals } from '../../history/fault-intervals.ts';
import { callsByKey } from '../pair-calls.ts';
import type { Anomaly, Verdict } from '../verdict.ts';
import { type AssertionDetail, citeContext } from './evidence.ts';
import type { FailedAssert } from './observations.ts';

/** Returns undefined if none failed, because a history does not show those that held. */
export function checkAsserts(history: History): Verdict | undefined {
  const failures = history.observer?.filter(({ f }) => f === 'failed-assert') ?? [];
  if (failures.length === 0) return undefined;
  const byPlace = Map.groupBy(failures, ({ value }) => (value as FailedAssert).place);
  const anomalies = Array.from(byPlace.values(), (events) => describeFailure(events, history));
  return { checker: 'asserts', operations: 0, keys: 0, valid: false, anomalies };
}

function describeFailure(events: readonly ObserverEvent[], history: History): Anomaly {
  const { key, time, value } = events[0] as ObserverEvent;
  const { subject, place, message, name = '', id } = value as FailedAssert;
  const own = callsByKey(history.events.filter((event) => event.key === key));
  const calls = own[0]?.calls.filter(({ invoke }) => invoke.time <= time) ?? [];
  const context = citeContext(calls, listFaultIntervals(history.nemesis), { observedNs: time });
  const detail: AssertionDetail = {
    kind: 'assert',
    name,
    violatingKeys: events.length,
    ...context,
  };
  const keys = key === undefined ? '' : ` for ${plural(events.length, 'key')}`;
  const call = id === undefined ? '' : `, first in call ${id}`;
  return {
    type: 'assertion',
    form: place,
    ...(key !== undefined && { key }),
    why: `An assertion in ${subject} failed${keys}${call}: ${message.replace(/(?<![.!?])$/, '.')}`,
    operations: calls.map(({ invoke }) => invoke.index),
    detail,
  };
}
