/** Adds to an anomaly the states that the object could have been in when the offending operation ran. */
import { toCalls } from '../properties/check-property.ts';
import type { Anomaly, Verdict } from '../verdict.ts';
import { type CheckSettings, walkAnomaly } from '../walk-anomaly.ts';
import type { History } from '../../history/event.ts';

/** The possible states are not computed for histories with more events than this, because that would take too long. */
const EVENTS_MAX = 5000;
/** An explanation lists the possible states only if there are at most this many. */
const STATES_MAX = 4;

export function addPossibleStates(
  verdict: Verdict,
  history: History,
  settings: CheckSettings,
): Verdict {
  if (verdict.valid !== false || history.events.length > EVENTS_MAX) return verdict;
  if (!verdict.anomalies.some(isGeneric)) return verdict;
  const { all } = toCalls(history);
  const isLock = all.every(({ invoke: { f } }) => f === 'acquire' || f === 'release');
  const anomalies = verdict.anomalies.map((anomaly): Anomaly => {
    if (!isGeneric(anomaly)) return anomaly;
    const attemptedOrders = walkAnomaly(anomaly, all, settings)?.tried ?? [];
    const states = [...new Set(attemptedOrders.map(({ state }) => state))];
    return states.length === 0 || states.length > STATES_MAX
      ? anomaly
      : {
          ...anomaly,
          why: `${anomaly.why} Every linearization up to that point leaves ${formatStates(states, isLock)}.`,
        };
  });
  return { ...verdict, anomalies };
}

/** Only the generic explanation needs the possible states. More specific ones already name the conflicting operations. */
function isGeneric({ why }: Anomaly): boolean {
  return why.includes('but there is no order in which');
}

function formatStates(states: readonly string[], isLock: boolean): string {
  return isLock
    ? `the lock ${/^false$|\b0\]$/.test(states[0] ?? '') ? 'free' : 'held'}`
    : states.join(' or ');
}
