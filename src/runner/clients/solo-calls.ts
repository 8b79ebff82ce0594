/** Gives the first operations of each kind a key of their own, which shows what succeeds on a fresh key. */
import type { KeyPool } from './key-pool.ts';
import type { Workload } from './workload.ts';

type Step = ReturnType<Workload['next']>;

/** A single call may be rejected only because of its input. */
const CALLS_PER_KIND = 2;

export function withSoloCalls<S>(workload: Workload<S>, keys: KeyPool): Workload<S> {
  const counts = new Map<string, number>();
  const isolate = (step: Step): Step => {
    if (typeof step === 'string') return step;
    const count = (counts.get(step.f) ?? 0) + 1;
    counts.set(step.f, count);
    return count > CALLS_PER_KIND ? step : { ...step, key: keys.takeFresh() };
  };
  return {
    ...workload,
    next: (state, at) => isolate(workload.next(state, at)),
    race: (state, at) => isolate(workload.race?.(state, at) ?? workload.next(state, at)),
  };
}
