/**
 * Locks with fencing tokens, built on compare-and-set. Each key is a lock.
 *
 * A lock holds its owner's token, the negated token once it is released, or nothing initially. Acquiring replaces
 * nothing or a released token with a new, larger one. Releasing negates the owner's token only if it is still there, so
 * a delayed release cannot free another client's lock. A lock whose owner got an indeterminate result is taken over
 * with a larger token. A client that finds a lock held reads it again later.
 */
import type { HistoryEvent } from '../src/history/event.ts';
import type { Value } from '../src/base/operation.ts';
import type { Workload } from '../src/runner/clients/workload.ts';

interface State {
  /** The most recently issued token. */
  token: number;
  /** The tokens of processes that ended with an indeterminate operation and will never release them. */
  readonly orphans: Record<string, true>;
  /** The locks that each process holds, as pairs of key and token. */
  readonly held: Record<string, readonly (readonly [key: number, token: number])[]>;
}

const mutex: Workload<State> = {
  name: 'mutex',
  about: 'locks with fencing tokens, acquired and released by compare-and-set',
  needs: ['read', 'cas'],
  checks: ['linearizable', 'stats'],
  model: 'cas-register',
  // The state of the locks determines the operations, so there are no weights.
  mix: {},

  init: () => ({ token: 0, orphans: {}, held: {} }),

  next(state, { process, key, seen = null, random }) {
    const heldLocks = state.held[process] ?? [];
    const [firstLock] = heldLocks;
    // A client holds the lock for a few operations before releasing it.
    if (firstLock !== undefined && random.chance(2, 3))
      return { f: 'cas', key: firstLock[0], value: [firstLock[1], -firstLock[1]] };
    const free = seen === null || (typeof seen === 'number' && seen < 0) || isOrphan(state, seen);
    if (!free || heldLocks.some(([held]) => held === key)) return { f: 'read', key, value: null };
    state.token += 1;
    return { f: 'cas', key, value: [seen, state.token] };
  },

  race: (state, at) => mutex.next(state, at),

  update(state, event) {
    if (event.f !== 'cas' || event.type === 'invoke') return;
    const [, next] = event.value as readonly [Value, number];
    const { process } = event;
    const heldLocks = state.held[process] ?? [];
    if (event.type === 'info') abandon(state, event, heldLocks);
    else if (next < 0) state.held[process] = heldLocks.filter(([, token]) => token !== -next);
    else if (event.type === 'ok') state.held[process] = [...heldLocks, [event.key as number, next]];
  },
};

function isOrphan({ orphans }: State, seen: Value): boolean {
  return typeof seen === 'number' && orphans[seen] === true;
}

/** Marks as orphaned every token that a crashed process holds or may have acquired. */
function abandon(
  state: State,
  event: HistoryEvent,
  heldLocks: readonly (readonly [number, number])[],
): void {
  const [, next] = event.value as readonly [Value, number];
  for (const token of [Math.abs(next), ...heldLocks.map(([, held]) => held)])
    state.orphans[token] = true;
  delete state.held[event.process];
}

export default mutex;
