/**
 * Tests a lock service without fencing tokens. A client assumes that it holds a lock until it releases it. Each key is
 * a lock, and no two clients may hold it at once.
 */
import type { HistoryEvent } from '../src/history/event.ts';
import type { Workload } from '../src/runner/clients/workload.ts';

/** The lock that each process holds. */
type HeldLocks = Record<string, number>;

const lock: Workload<HeldLocks> = {
  name: 'lock',
  about: 'locks without fencing, held for seconds; checks mutual exclusion',
  needs: ['acquire', 'release'],
  checks: ['linearizable', 'stats'],
  model: 'mutex',
  mix: {},
  // With fewer locks than clients, some client is always trying to take a lock whose lease may have expired.
  defaults: { keys: 2 },
  init: () => ({}),

  next(held, { process, key, random }) {
    const heldKey = held[process];
    if (heldKey === undefined)
      return random.chance(1, 10) ? { f: 'acquire', key, value: null } : 'wait';
    // A waiting client is polled every 10 ms, so a lock is held for 20 s on average, which outlasts any lease that is
    // not renewed.
    return random.chance(1, 2000) ? { f: 'release', key: heldKey, value: null } : 'wait';
  },

  update(held, event: HistoryEvent) {
    if (event.type === 'invoke') return;
    if (event.f === 'acquire' && event.type === 'ok') held[event.process] = event.key as number;
    if (event.f === 'release') delete held[event.process];
  },

  /** Locks have no state to read at the end. */
  final: () => [],
};

export default lock;
