/**
 * Locks without fencing, as a service hands them out: who was given one believes in it until he lets go. Each
 * key is a lock; no two clients may hold it at a time.
 */
import type { HistoryEvent } from '../src/history/event.ts';
import type { Workload } from '../src/harness/clients/workload.ts';

/** The lock that each process holds. */
type Held = Record<string, number>;

const lock: Workload<Held> = {
  name: 'lock',
  about: 'locks without fencing, held for seconds: never by two at a time',
  needs: ['acquire', 'release'],
  checks: ['linearizable', 'stats'],
  model: 'mutex',
  mix: {},
  init: () => ({}),

  next(held, { process, key, random }) {
    const own = held[process];
    if (own === undefined)
      return random.chance(1, 10) ? { f: 'acquire', key, value: null } : 'wait';
    // Asked every 10 ms: kept for 20 s on average, longer than any lease that nobody keeps alive.
    return random.chance(1, 2000) ? { f: 'release', key: own, value: null } : 'wait';
  },

  update(held, event: HistoryEvent) {
    if (event.type === 'invoke') return;
    if (event.f === 'acquire' && event.type === 'ok') held[event.process] = event.key as number;
    if (event.f === 'release') delete held[event.process];
  },

  /** There is nothing to read. */
  final: () => [],
};

export default lock;
