/** Decides whether a test's system recovered, from the recorded attempts after its last fault. */
import { count, duration, joinList, plural } from '../../base/format.ts';
import type { History } from '../../history/event.ts';
import { listFaultIntervals } from '../../history/fault-intervals.ts';
import type { Anomaly, Verdict } from '../verdict.ts';
import type { ActionRecovery, Recovery } from './observations.ts';
import { adviseOnTimeouts } from './timeout-advice.ts';
import { given } from '../../base/given.ts';

export const NO_RECOVERY = 'no-recovery';

const BASE = { checker: 'recovery', operations: 0, keys: 0 };

/** Returns undefined if every action succeeded again, or if the run had no such attempts. */
export function checkRecovery(history: History): Verdict | undefined {
  const recovery = history.observer?.find(({ f }) => f === 'recovery')?.value as
    | Recovery
    | undefined;
  if (recovery === undefined) return undefined;
  if (recovery.actions.length === 0) {
    const weakReason =
      'no action succeeded on a fresh key before the faults, so the recovery was not checked';
    return { ...BASE, valid: true, weak: true, weakReason };
  }
  const failed = recovery.actions.filter(({ outcome }) => outcome !== 'recovered');
  if (failed.length === 0) return undefined;
  const unavailable = failed.filter(({ outcome }) => outcome === 'unavailable');
  const unhealed = listFaultIntervals(history.nemesis).find(
    ({ healedNs, value }) => healedNs === null || value['error'] !== undefined,
  );
  if (unavailable.length > 0 && unhealed === undefined)
    return {
      ...BASE,
      valid: false,
      anomalies: [describeAnomaly({ ...recovery, actions: unavailable }, history)],
    };
  const doubt =
    unhealed === undefined
      ? 'That does not prove an outage, because the errors may be intended or hermes stopped early. If you interrupted it, let the run finish.'
      : `The cause may be that hermes could not heal a ${unhealed.kind} fault.`;
  const why = `${failed.map((each) => describeAttempts(each, recovery.fault)).join(' ')} ${doubt}${advise(failed)}`;
  return { ...BASE, valid: 'unknown', reason: 'not-recovered', why };
}

function describeAnomaly({ actions, fault }: Recovery, history: History): Anomaly {
  const last = history.events.findLast(
    ({ type, f, node = '' }) =>
      type === 'ok' &&
      actions.some(({ action, services }) => action === f && (services?.includes(node) ?? true)),
  );
  const lastOkNs = last?.time ?? 0;
  const faults = listFaultIntervals(history.nemesis)
    .filter(
      ({ value, healedNs }) => value['bitten'] !== false && (healedNs ?? Infinity) >= lastOkNs,
    )
    .slice(0, 1);
  const why = `${actions.map((each) => describeAttempts(each, fault)).join(' ')} If the system is allowed to take longer, raise "settle".${advise(actions)}`;
  return {
    type: NO_RECOVERY,
    why,
    operations: [],
    detail: { actions, lastOkNs, faults, ...given({ fault }) },
  };
}

function advise(actions: readonly ActionRecovery[]): string {
  return adviseOnTimeouts(actions.flatMap(({ responses }) => responses.map(({ text }) => text)));
}

function describeAttempts(
  { action, attempts, waitedMs, responses, services }: ActionRecovery,
  fault = 'they were healed',
): string {
  if (attempts === 0) return `The run ended before the action ${action} was tried again.`;
  const errors = responses.map(({ text, count: n }) => `${count(n)} × ${text}`).join('; ');
  const place = services === undefined ? '' : ` on ${joinList(services)}`;
  return `The action ${action} succeeded on a fresh key before the faults. After ${fault}, it failed ${plural(attempts, 'time')}${place} in ${duration(waitedMs)} (${errors}).`;
}
