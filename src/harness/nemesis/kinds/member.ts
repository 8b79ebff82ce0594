/**
 * Changes of the membership. Whether a change has happened is read from the members' statuses. One that does not
 * happen in time, since other faults are in its way, counts as without effect, not as an error.
 *
 * | shape | when applied | when undone |
 * | --- | --- | --- |
 * | leave | the node leaves in good order | it comes back |
 * | join | a brand-new node joins | it leaves and is removed |
 * | replace | the node is killed and loses its memory; a brand-new node joins, and the view no longer has the dead one | the dead one comes back on its old disk; the new one leaves and is removed |
 */
import { nodeId } from '../../../base/node-name.ts';
import type { NodeName } from '../../../base/operation.ts';
import { ofNodes } from '../draw.ts';
import type { KindOfFault } from '../kind.ts';
import type { Applied, Place } from '../place.ts';
import { all, type Work } from '../work.ts';

/** How long a node may take to become a member that serves, and to leave, in ms. */
export const COME_WITHIN_MS = 15_000;
export const GO_WITHIN_MS = 10_000;

const SHAPES: Readonly<Record<string, (on: Applied, at: Place) => Work<void>>> = {
  join,
  leave,
  replace,
};

/** A member may leave only if the others are a majority. */
const mayLose = (nodes: readonly NodeName[]): boolean => nodes.length >= 3;

export const member: KindOfFault = {
  needs: 'members',
  silences: true,
  costs: (shape) => (shape === 'replace' ? 'memory' : shape === 'leave' ? 'place' : 'nothing'),
  proof: { joined: 1, left: 1, replaced: 1 },
  *begin(on, at) {
    const change = SHAPES[on.fault.shape];
    if (change === undefined)
      throw new Error(`nothing here can carry out "member:${on.fault.shape}"`);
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
  if (names.length === 0) throw new Error('name the node that leaves');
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
  if (old === undefined || others.length > 0) throw new Error('name the one node to replace');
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
  // A log gives up a silent member only when somebody asks for a place.
  if (came && !replaced && (yield* at.members.goes(name)) && (yield* at.members.comes(name)))
    replaced = yield* at.members.has(old, false);
  on.counters['replaced'] = replaced ? 1 : 0;
}

/**
 * Removes a node that was added for the time of the fault. It leaves in good order, or else is removed by force,
 * unless no other node serves.
 */
function* dismiss(on: Applied, at: Place, node: NodeName): Work<void> {
  const left = yield* at.members.goes(node);
  const statuses = (yield* at.statuses()) ?? [];
  if (!left && !statuses.some(({ id, state }) => id !== nodeId(node) && state === 'serving')) {
    on.error = `${node} stays: no other node serves, and it may be the last that holds the data`;
    return;
  }
  on.counters['dismissed'] = left ? 1 : 0;
  yield* at.members.remove(node);
}

function* seeEpoch(on: Applied, at: Place): Work<void> {
  on.counters['epochAfter'] = (yield* at.members.view()).epoch;
}

function notBack(nodes: readonly NodeName[]): string {
  return `${nodes.join(' ')} did not come back within ${COME_WITHIN_MS / 1000} s`;
}
