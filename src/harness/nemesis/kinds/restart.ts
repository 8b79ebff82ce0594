/**
 * Implements `partition:restart`. One node is isolated and falls behind. In the last quarter of the fault all other
 * nodes are killed, and they restart before the partition heals, so the entries that it missed may now exist only in a
 * snapshot.
 */
import type { NodeName } from '../../../base/operation.ts';
import type { Random } from '../../../base/random.ts';
import { each, meanwhile } from '../begin.ts';
import { cut, ofLinks } from '../draw.ts';
import type { Applied, Keeper, Place } from '../place.ts';
import type { Strike } from '../strike.ts';
import { told, type Work } from '../work.ts';

export function restart(random: Random, nodes: readonly NodeName[]): Strike | undefined {
  if (nodes.length < 3) return undefined;
  const one = random.pick(nodes);
  const others = nodes.filter((node) => node !== one);
  return ofLinks(cut([one], others), nodes);
}

/**
 * Kills the nodes that are still connected, and restarts them before the links heal. A manual fault has no known end,
 * so they are killed immediately. Otherwise they are killed later, unless the fault is healed first.
 */
export function* killOthers(on: Applied, at: Place, keeper: Keeper): Work<void> {
  const { links, forNs } = on.fault;
  const mend = on.undo;
  let [over, busy] = [false, false];
  let whenDead = (): void => {};
  const isCut = (a: NodeName, b: NodeName): boolean => links.some(([x, y]) => x === a && y === b);
  const nodes = at.nodes();
  const others = nodes.filter((a) => nodes.some((b) => a !== b && !isCut(a, b)));
  on.nodes = others;
  on.undo = function* () {
    over = true;
    if (busy) yield* told<void>((done) => (whenDead = () => done()));
    if (on.down.length > 0) on.counters['restarted'] = yield* keeper.startAll(others);
    on.down = [];
    yield* mend();
  };
  const strike = function* (): Work<void> {
    busy = true;
    on.down = others;
    try {
      on.counters['killed'] = (yield* each(on, (node) => at.kill(node))).length;
    } finally {
      busy = false;
      whenDead();
    }
  };
  const later = function* (): Work<void> {
    yield* at.sleep((forNs * 3) / 4 / 1e6);
    if (!over) yield* strike();
  };
  if (forNs > 0) return meanwhile(on, later());
  try {
    yield* strike();
  } catch (error) {
    yield* on.undo();
    throw error;
  }
}
