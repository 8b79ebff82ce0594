/**
 * Kills processes and later restarts them with their existing disks. Nodes are spared if necessary, so that at least
 * `survivors` other nodes have the data.
 */
import type { NodeName } from '../../../base/operation.ts';
import { each } from '../begin.ts';
import { GROUPS, ofNodes } from '../draw.ts';
import type { KindOfFault } from '../kind.ts';
import type { Applied, Keeper, Place } from '../place.ts';
import { holdersOf } from '../standing.ts';
import type { Draw } from '../strike.ts';
import { carryOut, told, type Work } from '../work.ts';

/** How long a node stays down in a rolling kill, and how often to check whether it has recovered. */
const DOWN_MS = 300;
const LOOK_MS = 100;
/** This is long enough for two or three nodes to die and recover in turn. */
const ROLL_NS = 8e9;

export const kill: KindOfFault = {
  needs: 'program',
  alone: true,
  silences: true,
  costs: () => 'memory',
  proof: { killed: 1 },
  *begin(on, at, keeper) {
    if (on.fault.shape === 'rolling') return yield* new Roll(on, at, keeper).begin();
    const asked = on.nodes;
    on.down = asked;
    on.nodes = yield* each(on, (node) => at.kill(node));
    if (!at.holdsTheDead) on.down = on.nodes;
    on.counters['killed'] = on.nodes.length;
    on.undo = function* () {
      // This also restarts nodes that an earlier fault killed and left down because this one was active.
      on.counters['restarted'] = yield* keeper.startAll(asked);
    };
  },
  shapes: {
    one: { draw: butNotAll(GROUPS.one) },
    minority: { draw: butNotAll(GROUPS.minority) },
    majority: { draw: butNotAll(GROUPS.majority) },
    rolling: {
      inTurn: true,
      draw: (random, nodes) =>
        nodes.length < 2
          ? undefined
          : { ...ofNodes(random.shuffle(nodes), { survivors: 1 }), forNs: ROLL_NS },
    },
    all: { draw: GROUPS.all, onlyByName: true },
  },
};

/** Never selects all nodes, because a kill destroys a node's memory and another node must still have the data. */
function butNotAll(group: Draw): Draw {
  return (random, nodes) => {
    const struck = group(random, nodes);
    if (struck === undefined || struck.nodes.length >= nodes.length) return undefined;
    return { ...struck, params: { survivors: 1 } };
  };
}

/** A rolling kill, which cycles through the nodes. Each is killed once the previous one has recovered its data. */
class Roll {
  readonly #on: Applied;
  readonly #at: Place;
  readonly #keeper: Keeper;
  readonly #order: readonly NodeName[];
  readonly #killed = new Set<NodeName>();
  #turn = 0;
  #stopped = false;
  /** Whether a node is being killed, is down or is being restarted. */
  #busy = false;
  #whenFree: () => void = () => {};

  constructor(on: Applied, at: Place, keeper: Keeper) {
    this.#on = on;
    this.#at = at;
    this.#keeper = keeper;
    this.#order = on.nodes;
  }

  /**
   * Returns once the first node is dead, or immediately if it cannot be killed yet. The rest follow in the background.
   */
  *begin(): Work<void> {
    const on = this.#on;
    Object.assign(on.counters, { killed: 0, restarted: 0 });
    on.undo = () => this.#stop();
    const first = yield* this.#strike();
    carryOut(
      this.#goOn(first),
      () => {},
      (error) => {
        on.error = (error as Error).message;
        this.#free();
      },
    );
  }

  *#goOn(first: NodeName | undefined): Work<void> {
    let struck = first;
    // The fault may be healed while a node is being killed. That node must be restarted too.
    while (!this.#stopped || struck !== undefined) {
      if (struck === undefined) yield* this.#at.sleep(LOOK_MS);
      else yield* this.#bringBack(struck);
      struck = this.#stopped ? undefined : yield* this.#strike();
    }
  }

  /** Kills the next node. Yields undefined if it must be spared for now or is already down. */
  *#strike(): Work<NodeName | undefined> {
    const on = this.#on;
    this.#busy = true;
    const next = this.#order[this.#turn % this.#order.length];
    const [node] = next === undefined ? [] : yield* this.#keeper.claim(on, [next]);
    on.down = on.nodes;
    if (node === undefined || !(yield* this.#at.kill(node))) {
      on.nodes = on.down = [];
      this.#free();
      return undefined;
    }
    this.#turn++;
    this.#killed.add(node);
    on.counters['killed']! += 1;
    return node;
  }

  *#bringBack(node: NodeName): Work<void> {
    const on = this.#on;
    yield* this.#at.sleep(DOWN_MS);
    on.nodes = on.down = [];
    on.counters['restarted']! += yield* this.#keeper.startAll([node]);
    this.#free();
    while (!this.#stopped && !(yield* this.#holds(node))) yield* this.#at.sleep(LOOK_MS);
  }

  *#holds(node: NodeName): Work<boolean> {
    const statuses = yield* this.#at.statuses();
    if (statuses === undefined) return yield* this.#at.serves(node);
    return holdersOf(statuses).includes(node);
  }

  #free(): void {
    this.#busy = false;
    this.#whenFree();
  }

  /** Returns once the last killed node has been restarted. */
  *#stop(): Work<void> {
    this.#stopped = true;
    if (this.#busy) yield* told<void>((done) => (this.#whenFree = () => done()));
    this.#on.nodes = [...this.#killed];
  }
}
