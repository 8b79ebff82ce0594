/**
 * Membership changes. A change that is refused, or that times out because other faults block it, counts as ineffective,
 * and does not fail the run.
 *
 * | shape | on injection | on heal |
 * | --- | --- | --- |
 * | leave | the node leaves gracefully | it rejoins |
 * | join | a new node joins | it leaves and is removed |
 * | replace | the node is killed, a new node joins, and the dead one is removed | the old node rejoins; the new one leaves and is removed |
 * | remove | for each link, its first node is asked once to remove the second | the nodes rejoin |
 * | add | a new node starts to join | it leaves and is removed |
 *
 * The last two do not wait for the change, so they can accompany an outage. Their healing waits until that is over.
 */
import { nodeId } from '../../base/node-name.ts';
import type { NodeName } from '../../base/operation.ts';
import { linkSelection, nodeSelection } from '../draw.ts';
import type { FaultKindSpec } from '../kind.ts';
import type { ActiveFault, FaultSite, Restorer } from '../fault-site.ts';
import type { Link, Selector } from '../selection.ts';
import { all, fromSync, startWork, type Work } from '../work.ts';
import { describeProblem, DID_NOT_LEAVE } from './member-restoration.ts';

type Change = (active: ActiveFault, site: FaultSite, restorer: Restorer) => Work<void>;

/** The interval between the requests of one fault. A change that cannot commit is still pending at the next one. */
const REQUEST_INTERVAL_MS = 20;
/** The removal of a dead node needs no election, because its replacement has just joined. */
const DEAD_LEAVE_TIMEOUT_MS = 2_000;

const SHAPES: Readonly<Record<string, Change>> = {
  join: withEpochs(join),
  leave: withEpochs(leave),
  replace: withEpochs(replace),
  remove: (...args) => fromSync(() => remove(...args)),
  add,
};

/** A member may leave only if the rest still form a majority. */
const canLoseOne = (nodes: readonly NodeName[]): boolean => nodes.length >= 3;

/** Asks every other node to remove one member, because only the leader may accept. */
const drawRemoval: Selector = (random, nodes) => {
  if (!canLoseOne(nodes)) return undefined;
  const node = random.pick(nodes);
  const links = nodes.filter((each) => each !== node).map((each): Link => [each, node]);
  return linkSelection(links, [node]);
};

export const member: FaultKindSpec = {
  needs: 'members',
  silences: true,
  weight: 5,
  requiresShape: true,
  outlastsRun: () => true,
  colors: ['#2f57d6', '#90aaff'],
  costs: (shape) =>
    shape === 'replace' ? 'memory' : shape === 'leave' || shape === 'remove' ? 'place' : 'nothing',
  proof: { joined: 1, left: 1, replaced: 1, emptied: 1 },
  begin: (active, site, { restorer }) => restorer.exclusively(begin(active, site, restorer)),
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
    remove: { draw: drawRemoval, onlyByName: true },
    add: { draw: () => nodeSelection([]), onlyByName: true },
  },
};

function* begin(active: ActiveFault, site: FaultSite, restorer: Restorer): Work<void> {
  const { shape } = active.fault;
  const change = SHAPES[shape];
  if (change === undefined) throw new Error(`this runtime does not support "member:${shape}"`);
  // Each further node that does not return would bring the cluster closer to losing its quorum.
  if (restorer.missing.size === 0) yield* change(active, site, restorer);
  else active.details = [`skipped, because ${[...restorer.missing.values()].join(' and ')}`];
}

function withEpochs(change: Change): Change {
  return function* (active, site, restorer) {
    active.counters['epochBefore'] = (yield* site.members.view()).epoch;
    yield* change(active, site, restorer);
    const { undo } = active;
    active.undo = function* () {
      yield* undo();
      active.counters['epochAfter'] = (yield* site.members.view()).epoch;
    };
    active.counters['epochAfter'] = (yield* site.members.view()).epoch;
  };
}

function remove(active: ActiveFault, site: FaultSite, restorer: Restorer): void {
  const { removed } = restorer;
  // Every request may succeed, so one of the original members must never be named.
  for (const node of active.nodes)
    if (restorer.listRemaining().some((each) => each !== node) && !removed.has(node))
      removed.set(node, false);
  const nodes = (active.nodes = active.nodes.filter((node) => removed.has(node)));
  const left = new Set<NodeName>();
  const request = function* ([recipient, node]: Link): Work<void> {
    active.counters['requested'] = (active.counters['requested'] ?? 0) + 1;
    if (yield* site.members.requestRemoval(node, recipient)) left.add(node);
  };
  const requestAll = function* (): Work<void> {
    for (const link of active.fault.links.filter(([, node]) => nodes.includes(node))) {
      startWork(request(link));
      yield* site.sleep(REQUEST_INTERVAL_MS);
    }
  };
  const awaitRequests = startWork(requestAll());
  active.undo = function* () {
    yield* awaitRequests();
    yield* restore(active, restorer, nodes);
    active.counters['left'] = left.size;
  };
}

