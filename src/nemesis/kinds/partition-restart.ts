/**
 * Implements `partition:restart`. One node is isolated and falls behind. In the last quarter of the fault all other
 * nodes are killed, and they restart before the partition heals, so the entries that it missed may now exist only in a
 * snapshot.
 */
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { forEachNode, runInBackground } from '../begin.ts';
import { cut, linkSelection } from '../draw.ts';
import type { ActiveFault, FaultCoordinator, FaultSite } from '../fault-site.ts';
import type { Selection } from '../selection.ts';
import { fromCallback, type Work } from '../work.ts';

export function restart(random: Random, nodes: readonly NodeName[]): Selection | undefined {
  if (nodes.length < 3) return undefined;
  const isolated = random.pick(nodes);
  const others = nodes.filter((node) => node !== isolated);
  return linkSelection(cut([isolated], others), nodes);
}

/**
 * Kills the nodes that are still connected, and restarts them before the links heal. A manual fault has no known end,
 * so they are killed immediately. Otherwise they are killed later, unless the fault is healed first.
 */
export function* killOthers(
  active: ActiveFault,
  site: FaultSite,
  coordinator: FaultCoordinator,
  startUs: number,
): Work<void> {
  const { links, forNs, params } = active.fault;
  const healLinks = active.undo;
  let healed = false;
  let busy = false;
  let onKilled = (): void => {};
  const isCut = (a: NodeName, b: NodeName): boolean => links.some(([x, y]) => x === a && y === b);
  // In a cluster with several groups, the fault names the members of one.
  const nodes = params['inGroup'] === 1 ? active.nodes : site.nodes();
  const others = nodes.filter((a) => nodes.some((b) => a !== b && !isCut(a, b)));
  active.nodes = others;
  active.undo = function* () {
    healed = true;
    if (busy) yield* fromCallback<void>((done) => (onKilled = () => done()));
    if (active.down.length > 0) active.counters['restarted'] = yield* coordinator.startAll(others);
    active.down = [];
    yield* healLinks();
  };
  const killNow = function* (): Work<void> {
    busy = true;
    active.down = others;
    try {
      active.counters['killed'] = (yield* forEachNode(active, (node) => site.kill(node))).length;
    } finally {
      busy = false;
      onKilled();
    }
  };
  const killLater = function* (): Work<void> {
    // In containers, cutting the links can take longer than the last quarter of the fault.
    const elapsedMs = (site.nowUs() - startUs) / 1000;
    yield* site.sleep(Math.max(0, (forNs * 3) / 4 / 1e6 - elapsedMs));
    if (!healed) yield* killNow();
  };
  if (forNs > 0) return runInBackground(active, killLater());
  try {
    yield* killNow();
  } catch (error) {
    yield* active.undo();
    throw error;
  }
}
