/**
 * Tests watches. Some clients change keys and occasionally compact the history, while the others watch all changes,
 * each resuming where it left off. Half of the watchers occasionally restart from the oldest retained revision or the
 * next one. The rest never restart, so that long-lived watches are tested too.
 */
import type { Op, Value } from '../src/base/operation.ts';
import { pickWeighted, type Random } from '../src/base/random.ts';
import type { HistoryEvent } from '../src/history/event.ts';
import type { Workload } from '../src/runner/clients/workload.ts';

type Change = readonly [revision: number, key?: number, value?: Value];

interface State {
  readonly mix: Readonly<Record<string, number>>;
  written: number;
  /** The latest revision that any client has seen. */
  last: number;
  /** Whether the latest revision deleted a key. */
  removed: boolean;
  /** The oldest revision that may still be retained. */
  kept: number;
  /** Whether updates are paused because a compaction at the revision of a deletion is in flight. */
  quiet: boolean;
  /** The revision at which each watcher resumes. */
  readonly next: Record<string, number>;
}

const watch: Workload<State> = {
  name: 'watch',
  about: 'updates and watches; checks that every change is delivered once and in order',
  needs: ['put', 'watch', 'compact'],
  opaqueValues: true,
  checks: ['watch', 'stats'],
  mix: { put: 30, compact: 1 },
  init: ({ mix }) => ({
    mix,
    written: 0,
    last: 0,
    removed: false,
    kept: 1,
    quiet: false,
    next: {},
  }),

  next(state, { process, key, random }) {
    if (process % 2 === 0) {
      if (state.quiet) return 'wait';
      return shouldCompact(state, random) ? compact(state) : change(state, key, random);
    }
    const restarts = process % 4 === 1;
    if (state.next[process] === undefined || (restarts && random.chance(1, 5)))
      state.next[process] = random.chance(1, 2) ? state.kept : state.last + 1;
    return { f: 'watch', key: 0, value: state.next[process] ?? 1 };
  },

  update(state, { f, type, process, value, result, observed }: HistoryEvent) {
    if (f === 'watch' && type === 'fail' && typeof observed === 'number')
      state.next[process] = observed;
    if (f === 'compact' && type !== 'invoke') state.quiet = false;
    if (type !== 'ok') return;
    const [revision, , newValue] =
      f === 'watch' ? ((result as readonly Change[]).at(-1) ?? []) : [result, 0, value];
    if (typeof revision !== 'number') return;
    if (revision > state.last) state.removed = newValue === null;
    state.last = Math.max(state.last, revision);
    if (f === 'watch') state.next[process] = revision + 1;
  },

  /** On every node, a client watches all changes from the oldest retained revision. */
  final: (state) => [{ f: 'watch', key: 0, value: state.kept }],
};

/**
 * Decides whether to compact. After a deletion, compaction is as likely as an update, so that the latest change is
 * often among those compacted.
 */
function shouldCompact({ mix, last, removed, kept }: State, random: Random): boolean {
  const { put = 0, compact = 0 } = mix;
  const weights = { put, compact: removed && compact > 0 ? put : compact };
  return last > kept && pickWeighted(random, weights, ['put', 'compact']) === 'compact';
}

/**
 * Returns a compaction at the latest revision. If that revision is a deletion, updates pause until the compaction
 * completes, because a later update would hide a revision that a crash loses at that point.
 */
function compact(state: State): Op {
  state.quiet = state.removed;
  state.kept = state.last;
  return { f: 'compact', key: 0, value: state.last };
}

/** Returns an update. One in eight is a deletion, and one in eight writes two keys atomically. */
function change(state: State, key: number, random: Random): Op {
  const kind = random.below(8);
  const value = (): number => ++state.written;
  const twoKeyWrite = (): Value => [
    [key, value()],
    [key + 1, value()],
  ];
  return { f: 'put', key, value: kind === 0 ? null : kind === 1 ? twoKeyWrite() : value() };
}

export default watch;
