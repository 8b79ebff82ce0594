/** Adds to an anomaly the states that the object could have been in when the offending operation ran. */
import { NO_ORDER } from '../linearizability/explain-conflict.ts';
import { toCalls } from '../properties/check-property.ts';
import type { Anomaly, Verdict } from '../verdict.ts';
import { type CheckSettings, walkAnomaly } from '../walk-anomaly.ts';
import type { History } from '../../history/event.ts';

/** The possible states are not computed for histories with more events than this, because that would take too long. */
const EVENTS_MAX = 5000;
/** An explanation lists the possible states only if there are at most this many. */
const STATES_MAX = 4;

/** The history must have all operations on the keys of the anomalies. */
export function addPossibleStates(
  verdict: Verdict,
  history: History,
  settings: CheckSettings,
): Verdict {
  if (verdict.valid !== false || history.events.length > EVENTS_MAX) return verdict;
  if (!verdict.anomalies.some(isGeneric)) return verdict;
  const { all } = toCalls(history);
  const isLock = all.every(({ invoke: { f } }) => f === 'acquire' || f === 'release');
  const model = settings.model ?? history.header.model;
  const initial = settings.initial ?? history.header.initial;
  const anomalies = verdict.anomalies.map((anomaly): Anomaly => {
    if (!isGeneric(anomaly)) return anomaly;
    const walk = walkAnomaly(anomaly, all, { ...settings, model, initial });
    if (walk?.through !== 'key' || walk.stuck !== anomaly.operations.at(-1)) return anomaly;
    const states = [...new Set(walk.tried.map(({ state }) => state))];
    const statesClause =
      states.length === 0 || states.length > STATES_MAX
        ? ''
        : `, and every linearization up to that point leaves ${formatStates(states, isLock)}`;
    const why = `${anomaly.why} The history is linearizable until that operation completes${statesClause}.`;
    return { ...anomaly, why };
  });
  return { ...verdict, anomalies };
}

/** Only the generic explanation needs the possible states. More specific ones already name the conflicting operations. */
function isGeneric({ why }: Anomaly): boolean {
  return why.endsWith(NO_ORDER);
}

function formatStates(states: readonly string[], isLock: boolean): string {
  return isLock
    ? `the lock ${/^false$|\b0\]$/.test(states[0] ?? '') ? 'free' : 'held'}`
    : states.join(' or ');
}
