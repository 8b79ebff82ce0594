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
import type { Workload } from '../src/harness/clients/workload.ts';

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

  next(s, { process, key, seen = null, random }) {
    const own = s.held[process] ?? [];
    const [one] = own;
    // A client holds the lock for a few operations before releasing it.
    if (one !== undefined && random.chance(2, 3))
      return { f: 'cas', key: one[0], value: [one[1], -one[1]] };
    const free = seen === null || (typeof seen === 'number' && seen < 0) || isOrphan(s, seen);
    if (!free || own.some(([held]) => held === key)) return { f: 'read', key, value: null };
    s.token += 1;
    return { f: 'cas', key, value: [seen, s.token] };
  },

  update(s, event) {
    if (event.f !== 'cas' || event.type === 'invoke') return;
    const [, next] = event.value as readonly [Value, number];
    const { process } = event;
    const own = s.held[process] ?? [];
    if (event.type === 'info') abandon(s, event, own);
    else if (next < 0) s.held[process] = own.filter(([, token]) => token !== -next);
    else if (event.type === 'ok') s.held[process] = [...own, [event.key as number, next]];
  },
};

function isOrphan({ orphans }: State, seen: Value): boolean {
  return typeof seen === 'number' && orphans[seen] === true;
}

/** Marks as orphaned every token that a crashed process holds or may have acquired. */
function abandon(s: State, event: HistoryEvent, own: readonly (readonly [number, number])[]): void {
  const [, next] = event.value as readonly [Value, number];
  for (const token of [Math.abs(next), ...own.map(([, held]) => held)]) s.orphans[token] = true;
  delete s.held[event.process];
}

export default mutex;
