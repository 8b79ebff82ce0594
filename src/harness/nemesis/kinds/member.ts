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
import { nodeId } from '../../../base/node-name.ts';
import type { NodeName } from '../../../base/operation.ts';
import { ofNodes } from '../draw.ts';
import type { KindOfFault } from '../kind.ts';
import type { Applied, Place } from '../place.ts';
import { all, type Work } from '../work.ts';

/** How long a node may take to join and start serving, and to leave. */
export const COME_WITHIN_MS = 15_000;
export const GO_WITHIN_MS = 10_000;

const SHAPES: Readonly<Record<string, (on: Applied, at: Place) => Work<void>>> = {
  join,
  leave,
  replace,
};

/** A member may leave only if the rest still form a majority. */
const mayLose = (nodes: readonly NodeName[]): boolean => nodes.length >= 3;

export const member: KindOfFault = {
  needs: 'members',
  silences: true,
  costs: (shape) => (shape === 'replace' ? 'memory' : shape === 'leave' ? 'place' : 'nothing'),
  proof: { joined: 1, left: 1, replaced: 1 },
  *begin(on, at) {
    const change = SHAPES[on.fault.shape];
    if (change === undefined)
      throw new Error(`this runtime does not support "member:${on.fault.shape}"`);
    on.counters['epochBefore'] = (yield* at.members.view()).epoch;
    yield* change(on, at);
    yield* seeEpoch(on, at);
  },
  shapes: {
    join: { draw: () => ofNodes([]) },
    leave: {
      draw: (random, nodes) => (mayLose(nodes) ? ofNodes([random.pick(nodes)]) : undefined),
    },
    replace: {
      draw: (random, nodes) =>
        mayLose(nodes) ? ofNodes([random.pick(nodes)], { survivors: 1 }) : undefined,
    },
  },
};

function* join(on: Applied, at: Place): Work<void> {
  const name = yield* at.members.add();
  on.nodes = [name];
  on.undo = function* () {
    yield* dismiss(on, at, name);
    yield* seeEpoch(on, at);
  };
  const came = yield* at.members.comes(name);
  on.counters['joined'] = came && (yield* at.members.has(name, true)) ? 1 : 0;
}

function* leave(on: Applied, at: Place): Work<void> {
  const names = on.nodes;
  if (names.length === 0) throw new Error('expected the node that should leave');
  on.undo = function* () {
    const came = yield* all(names.map((name) => at.members.comes(name)));
    const missing = names.filter((_, i) => came[i] !== true);
    on.counters['returned'] = names.length - missing.length;
    yield* seeEpoch(on, at);
    if (missing.length > 0) on.error = notBack(missing);
  };
  const gone = yield* all(names.map((name) => at.members.goes(name)));
  on.nodes = names.filter((_, i) => gone[i] === true);
  on.counters['left'] = on.nodes.length;
}

function* replace(on: Applied, at: Place): Work<void> {
  const [old, ...others] = on.nodes;
  if (old === undefined || others.length > 0)
    throw new Error('expected exactly one node to replace');
  const comeBack = function* (): Work<boolean> {
    yield* at.start(old);
    return yield* at.members.comes(old);
  };
  on.down = [old];
  on.counters['killed'] = (yield* at.kill(old)) ? 1 : 0;
  let name: NodeName;
  try {
    name = yield* at.members.add();
  } catch (error) {
    yield* comeBack();
    throw error;
  }
  on.nodes = [old, name];
  on.undo = function* () {
    const came = yield* comeBack();
    on.counters['returned'] = came ? 1 : 0;
    yield* dismiss(on, at, name);
    yield* seeEpoch(on, at);
    if (!came) on.error = notBack([old]);
  };
  const came = yield* at.members.comes(name);
  let replaced = came && (yield* at.members.has(old, false));
  // A log-based protocol evicts an unresponsive member only when another node asks to join.
  if (came && !replaced && (yield* at.members.goes(name)) && (yield* at.members.comes(name)))
    replaced = yield* at.members.has(old, false);
  on.counters['replaced'] = replaced ? 1 : 0;
}

/**
 * Removes a node that was added for the duration of the fault. If it does not leave gracefully, it is removed by force,
 * unless no other node is serving.
 */
function* dismiss(on: Applied, at: Place, node: NodeName): Work<void> {
  const left = yield* at.members.goes(node);
  const statuses = (yield* at.statuses()) ?? [];
  if (!left && !statuses.some(({ id, state }) => id !== nodeId(node) && state === 'serving')) {
    on.error = `${node} was not removed: no other node is serving, so it may have the only copy of the data`;
    return;
  }
  on.counters['dismissed'] = left ? 1 : 0;
  yield* at.members.remove(node);
}

function* seeEpoch(on: Applied, at: Place): Work<void> {
  on.counters['epochAfter'] = (yield* at.members.view()).epoch;
}

function notBack(nodes: readonly NodeName[]): string {
  return `${nodes.join(' ')} did not rejoin within ${COME_WITHIN_MS / 1000} s`;
}
