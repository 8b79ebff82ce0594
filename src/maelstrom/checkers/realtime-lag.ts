/** Measures consumer lag: how long a log has held a message newer than the last one that a consumer has seen. */
import type { TestEvent } from '../history.ts';
import { fromJson } from '../../history/formats/write-edn.ts';
import { highestOffsets } from './log-steps.ts';

export interface Lag {
  /** The time at which the poll was invoked, in ns since the test began. */
  readonly time: number;
  readonly process: number;
  readonly key: string;
  /** A lower bound on the lag, in ns. */
  readonly lag: number;
}

/** Yields the consumer's lag on each of its assigned keys, at every successful poll. */
export function* computeLags(history: readonly TestEvent[]): Generator<Lag> {
  const knownSince = offsetKnownTimes(history);
  const positions = new Map<number, Map<string, number>>();
  for (const event of history) {
    const { process, f, type, value } = event;
    if (type !== 'ok' || process === 'nemesis') continue;
    const offsets = positions.getOrInsertComputed(process, () => new Map<string, number>());
    if (f === 'assign') {
      const keys = value as readonly string[];
      positions.set(process, new Map(keys.map((key) => [key, offsets.get(key) ?? -1])));
    } else if (f === 'poll') {
      for (const [key, offset] of highestOffsets(event))
        offsets.set(key, Math.max(offsets.get(key) ?? -1, offset));
      const { time } = history[event.of as number] as TestEvent;
      for (const [key, offset] of offsets) {
        const nextKnownAt = knownSince.get(key)?.get(offset + 1) ?? Infinity;
        yield { time, process, key, lag: Math.max(0, time - nextKnownAt) };
      }
    }
  }
}

/** Returns the time by which each offset of each key was known to exist. */
function offsetKnownTimes(
  history: readonly TestEvent[],
): ReadonlyMap<string, ReadonlyMap<number, number>> {
  const knownSince = new Map<string, Map<number, number>>();
  for (const event of history) {
    if (event.type !== 'ok' || (event.f !== 'poll' && event.f !== 'send')) continue;
    for (const [key, highest] of highestOffsets(event)) {
      const offsets = knownSince.getOrInsertComputed(key, () => new Map<number, number>());
      for (let i = highest; i >= 0 && !offsets.has(i); i--) offsets.set(i, event.time);
    }
  }
  return knownSince;
}

/** Returns the worst lag in the format of `results.edn`, in seconds. */
export function worstLag(lags: Iterable<Lag>): object {
  let worst: Lag | undefined;
  for (const each of lags) if (each.lag > (worst?.lag ?? 0)) worst = each;
  if (worst === undefined) return { time: 0, lag: 0 };
  const { time, process, key, lag } = worst;
  return { time: time / 1e9, process, key: fromJson(key), lag: lag / 1e9 };
}
