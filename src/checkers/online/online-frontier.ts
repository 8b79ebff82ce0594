/**
 * The online variant of the frontier search. It keeps only the configurations after the last return, the open
 * operations and the kinds of indeterminate operations. Repeating the offline search on a window instead delays the
 * clients and misses violations; `../README.md` has the measurements.
 *
 * Future operations are unknown, so any value may still be observed. The search starts out exact, and an empty frontier
 * is a violation. If there are too many configurations, it lets indeterminate operations apply any number of times.
 * That over-approximates the object, so an empty frontier is still a proof. If there are still too many, it gives up.
 */
import { type Call, NEVER } from '../calls.ts';
import type { Model } from '../checker.ts';
import { SETS, STATE, TRAIL, USED } from '../linearizability/frontier/antichain.ts';
import { Frontier } from '../linearizability/frontier/frontier.ts';
import { LimitReached } from '../linearizability/frontier/limits.ts';
import { IndeterminateOperations } from '../linearizability/frontier/indeterminate-operations.ts';
import { Multisets } from '../linearizability/frontier/multisets.ts';
import { OpenOperations } from '../linearizability/frontier/open-operations.ts';
import type { OnlineStatus, ObjectChecker } from './object-checker.ts';
import { ModelVocabulary } from './model-vocabulary.ts';

/** The maximum number of configurations to examine per return, so that recording is never delayed for long. */
const STEPS_MAX = 4000;
/** The maximum number of configurations to keep after a return. */
const WIDTH_MAX = 256;
/** The maximum number of kinds of indeterminate operations. */
const INDETERMINATE_KINDS_MAX = 256;
/** The maximum number of concurrent operations. */
const OPEN_MAX = 1024;
/** The search is rebuilt, discarding unused states, once it has numbered more states than this limit. */
const STATES_MAX = 4096;
const BYTES_MAX = 1 << 26;
/** The spare capacity for operation kinds, in addition to the kinds of the open operations. */
const SPARE_KINDS = 64;
/** The initial capacity for concurrent operations. */
const INITIAL_SLOTS = 32;

/** The status that is reported when the search exceeds one of its limits and gives up. */
const LIMIT_EXCEEDED: OnlineStatus = {
  unsupported: 'the operations have too many possible orders to check during the run',
};

export class OnlineFrontier implements ObjectChecker {
  /** The search, or undefined while it is suspended and `#suspended` holds the configurations. */
  #search: Search | undefined;
  #suspended: readonly Configuration[] = [];
  readonly #vocabulary: ModelVocabulary<unknown>;
  readonly #limits = { steps: STEPS_MAX, bytes: BYTES_MAX };
  /** The open operations by slot. The slot is also the operation's index in the search. */
  #running: (Call | undefined)[] = [];
  /** The indeterminate operations, grouped by kind, with a count for each kind. */
  readonly #indeterminate: IndeterminateKind[] = [];
  #exact = true;

  constructor(model: Model<unknown>) {
    this.#vocabulary = new ModelVocabulary(model);
    this.#suspended = [{ state: model.init, uses: [], pending: NO_SLOTS, done: NO_SLOTS }];
  }

  called(operation: Call): OnlineStatus {
    if (operation.ret === NEVER) return this.#addIndeterminate(operation);
    let slot = this.#running.indexOf(undefined);
    if (slot === -1) {
      slot = this.#running.length;
      const slots = Math.max(INITIAL_SLOTS, 2 * slot);
      if (slots > OPEN_MAX) return LIMIT_EXCEEDED;
      this.#rebuild(slots);
    }
    const kind = this.#kindOf(operation);
    this.#running[slot] = operation;
    const { open, frontier } = this.#resume();
    open.of.kind[slot] = kind;
    open.of.ret[slot] = operation.ret;
    frontier.call(slot);
    return 'fine';
  }

  returned(operation: Call): OnlineStatus {
    return this.#pass(this.#running.indexOf(operation), operation.ret);
  }

  /** Suspends the search if no operation is open, keeping only the configurations. */
  suspend(): void {
    if (this.#search === undefined || this.#running.some((operation) => operation !== undefined))
      return;
    this.#suspended = this.#exportConfigurations();
    this.#search = undefined;
    this.#running = [];
  }

  #pass(slot: number, rank: number): OnlineStatus {
    const { frontier, vocabulary } = this.#resume();
    frontier.applyCalls();
    this.#limits.steps = frontier.steps + STEPS_MAX;
    try {
      if (!frontier.pass(slot, rank, Infinity)) return 'violated';
    } catch (error) {
      if (!(error instanceof LimitReached)) throw error;
      return this.#relax() ? this.#pass(slot, rank) : LIMIT_EXCEEDED;
    }
    // A rebuild below would otherwise reopen the operation that has just returned.
    this.#running[slot] = undefined;
    if (frontier.needsCollection) frontier.collectGarbage([]);
    if (vocabulary.size > STATES_MAX) this.#rebuild();
    return frontier.now.width <= WIDTH_MAX || this.#relax() ? 'fine' : LIMIT_EXCEEDED;
  }