function* add(active: ActiveFault, site: FaultSite, restorer: Restorer): Work<void> {
  active.nodes = [yield* site.members.add()];
  restorer.admit(active, active.nodes[0] as NodeName);
  active.undo = () => restorer.restore();
}

function* join(active: ActiveFault, site: FaultSite, restorer: Restorer): Work<void> {
  const name = yield* site.members.add();
  active.nodes = [name];
  const { hasJoined, problem } = yield* restorer.join(name);
  active.counters['joined'] = hasJoined ? 1 : 0;
  active.undo = function* () {
    if (problem !== undefined) active.error = problem;
    yield* removeTemporaryNode(active, site, restorer, name);
  };
}

function* leave(active: ActiveFault, site: FaultSite, restorer: Restorer): Work<void> {
  const names = active.nodes;
  if (names.length === 0) throw new Error('expected the node that should leave');
  const leaveResults = yield* all(names.map((name) => site.members.leave(name)));
  active.nodes = names.filter((_, i) => leaveResults[i] === true);
  active.counters['left'] = active.nodes.length;
  // The target's error is read now, because it is cleared when the node rejoins.
  const isRefused = active.nodes.length === 0;
  const refusal = isRefused && describeProblem(site.members, names[0] as NodeName, DID_NOT_LEAVE);
  active.undo = function* () {
    yield* rejoin(active, restorer, names, active.nodes);
    if (refusal) active.error ??= refusal;
  };
}

function* replace(active: ActiveFault, site: FaultSite, restorer: Restorer): Work<void> {
  const [oldNode, ...others] = active.nodes;
  if (oldNode === undefined || others.length > 0)
    throw new Error('expected exactly one node to replace');
  const { returnsEmpty } = yield* site.members.describe();
  active.down = [oldNode];
  active.counters['killed'] = (yield* site.kill(oldNode)) ? 1 : 0;
  let name: NodeName;
  try {
    name = yield* site.members.add();
  } catch (error) {
    yield* site.start(oldNode);
    yield* site.members.join(oldNode);
    throw error;
  }
  active.nodes = [oldNode, name];
  const hasJoined = yield* site.members.join(name);
  const replaced = hasJoined && (yield* evict(active, site));
  active.counters['replaced'] = replaced ? 1 : 0;
  active.undo = function* () {
    if (!replaced || !returnsEmpty) yield* site.start(oldNode);
    // A system may refuse the old node while another join is incomplete, as etcd does with a learner.
    if (!hasJoined) {
      yield* restorer.restore();
      yield* removeTemporaryNode(active, site, restorer, name);
    }
    yield* rejoin(active, restorer, [oldNode], replaced ? [oldNode] : []);
    if (hasJoined) yield* removeTemporaryNode(active, site, restorer, name);
  };
}

/** Removes a dead node, unless the system evicts it by itself. */
function* evict(active: ActiveFault, site: FaultSite): Work<boolean> {
  const { members } = site;
  const [deadNode, newNode] = active.nodes as [NodeName, NodeName];
  if (yield* members.has(deadNode, false)) return true;
  if ((yield* members.describe()).isBuiltIn) {
    // A log-based protocol evicts an unresponsive member only when another node asks to join.
    if (!(yield* members.leave(newNode)) || !(yield* members.join(newNode))) return false;
  } else if (!(yield* members.leave(deadNode, DEAD_LEAVE_TIMEOUT_MS))) {
    // Some targets send the request to the leaving node itself.
    active.down = [];
    yield* site.start(deadNode);
    if (!(yield* members.leave(deadNode))) return false;
  }
  return yield* members.has(deadNode, false);
}

/** Readmits nodes, of which those in `left` are known to have been removed. */
function* rejoin(
  active: ActiveFault,
  restorer: Restorer,
  nodes: readonly NodeName[],
  left: readonly NodeName[],
): Work<void> {
  for (const node of nodes) restorer.removed.set(node, left.includes(node));
  yield* restore(active, restorer, nodes);
}

/** Restores all members, and reports on the fault's own nodes. */
function* restore(active: ActiveFault, restorer: Restorer, nodes: readonly NodeName[]): Work<void> {
  yield* restorer.restore();
  const problems = nodes.flatMap((node) => restorer.missing.get(node) ?? []);
  active.counters['returned'] = nodes.length - problems.length;
  const emptied = nodes.filter((node) => restorer.emptied.has(node)).length;
  if (emptied > 0) active.counters['emptied'] = emptied;
  if (problems.length > 0) active.error = problems.join(', and ');
}

/**
 * Removes a node that was added for the duration of the fault. If it does not leave gracefully, it is removed by force,
 * unless no other node is serving.
 */
function* removeTemporaryNode(
  active: ActiveFault,
  site: FaultSite,
  restorer: Restorer,
  node: NodeName,
): Work<void> {
  const hasLeft = yield* restorer.leave(node);
  const statuses = (yield* site.statuses()) ?? [];
  if (!hasLeft && !statuses.some(({ id, state }) => id !== nodeId(node) && state === 'serving')) {
    active.error ??= `${node} was not removed: no other node is serving, so it may have the only copy of the data`;
    return;
  }
  active.counters['dismissed'] = hasLeft ? 1 : 0;
  yield* site.members.remove(node);
}
