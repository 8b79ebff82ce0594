/**
 * Processes end without warning, and are started again on their old disks. `survivors`: at least this many other
 * nodes must hold the data at that moment; nodes are spared if need be.
 */
import type { NodeName } from '../../../base/operation.ts';
import { each } from '../begin.ts';
import { GROUPS, ofNodes } from '../draw.ts';
import type { KindOfFault } from '../kind.ts';
import type { Applied, Keeper, Place } from '../place.ts';
import { holdersOf } from '../standing.ts';
import type { Draw } from '../strike.ts';
import { carryOut, told, type Work } from '../work.ts';

/**
 * Times of a rolling kill, in ms: how long a node stays down, and how often to look whether it holds the data again.
 */
const DOWN_MS = 300;
const LOOK_MS = 100;
/** Enough for two or three nodes to die and come back, one after the other. */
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
      // Also starts nodes that were dead before: the fault that killed them left them down because this one was on.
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

/** Never strikes all nodes: a kill takes a node's memory, so another one must be left that holds the data. */
function butNotAll(group: Draw): Draw {
  return (random, nodes) => {
    const struck = group(random, nodes);
    if (struck === undefined || struck.nodes.length >= nodes.length) return undefined;
    return { ...struck, params: { survivors: 1 } };
  };
}

/**
 * A rolling kill: one node after the other, again and again. The next one dies when the last one holds the data
 * again.
 */
class Roll {
  readonly #on: Applied;
  readonly #at: Place;
  readonly #keeper: Keeper;
  readonly #order: readonly NodeName[];
  readonly #killed = new Set<NodeName>();
  #turn = 0;
  #stopped = false;
  /** A node is being killed, is down, or is being started. */
  #busy = false;
  #whenFree: () => void = () => {};

  constructor(on: Applied, at: Place, keeper: Keeper) {
    this.#on = on;
    this.#at = at;
    this.#keeper = keeper;
    this.#order = on.nodes;
  }

  /** Returns when the first node is dead, or if it may not die yet; the others follow in the background. */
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
    // The end may come while a node is being killed: that one is brought back, too.
    while (!this.#stopped || struck !== undefined) {
      if (struck === undefined) yield* this.#at.sleep(LOOK_MS);
      else yield* this.#bringBack(struck);
      struck = this.#stopped ? undefined : yield* this.#strike();
    }
  }

  /** Kills the next node. Undefined: it may not die now, or is down already. */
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

  /** Returns when the last node was started again. */
  *#stop(): Work<void> {
    this.#stopped = true;
    if (this.#busy) yield* told<void>((done) => (this.#whenFree = () => done()));
    this.#on.nodes = [...this.#killed];
  }
}
