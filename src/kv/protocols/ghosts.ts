/** Ghost state implementations (see `machine.ts`) that several protocols share. */
import { fromCanonical, toCanonical } from '../codec/canonical.ts';
import type { Key } from '../../base/operation.ts';
import type { Ghost } from './machine.ts';

/** Defines a ghost whose state is plain data. */
export function plainGhost<G>(init: () => G, on: Ghost<G>['on']): Ghost<G> {
  return { init, on, save: toCanonical, load: (bytes) => fromCanonical(bytes) as G };
}

/** Defines a ghost that tracks, for each key, the newest version in the `detail` of events of the given type. */
export function newestVersionGhost<V>(
  type: string,
  compare: (a: V, b: V) => number,
): Ghost<Map<Key, V>> {
  return plainGhost<Map<Key, V>>(
    () => new Map(),
    (newest, _node, event) => {
      if (event.type !== type || event.key === undefined) return;
      const before = newest.get(event.key);
      const version = event.detail as V;
      if (before === undefined || compare(version, before) > 0) newest.set(event.key, version);
    },
  );
}
