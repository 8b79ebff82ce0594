/** Says of an operation that no order explains what the object can have held by then. */
import { callsOf } from '../properties/judge-property.ts';
import type { Anomaly, Verdict } from '../verdict.ts';
import { type Judgement, walkAnomaly } from '../walk-anomaly.ts';
import type { History } from '../../history/event.ts';

/** In larger histories it would take too long. */
const EVENTS_MAX = 5000;
/** More are no help. */
const STATES_MAX = 4;

export function withStates(verdict: Verdict, history: History, judgement: Judgement): Verdict {
  if (verdict.valid !== false || history.events.length > EVENTS_MAX) return verdict;
  const { all } = callsOf(history);
  const isLock = all.every(({ invoke: { f } }) => f === 'acquire' || f === 'release');
  const anomalies = verdict.anomalies.map((anomaly): Anomaly => {
    // Other sentences name the operations that contradict each other.
    if (!anomaly.why.includes('can be put in an order, but none')) return anomaly;
    const tried = walkAnomaly(anomaly, all, judgement)?.tried ?? [];
    const states = [...new Set(tried.map(({ state }) => state))];
    return states.length === 0 || states.length > STATES_MAX
      ? anomaly
      : { ...anomaly, why: `${anomaly.why} All of them leave ${shown(states, isLock)}.` };
  });
  return { ...verdict, anomalies };
}

function shown(states: readonly string[], isLock: boolean): string {
  return isLock ? `the lock ${states[0] === 'true' ? 'taken' : 'free'}` : states.join(' or ');
}
