/** Ghosts (`machine.ts`) that several protocols have in common. */
import { fromCanonical, toCanonical } from '../codec/canonical.ts';
import type { Key } from '../../base/operation.ts';
import type { Ghost } from './machine.ts';

/** One that is plain data. */
export function ghostOf<G>(init: () => G, on: Ghost<G>['on']): Ghost<G> {
  return { init, on, save: toCanonical, load: (bytes) => fromCanonical(bytes) as G };
}

/** Keeps of each key the newest version that an event of this type names as its detail. */
export function newestBy<V>(type: string, compare: (a: V, b: V) => number): Ghost<Map<Key, V>> {
  return ghostOf<Map<Key, V>>(
    () => new Map(),
    (newest, _node, event) => {
      if (event.type !== type || event.key === undefined) return;
      const before = newest.get(event.key);
      const version = event.detail as V;
      if (before === undefined || compare(version, before) > 0) newest.set(event.key, version);
    },
  );
}
