/**
 * Kills processes and later restarts them with their existing disks. Nodes are spared if necessary, so that at least
 * `survivors` other nodes have the data. With `lateMs`, only the first majority of the nodes restarts at once.
 */
import type { NodeName } from '../../base/operation.ts';
import { forEachNode } from '../begin.ts';
import { GROUPS, nodeSelection } from '../draw.ts';
import type { FaultKindSpec } from '../kind.ts';
import type { ActiveFault, FaultCoordinator, FaultSite } from '../fault-site.ts';
import { nodesWithData } from '../cluster-state.ts';
import type { Selector } from '../selection.ts';
import { runWork, fromCallback, type Work } from '../work.ts';

/** How long a node stays down in a rolling kill, and how often to check whether it has recovered. */
const DOWN_MS = 300;
const POLL_INTERVAL_MS = 100;
/** The duration of a rolling kill, which is long enough for two or three nodes to crash and recover in turn. */
const ROLLING_KILL_NS = 8e9;

export const kill: FaultKindSpec = {
  needs: 'program',
  silences: true,
  weight: 8,
  common: true,
  restarts: true,
  haltedState: 'down',
  needsVolume: true,
  leaderOutage: 'crash',
  needsDurability: (shape) => shape === 'all',
  exclusionWord: 'kill',
  colors: ['#1f2430', '#f1f3f5'],
  costs: () => 'memory',
  proof: { killed: 1 },
  *begin(active, site, coordinator) {
    if (active.fault.shape === 'rolling')
      return yield* new RollingKill(active, site, coordinator).begin();
    const targets = active.nodes;
    active.down = targets;
    active.nodes = yield* forEachNode(active, (node) => site.kill(node));
    active.counters['killed'] = active.nodes.length;
    active.undo = function* () {
      // Healing also restarts the nodes that an earlier kill left down because this fault was still active.
      const { lateMs } = active.fault.params;
      const first = lateMs === undefined ? targets.length : Math.floor(targets.length / 2) + 1;
      active.counters['restarted'] = yield* coordinator.startAll(targets.slice(0, first));
      if (lateMs === undefined) return;
      yield* site.sleep(lateMs);
      active.counters['restarted'] += yield* coordinator.startAll(targets.slice(first));
    };
  },
  shapes: {
    one: { draw: excludeAllNodes(GROUPS.one) },
    minority: { draw: excludeAllNodes(GROUPS.minority) },
    majority: { draw: excludeAllNodes(GROUPS.majority) },
    rolling: {
      rolling: true,
      draw: (random, nodes) =>
        nodes.length < 2
          ? undefined
          : { ...nodeSelection(random.shuffle(nodes), { survivors: 1 }), forNs: ROLLING_KILL_NS },
    },
    all: { draw: GROUPS.all, onlyByName: true },
    leader: {
      draw: (_, nodes) =>
        nodes.length < 2 ? undefined : nodeSelection('leader', { survivors: 1 }),
      onlyByName: true,
    },
  },
};

/**
 * Restricts a selector so that it never selects all nodes, because a kill destroys a node's memory and another node
 * must still have the data.
 */
function excludeAllNodes(group: Selector): Selector {
  return (random, nodes) => {
    const victim = group(random, nodes);
    if (victim === undefined || victim.nodes.length >= nodes.length) return undefined;
    return { ...victim, params: { survivors: 1 } };
  };
}

/** A rolling kill, which cycles through the nodes. Each is killed once the previous one has recovered its data. */
class RollingKill {
  readonly #active: ActiveFault;
  readonly #site: FaultSite;
  readonly #coordinator: FaultCoordinator;
  readonly #order: readonly NodeName[];
  readonly #killed = new Set<NodeName>();
  #nextIndex = 0;
  #stopped = false;
  /** Whether a node is being killed, is down or is being restarted. */
  #busy = false;
  #onIdle: () => void = () => {};

  constructor(active: ActiveFault, site: FaultSite, coordinator: FaultCoordinator) {
    this.#active = active;
    this.#site = site;
    this.#coordinator = coordinator;
    this.#order = active.nodes;
  }

  /**
   * Returns once the first node is dead, or immediately if it cannot be killed yet. The rest follow in the background.
   */
  *begin(): Work<void> {
    const active = this.#active;
    Object.assign(active.counters, { killed: 0, restarted: 0 });
    active.undo = () => this.#stop();
    const first = yield* this.#killNext();
    runWork(
      this.#run(first),
      () => {},
      (error) => {
        active.error = (error as Error).message;
        this.#markIdle();
      },
    );
  }

  *#run(first: NodeName | undefined): Work<void> {
    let victim = first;
    // The fault may be healed while a node is being killed. That node must be restarted too.
    while (!this.#stopped || victim !== undefined) {
      if (victim === undefined) yield* this.#site.sleep(POLL_INTERVAL_MS);
      else yield* this.#restart(victim);
      victim = this.#stopped ? undefined : yield* this.#killNext();
    }
  }

  /** Kills the next node. Yields undefined if it must be spared for now or is already down. */
  *#killNext(): Work<NodeName | undefined> {
    const active = this.#active;
    this.#busy = true;
    const next = this.#order[this.#nextIndex % this.#order.length];
    const [node] = next === undefined ? [] : yield* this.#coordinator.claim(active, [next]);
    active.down = active.nodes;
    if (node === undefined || !(yield* this.#site.kill(node))) {
      active.nodes = active.down = [];
      this.#markIdle();
      return undefined;
    }
    this.#nextIndex++;
    this.#killed.add(node);
    active.counters['killed']! += 1;
    return node;
  }

  *#restart(node: NodeName): Work<void> {
    const active = this.#active;
    yield* this.#site.sleep(DOWN_MS);
    active.nodes = active.down = [];
    active.counters['restarted']! += yield* this.#coordinator.startAll([node]);
    this.#markIdle();
    while (!this.#stopped && !(yield* this.#hasData(node)))
      yield* this.#site.sleep(POLL_INTERVAL_MS);
    const { gapMs = 0 } = active.fault.params;
    for (let waitedMs = 0; waitedMs < gapMs && !this.#stopped; waitedMs += POLL_INTERVAL_MS)
      yield* this.#site.sleep(POLL_INTERVAL_MS);
  }

  *#hasData(node: NodeName): Work<boolean> {
    const statuses = yield* this.#site.statuses();
    if (statuses === undefined) return yield* this.#site.serves(node);
    return nodesWithData(statuses).includes(node);
  }

  #markIdle(): void {
    this.#busy = false;
    this.#onIdle();
  }

  /** Returns once the last killed node has been restarted. */
  *#stop(): Work<void> {
    this.#stopped = true;
    if (this.#busy) yield* fromCallback<void>((done) => (this.#onIdle = () => done()));
    this.#active.nodes = [...this.#killed];
  }
}
