/**
 * Membership changes. Their success is read from the members' statuses. A change that times out because other faults
 * block it counts as ineffective rather than as an error.
 *
 * | shape | on injection | on heal |
 * | --- | --- | --- |
 * | leave | the node leaves gracefully | it rejoins |
 * | join | a new node joins | it leaves and is removed |
 * | replace | the node is killed, a new node joins, and the view drops the dead one | the old node rejoins; the new one leaves and is removed |
 */
import { nodeId } from '../../base/node-name.ts';
import type { NodeName } from '../../base/operation.ts';
import { nodeSelection } from '../draw.ts';
import type { FaultKindSpec } from '../kind.ts';
import type { ActiveFault, FaultSite } from '../fault-site.ts';
import { all, type Work } from '../work.ts';

/** How long a node may take to join and start serving, and to leave. */
export const JOIN_TIMEOUT_MS = 15_000;
export const LEAVE_TIMEOUT_MS = 10_000;

const SHAPES: Readonly<Record<string, (active: ActiveFault, site: FaultSite) => Work<void>>> = {
  join,
  leave,
  replace,
};

/** A member may leave only if the rest still form a majority. */
const canLoseOne = (nodes: readonly NodeName[]): boolean => nodes.length >= 3;

export const member: FaultKindSpec = {
  needs: 'members',
  silences: true,
  weight: 5,
  requiresShape: true,
  outlastsRun: () => true,
  colors: ['#2f57d6', '#90aaff'],
  costs: (shape) => (shape === 'replace' ? 'memory' : shape === 'leave' ? 'place' : 'nothing'),
  proof: { joined: 1, left: 1, replaced: 1 },
  *begin(active, site) {
    const change = SHAPES[active.fault.shape];
    if (change === undefined)
      throw new Error(`this runtime does not support "member:${active.fault.shape}"`);
    active.counters['epochBefore'] = (yield* site.members.view()).epoch;
    yield* change(active, site);
    yield* recordEpoch(active, site);
  },
  shapes: {
    join: { draw: () => nodeSelection([]) },
    leave: {
      draw: (random, nodes) =>
        canLoseOne(nodes) ? nodeSelection([random.pick(nodes)]) : undefined,
    },
    replace: {
      draw: (random, nodes) =>
        canLoseOne(nodes) ? nodeSelection([random.pick(nodes)], { survivors: 1 }) : undefined,
    },
  },
};

function* join(active: ActiveFault, site: FaultSite): Work<void> {
  const name = yield* site.members.add();
  active.nodes = [name];
  active.undo = function* () {
    yield* removeTemporaryNode(active, site, name);
    yield* recordEpoch(active, site);
  };
  const joined = yield* site.members.join(name);
  active.counters['joined'] = joined && (yield* site.members.has(name, true)) ? 1 : 0;
}

function* leave(active: ActiveFault, site: FaultSite): Work<void> {
  const names = active.nodes;
  if (names.length === 0) throw new Error('expected the node that should leave');
  active.undo = function* () {
    const joined = yield* all(names.map((name) => site.members.join(name)));
    const missing = names.filter((_, i) => joined[i] !== true);
    active.counters['returned'] = names.length - missing.length;
    yield* recordEpoch(active, site);
    if (missing.length > 0) active.error = rejoinFailure(missing);
  };
  const leaveResults = yield* all(names.map((name) => site.members.leave(name)));
  active.nodes = names.filter((_, i) => leaveResults[i] === true);
  active.counters['left'] = active.nodes.length;
}

function* replace(active: ActiveFault, site: FaultSite): Work<void> {
  const [oldNode, ...others] = active.nodes;
  if (oldNode === undefined || others.length > 0)
    throw new Error('expected exactly one node to replace');
  const rejoin = function* (): Work<boolean> {
    yield* site.start(oldNode);
    return yield* site.members.join(oldNode);
  };
  active.down = [oldNode];
  active.counters['killed'] = (yield* site.kill(oldNode)) ? 1 : 0;
  let name: NodeName;
  try {
    name = yield* site.members.add();
  } catch (error) {
    yield* rejoin();
    throw error;
  }
  active.nodes = [oldNode, name];
  active.undo = function* () {
    const joined = yield* rejoin();
    active.counters['returned'] = joined ? 1 : 0;
    yield* removeTemporaryNode(active, site, name);
    yield* recordEpoch(active, site);
    if (!joined) active.error = rejoinFailure([oldNode]);
  };
  const joined = yield* site.members.join(name);
  let replaced = joined && (yield* site.members.has(oldNode, false));
  // A log-based protocol evicts an unresponsive member only when another node asks to join.
  if (joined && !replaced && (yield* site.members.leave(name)) && (yield* site.members.join(name)))
    replaced = yield* site.members.has(oldNode, false);
  active.counters['replaced'] = replaced ? 1 : 0;
}

/**
 * Removes a node that was added for the duration of the fault. If it does not leave gracefully, it is removed by force,
 * unless no other node is serving.
 */
function* removeTemporaryNode(active: ActiveFault, site: FaultSite, node: NodeName): Work<void> {
  const hasLeft = yield* site.members.leave(node);
  const statuses = (yield* site.statuses()) ?? [];
  if (!hasLeft && !statuses.some(({ id, state }) => id !== nodeId(node) && state === 'serving')) {
    active.error = `${node} was not removed: no other node is serving, so it may have the only copy of the data`;
    return;
  }
  active.counters['dismissed'] = hasLeft ? 1 : 0;
  yield* site.members.remove(node);
}

function* recordEpoch(active: ActiveFault, site: FaultSite): Work<void> {
  active.counters['epochAfter'] = (yield* site.members.view()).epoch;
}

function rejoinFailure(nodes: readonly NodeName[]): string {
  return `${nodes.join(' ')} did not rejoin within ${JOIN_TIMEOUT_MS / 1000} s`;
}
