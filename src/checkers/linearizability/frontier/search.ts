/**
 * The frontier search, which processes returns in time order with a `Frontier`. If no configuration survives a return,
 * it backtracks to a checkpoint and widens the beam for a window before that return. In the `when needed` mode, it also
 * enables indeterminate operations in that window.
 */
import { NEVER } from '../../calls.ts';
import { Frontier } from './frontier.ts';
import { BeamSchedule } from './beam-schedule.ts';
import { type FrontierLimits, LimitReached } from './limits.ts';
import type { Comparison } from './multisets.ts';
import type { Task } from './task.ts';
import { Timeline } from './timeline.ts';
import { type Step, Trails } from './trails.ts';

/**
 * How indeterminate operations are applied. `when needed` applies them only near returns that require it, and `freely`
 * applies them any number of times.
 */
export type IndeterminateMode = 'never' | 'when needed' | 'freely' | 'once';

export interface SearchOptions extends FrontierLimits {
  readonly lost: IndeterminateMode;
  /**
   * The beam widths, where Infinity keeps all configurations. The first applies at every return, and the wider ones
   * where the first was too narrow.
   */
  readonly beams: readonly number[];
  readonly comparison: Comparison;
  /** Whether to record the steps that led to each configuration. */
  readonly trails: boolean;
}

export type SearchOutcome =
  | { readonly type: 'survived'; readonly path: readonly Step[] }
  /** No configuration survived the return of operation `at`. `cut` means that the beam had dropped some earlier. */
  | {
      readonly type: 'died';
      readonly at: number;
      readonly cut: boolean;
      readonly states: readonly number[];
    }
  /** Operation `at` is illegal in every state, so no use of the indeterminate operations can help. */
  | { readonly type: 'impossible'; readonly at: number }
  | {
      readonly type: 'gave up';
      readonly reason: 'budget' | 'memory';
      readonly at: number;
      readonly open: number;
    };

/** The number of returns between checkpoints, and the maximum number of checkpoints. */
const CHECKPOINT_INTERVAL = 16;
const CHECKPOINTS_MAX = 400;

interface Checkpoint {
  /** The return that follows the checkpoint, as an index among all events (`rank`) and among the returns (`number`). */
  readonly rank: number;
  readonly number: number;
  readonly data: Int32Array;
}

export class Search {
  readonly #task: Task;
  readonly #options: SearchOptions;
  readonly #timeline: Timeline;
  readonly #frontier: Frontier;
  #returns = 0;
  readonly #schedule: BeamSchedule;
  /** The index of the first return at which configurations were dropped. */
  #firstCut = Infinity;
  readonly #checkpoints: Checkpoint[] = [];

  constructor(task: Task, options: SearchOptions) {
    this.#task = task;
    this.#options = options;
    const tracksUse = options.lost === 'when needed' || options.lost === 'once';
    this.#timeline = new Timeline(task, tracksUse ? options.comparison : undefined);
    const { open, lost } = this.#timeline;
    const trails = options.trails ? new Trails() : undefined;
    this.#frontier = new Frontier(task.moves, open, lost, options, trails);
    this.#schedule = new BeamSchedule(options.beams, task.n);
  }

  get widest(): number {
    return this.#frontier.widest;
  }

  run(): SearchOutcome {
    try {
      return this.#walk();
    } catch (error) {
      if (!(error instanceof LimitReached)) throw error;
      const { reason } = error;
      return { type: 'gave up', reason, at: this.#frontier.at, open: this.#timeline.open.count };
    }
  }

  #walk(): SearchOutcome {
    const frontier = this.#frontier;
    const { events } = this.#timeline;
    const { ret, kind, moves } = this.#task;
    for (let rank = 0; rank < events.length; rank++) {
      const code = events[rank] as number;
      if (code < 0) continue;
      const op = code >> 1;
      if ((code & 1) === 0) {
        if (ret[op] === NEVER) this.#timeline.countIndeterminate(op, 1);
        else frontier.call(op);
        continue;
      }
      frontier.applyCalls();
      if (this.#pass(op, rank)) continue;
      if (this.#options.lost === 'when needed' && moves.isImpossible(kind[op] as number))
        return { type: 'impossible', at: op };
      const resumeRank = this.#backtrack(rank);
      if (resumeRank === undefined)
        return { type: 'died', at: op, cut: this.#cut, states: frontier.now.states() };
      rank = resumeRank;
    }
    return { type: 'survived', path: frontier.path() };
  }

  #pass(op: number, rank: number): boolean {
    const frontier = this.#frontier;
    if (this.#options.beams.length > 1) this.#checkpoint(rank);
    this.#timeline.lost.usable = this.#mayUseIndeterminate();
    if (!frontier.pass(op, rank, this.#schedule.beam(this.#returns))) return false;
    if (frontier.cut && !this.#cut) this.#firstCut = this.#returns;
    this.#returns++;
    if (frontier.needsCollection)
      frontier.collectGarbage(this.#checkpoints.map(({ data }) => data));
    return true;
  }

  /** Whether any configurations were dropped, in which case an empty frontier proves nothing. */
  get #cut(): boolean {
    return this.#firstCut !== Infinity;
  }

  #mayUseIndeterminate(): boolean {
    switch (this.#options.lost) {
      case 'never':
        return false;
      case 'when needed':
        return this.#schedule.level(this.#returns) > 0;
      default:
        return this.#timeline.lost.kinds.length > 0;
    }
  }

  #checkpoint(rank: number): void {
    const latest = this.#checkpoints.at(-1)?.number ?? -CHECKPOINT_INTERVAL;
    if (this.#returns < latest + CHECKPOINT_INTERVAL) return;
    // Backtracking to retry with a wider beam cannot help here, because the beam drops nothing from a frontier that
    // has a single configuration.
    const isSingleConfiguration =
      this.#frontier.now.width === 1 && this.#options.lost !== 'when needed';
    if (isSingleConfiguration && latest >= 0) return;
    const data = this.#frontier.now.copy();
    this.#checkpoints.push({ rank, number: this.#returns, data });
    // Keep the first checkpoint so that the whole history can be searched again.
    if (this.#checkpoints.length > CHECKPOINTS_MAX) this.#checkpoints.splice(1, 1);
  }

  /**
   * Backtracks to a checkpoint to retry the current return with a wider beam or with indeterminate operations. Returns
   * undefined if a retry cannot help.
   */
  #backtrack(rank: number): number | undefined {
    const whenNeeded = this.#options.lost === 'when needed' && this.#timeline.lost.kinds.length > 0;
    if (!whenNeeded && !this.#cut) return undefined;
    const from = this.#schedule.raise(this.#returns, this.#firstCut);
    if (from === undefined) return undefined;
    while ((this.#checkpoints.at(-1) as Checkpoint).number > from) this.#checkpoints.pop();
    const checkpoint = this.#checkpoints.at(-1) as Checkpoint;
    this.#timeline.rewind(rank, checkpoint.rank);
    this.#frontier.restore(checkpoint.data);
    this.#returns = checkpoint.number;
    if (this.#firstCut >= checkpoint.number) this.#firstCut = Infinity;
    return checkpoint.rank - 1;
  }
}
