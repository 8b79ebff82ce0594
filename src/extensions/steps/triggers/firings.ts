/** The record of a trigger that has fired, and the choice of those that explain a failed key. It is pure. */
import type { Trace, TraceLine, Trigger } from '../../../checkers/steps/step-events.ts';
import { nameTrigger } from './shape-census.ts';
import type { KeyStatus } from '../key-statuses.ts';

export interface Firing {
  readonly trigger: Trigger;
  readonly service: string;
  readonly timeNs: number;
  /** The fault, between the steps that its service took before and after it. */
  readonly lines: TraceLine[];
  /** The keys that the request or its transaction mentioned. */
  readonly mentioned: readonly number[];
  /** The keys with a call in flight, and those whose background work may have been unfinished. */
  readonly inFlight: readonly number[];
  readonly unsettled: readonly number[];
}

/** Returns the firings with the most direct relation to a key, if possible of those since it was last in a good state. */
export function findFirings(
  firings: readonly Firing[],
  key: number,
  { goodNs = 0, violatedNs = Infinity }: Pick<KeyStatus, 'goodNs' | 'violatedNs'>,
): Firing[] {
  const earlier = firings.filter(({ timeNs }) => timeNs < violatedNs);
  const recent = selectRelated(
    earlier.filter(({ timeNs }) => timeNs > goodNs),
    key,
  );
  return recent.length > 0 ? recent : selectRelated(earlier, key);
}

/** Returns the keys whose work a trigger has most likely interrupted. */
export function listDirectKeys({ mentioned, inFlight }: Firing): readonly number[] {
  return mentioned.length > 0 ? mentioned : inFlight;
}

function selectRelated(firings: readonly Firing[], key: number): Firing[] {
  const direct = firings.filter((each) => listDirectKeys(each).includes(key));
  return direct.length > 0 ? direct : firings.filter(({ unsettled }) => unsettled.includes(key));
}

/** Merges firings into the steps of a key, some of which they contain too. */
export function describeFirings(
  firings: readonly Firing[],
  own: readonly TraceLine[],
): Pick<Trace, 'lines' | 'traps'> {
  const all = [...firings.flatMap(({ lines }) => lines), ...own];
  const distinct = new Map(all.map((line) => [line.type === 'step' ? line.step : line, line]));
  return {
    lines: [...distinct.values()].toSorted((a, b) => a.timeNs - b.timeNs),
    traps: [...new Map(firings.map(({ trigger }) => [nameTrigger(trigger), trigger])).values()],
  };
}