  #addIndeterminate(op: Call): OnlineStatus {
    if (this.#vocabulary.isIdle(op)) return 'fine';
    const kind = this.#kindOf(op);
    let entry = this.#indeterminate.find((known) => known.kind === kind);
    if (entry === undefined) {
      if (this.#indeterminate.length === INDETERMINATE_KINDS_MAX) return LIMIT_EXCEEDED;
      this.#indeterminate.push((entry = { op, kind, count: 0 }));
      this.#rebuild();
    }
    entry.count++;
    this.#resume().lost.count(this.#indeterminate.indexOf(entry), 1);
    return 'fine';
  }

  /** Returns the number of the operation's kind, and rebuilds the search with more capacity if necessary. */
  #kindOf(op: Call): number {
    const kind = this.#resume().vocabulary.kind(op);
    if (kind !== undefined) return kind;
    this.#rebuild();
    return this.#resume().vocabulary.kind(op) as number;
  }

  /**
   * Lets indeterminate operations apply any number of times, an over-approximation that needs fewer configurations.
   * Returns false if that mode is already in use or would not help.
   */
  #relax(): boolean {
    if (!this.#exact || this.#indeterminate.length === 0) return false;
    const { length } = this.#running;
    const configurations = this.#exportConfigurations();
    this.#exact = false;
    this.#search = this.#buildSearch(configurations, length);
    return true;
  }

  /** Rebuilds the search, keeping only the states and operation kinds that are still in use. */
  #rebuild(slots = this.#running.length): void {
    this.#search = this.#buildSearch(this.#exportConfigurations(), slots);
  }

  #resume(): Search {
    return (this.#search ??= this.#buildSearch(
      this.#suspended,
      Math.max(INITIAL_SLOTS, this.#running.length),
    ));
  }

  /** Exports the configurations in a form that does not depend on how states and operations are currently numbered. */
  #exportConfigurations(): readonly Configuration[] {
    if (this.#search === undefined) return this.#suspended;
    const { vocabulary, lost: indeterminate, frontier, open } = this.#search;
    frontier.applyCalls();
    const { stride } = frontier.now;
    const data = frontier.now.copy();
    const configurations: Configuration[] = [];
    for (let offset = 0; offset < data.length; offset += stride) {
      const used = data[offset + USED] as number;
      configurations.push({
        state: vocabulary.state(data[offset + STATE] as number),
        uses: this.#indeterminate.map((_, kindNumber) =>
          indeterminate.multisets === undefined || kindNumber >= indeterminate.multisets.kinds
            ? 0
            : indeterminate.multisets.count(used, kindNumber),
        ),
        pending: data.slice(offset + SETS, offset + SETS + open.words),
        done: data.slice(offset + SETS + open.words, offset + SETS + 2 * open.words),
      });
    }
    return configurations;
  }

  #buildSearch(configurations: readonly Configuration[], slots: number): Search {
    const vocabulary = this.#vocabulary.renewed(
      SPARE_KINDS + 4 * (slots + this.#indeterminate.length),
    );
    const open = openOperations(slots);
    while (this.#running.length < slots) this.#running.push(undefined);
    const multisets =
      this.#exact && this.#indeterminate.length > 0
        ? new Multisets(this.#indeterminate.length, 'exact')
        : undefined;
    for (const entry of this.#indeterminate) entry.kind = vocabulary.kind(entry.op) as number;
    const indeterminate = new IndeterminateOperations(
      Int32Array.from(this.#indeterminate, ({ kind }) => kind),
      multisets,
    );
    indeterminate.available.set(this.#indeterminate.map(({ count }) => count));
    indeterminate.usable = this.#indeterminate.length > 0;
    const data = configurations.flatMap(({ state, uses, pending, done }) => {
      let used = 0;
      for (const [kindNumber, count] of uses.entries())
        for (let i = 0; i < count; i++) used = indeterminate.plus(used, kindNumber);
      const fields = new Int32Array(SETS + 2 * open.words);
      fields[STATE] = vocabulary.number(state);
      fields[USED] = used;
      fields[TRAIL] = -1;
      fields.set(pending, SETS);
      fields.set(done, SETS + open.words);
      return [...fields];
    });
    for (const [slot, operation] of this.#running.entries()) {
      if (operation === undefined) continue;
      open.of.kind[slot] = vocabulary.kind(operation) as number;
      open.of.ret[slot] = operation.ret;
      open.add(slot);
    }
    const frontier = new Frontier(vocabulary.moves, open, indeterminate, this.#limits);
    frontier.restore(Int32Array.from(data));
    return { vocabulary, open, lost: indeterminate, frontier };
  }
}

/** The state of one frontier search. */
interface Search {
  readonly vocabulary: ModelVocabulary<unknown>;
  readonly open: OpenOperations;
  readonly lost: IndeterminateOperations;
  readonly frontier: Frontier;
}

/**
 * A search configuration that does not depend on how states are numbered. `uses` counts the applied indeterminate
 * operations by kind.
 */
interface Configuration {
  readonly state: unknown;
  readonly uses: readonly number[];
  /** The bit sets of the open operations that must still be linearized and of those that have been applied. */
  readonly pending: Int32Array;
  readonly done: Int32Array;
}

interface IndeterminateKind {
  readonly op: Call;
  kind: number;
  count: number;
}

const NO_SLOTS = new Int32Array(0);

function openOperations(slots: number): OpenOperations {
  const operations = {
    kind: new Int32Array(slots),
    ret: new Int32Array(slots),
    slot: Int32Array.from({ length: slots }, (_, slot) => slot),
  };
  return new OpenOperations(operations, slots);
}
