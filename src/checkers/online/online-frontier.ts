/**
 * The online variant of the frontier search. It keeps only the configurations after the last return, the open
 * operations and the kinds of indeterminate operations.
 *
 * Future operations are unknown, so no value is ever dead. The search starts out exact, and an empty frontier is a
 * violation. If there are too many configurations, it lets indeterminate operations apply any number of times. That
 * over-approximates the object, so an empty frontier is still a proof. If there are still too many, it gives up.
 */
import { NEVER } from '../calls.ts';
import { SETS, STATE, TRAIL, USED } from '../linearizability/frontier/antichain.ts';
import { Frontier } from '../linearizability/frontier/frontier.ts';
import { LimitReached } from '../linearizability/frontier/limits.ts';
import { LostOperations } from '../linearizability/frontier/lost-operations.ts';
import { Multisets } from '../linearizability/frontier/multisets.ts';
import { OpenOperations } from '../linearizability/frontier/open-operations.ts';
import type { Following, Online } from './online.ts';
import type { Followed } from './translated.ts';
import type { Vocabulary } from './vocabulary.ts';

/** The maximum number of configurations to examine per return, so that recording is never delayed for long. */
const STEPS_MAX = 4000;
/** The maximum number of configurations to keep after a return. */
const WIDTH_MAX = 256;
/** The maximum number of kinds of indeterminate operations. */
const GONE_MAX = 256;
/** The maximum number of concurrent operations. */
const OPEN_MAX = 1024;
/** States are renumbered once there are more than this many. */
const STATES_MAX = 4096;
const BYTES_MAX = 1 << 26;
/** The capacity for operation kinds beyond those of the open operations. */
const KINDS = 64;
/** The initial number of slots for open operations. */
const SLOTS = 32;

/** The result when the search gives up. */
const TOO_WIDE: Following = { unfit: 'too many orders are possible at once' };

export class OnlineFrontier<T> implements Online<Followed<T>> {
  /** The search, or undefined while it is suspended and `#suspended` holds the configurations. */
  #search: Search<T> | undefined;
  #resting: readonly Configuration[] = [];
  readonly #words: Vocabulary<T>;
  readonly #limits = { steps: STEPS_MAX, bytes: BYTES_MAX };
  /** The open operations by slot. The slot is also the operation's index in the search. */
  #running: (Followed<T> | undefined)[] = [];
  /** The indeterminate operations, indexed by kind number. */
  readonly #gone: Gone<T>[] = [];
  #exact = true;

  /** `vocabulary` must be empty, and `initial` is the object's initial state. */
  constructor(words: Vocabulary<T>, initial: unknown) {
    this.#words = words;
    this.#resting = [{ state: initial, uses: [], owing: NO_SLOTS, done: NO_SLOTS }];
  }

  called(it: Followed<T>): Following {
    if (it.ret === NEVER) return this.#lose(it.op);
    let slot = this.#running.indexOf(undefined);
    if (slot === -1) {
      slot = this.#running.length;
      const slots = Math.max(SLOTS, 2 * slot);
      if (slots > OPEN_MAX) return TOO_WIDE;
      this.#renew(slots);
    }
    const kind = this.#kindOf(it.op);
    this.#running[slot] = it;
    const { open, frontier } = this.#awake();
    open.of.kind[slot] = kind;
    open.of.ret[slot] = it.ret;
    frontier.call(slot);
    return 'fine';
  }

  returned(it: Followed<T>): Following {
    const slot = this.#running.indexOf(it);
    const passed = this.#pass(slot, it.ret);
    this.#running[slot] = undefined;
    return passed;
  }

  /** Suspends the search if no operation is open, keeping only the configurations. */
  rest(): void {
    if (this.#search === undefined || this.#running.some((it) => it !== undefined)) return;
    this.#resting = this.#packed();
    this.#search = undefined;
    this.#running = [];
  }

  #pass(slot: number, rank: number): Following {
    const { frontier, words } = this.#awake();
    frontier.applyCalls();
    this.#limits.steps = frontier.steps + STEPS_MAX;
    try {
      if (!frontier.pass(slot, rank, Infinity)) return 'violated';
    } catch (error) {
      if (!(error instanceof LimitReached)) throw error;
      return this.#loosen() ? this.#pass(slot, rank) : TOO_WIDE;
    }
    if (frontier.crowded) frontier.thinOut([]);
    if (words.size > STATES_MAX) this.#renew();
    return frontier.now.width <= WIDTH_MAX || this.#loosen() ? 'fine' : TOO_WIDE;
  }

  #lose(op: T): Following {
    if (this.#words.isIdle(op)) return 'fine';
    const kind = this.#kindOf(op);
    let gone = this.#gone.find((known) => known.kind === kind);
    if (gone === undefined) {
      if (this.#gone.length === GONE_MAX) return TOO_WIDE;
      this.#gone.push((gone = { op, kind, count: 0 }));
      this.#renew();
    }
    gone.count++;
    this.#awake().lost.count(this.#gone.indexOf(gone), 1);
    return 'fine';
  }

  /** Returns the number of the operation's kind, growing the vocabulary if necessary. */
  #kindOf(op: T): number {
    const kind = this.#awake().words.kind(op);
    if (kind !== undefined) return kind;
    this.#renew();
    return this.#awake().words.kind(op) as number;
  }

  /**
   * Switches to the over-approximation, which needs fewer configurations. Returns false if it is already in use or
   * would not help.
   */
  #loosen(): boolean {
    if (!this.#exact || this.#gone.length === 0) return false;
    const { length } = this.#running;
    const known = this.#packed();
    this.#exact = false;
    this.#search = this.#made(known, length);
    return true;
  }

  /** Rebuilds the search, renumbering only what is still in use. */
  #renew(slots = this.#running.length): void {
    this.#search = this.#made(this.#packed(), slots);
  }

  #awake(): Search<T> {
    return (this.#search ??= this.#made(this.#resting, Math.max(SLOTS, this.#running.length)));
  }

  /** Exports the configurations in a form that does not depend on the current numbering. */
  #packed(): readonly Configuration[] {
    if (this.#search === undefined) return this.#resting;
    const { words, lost, frontier, open } = this.#search;
    frontier.applyCalls();
    const { stride } = frontier.now;
    const data = frontier.now.copy();
    const configurations: Configuration[] = [];
    for (let o = 0; o < data.length; o += stride) {
      const used = data[o + USED] as number;
      configurations.push({
        state: words.state(data[o + STATE] as number),
        uses: this.#gone.map((_, c) =>
          lost.multisets === undefined || c >= lost.multisets.kinds
            ? 0
            : lost.multisets.count(used, c),
        ),
        owing: data.slice(o + SETS, o + SETS + open.words),
        done: data.slice(o + SETS + open.words, o + SETS + 2 * open.words),
      });
    }
    return configurations;
  }

  #made(known: readonly Configuration[], slots: number): Search<T> {
    const words = this.#words.renewed(KINDS + 4 * (slots + this.#gone.length));
    const open = openOperations(slots);
    while (this.#running.length < slots) this.#running.push(undefined);
    const multisets =
      this.#exact && this.#gone.length > 0 ? new Multisets(this.#gone.length, 'exact') : undefined;
    for (const gone of this.#gone) gone.kind = words.kind(gone.op) as number;
    const lost = new LostOperations(
      Int32Array.from(this.#gone, ({ kind }) => kind),
      multisets,
    );
    lost.available.set(this.#gone.map(({ count }) => count));
    lost.usable = this.#gone.length > 0;
    const data = known.flatMap(({ state, uses, owing, done }) => {
      let used = 0;
      for (const [c, count] of uses.entries())
        for (let i = 0; i < count; i++) used = lost.plus(used, c);
      const fields = new Int32Array(SETS + 2 * open.words);
      fields[STATE] = words.number(state);
      fields[USED] = used;
      fields[TRAIL] = -1;
      fields.set(owing, SETS);
      fields.set(done, SETS + open.words);
      return [...fields];
    });
    for (const [slot, it] of this.#running.entries()) {
      if (it === undefined) continue;
      open.of.kind[slot] = words.kind(it.op) as number;
      open.of.ret[slot] = it.ret;
      open.add(slot);
    }
    const frontier = new Frontier(words.moves, open, lost, this.#limits);
    frontier.restore(Int32Array.from(data));
    return { words, open, lost, frontier };
  }
}

/** The components of a search. */
interface Search<T> {
  readonly words: Vocabulary<T>;
  readonly open: OpenOperations;
  readonly lost: LostOperations;
  readonly frontier: Frontier;
}

/** A configuration that is independent of the numbering. `uses` counts the applied indeterminate operations by kind. */
interface Configuration {
  readonly state: unknown;
  readonly uses: readonly number[];
  /** The bit sets of pending and done slots. */
  readonly owing: Int32Array;
  readonly done: Int32Array;
}

interface Gone<T> {
  readonly op: T;
  kind: number;
  count: number;
}

const NO_SLOTS = new Int32Array(0);

function openOperations(slots: number): OpenOperations {
  const of = {
    kind: new Int32Array(slots),
    ret: new Int32Array(slots),
    slot: Int32Array.from({ length: slots }, (_, slot) => slot),
  };
  return new OpenOperations(of, slots);
}
