/**
 * Watches: some clients change keys, and now and then forget the past (compaction); the others follow all changes,
 * each from where it left off. Half of them now and then begin anew, from the first change that is kept or from the
 * next one; the rest stay, so that there are old watches, too.
 */
import type { Op, Value } from '../src/base/operation.ts';
import type { Random } from '../src/base/random.ts';
import type { HistoryEvent } from '../src/history/event.ts';
import type { Workload } from '../src/harness/clients/workload.ts';
import { drawWeighted } from './unique-values.ts';

type Change = readonly [revision: number, key?: number, value?: Value];

interface State {
  readonly mix: Readonly<Record<string, number>>;
  written: number;
  /** The last revision that anybody knows of. */
  last: number;
  /** It removed a key. */
  removed: boolean;
  /** The first one that may still be there. */
  kept: number;
  /** A removal is just being forgotten. */
  quiet: boolean;
  /** Where each watcher goes on. */
  readonly next: Record<string, number>;
}

const watch: Workload<State> = {
  name: 'watch',
  about: 'changes of keys, and clients that watch them: every change once, in order, none left out',
  needs: ['put', 'watch', 'compact'],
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

  next(s, { process, key, random }) {
    if (process % 2 === 0) {
      if (s.quiet) return 'wait';
      return compacts(s, random) ? compact(s) : change(s, key, random);
    }
    const roams = process % 4 === 1;
    if (s.next[process] === undefined || (roams && random.chance(1, 5)))
      s.next[process] = random.chance(1, 2) ? s.kept : s.last + 1;
    return { f: 'watch', key: 0, value: s.next[process] ?? 1 };
  },

  update(s, { f, type, process, value, result, observed }: HistoryEvent) {
    if (f === 'watch' && type === 'fail' && typeof observed === 'number')
      s.next[process] = observed;
    if (f === 'compact' && type !== 'invoke') s.quiet = false;
    if (type !== 'ok') return;
    const [revision, , left] =
      f === 'watch' ? ((result as readonly Change[]).at(-1) ?? []) : [result, 0, value];
    if (typeof revision !== 'number') return;
    if (revision > s.last) s.removed = left === null;
    s.last = Math.max(s.last, revision);
    if (f === 'watch') s.next[process] = revision + 1;
  },

  /** On every node somebody follows all changes from the first one on. */
  final: (s) => [{ f: 'watch', key: 0, value: s.kept }],
};

/**
 * After a removal the past is as likely to be forgotten as something is to change: the latest change is then among
 * what goes.
 */
function compacts({ mix, last, removed, kept }: State, random: Random): boolean {
  const { put = 0, compact = 0 } = mix;
  const weights = { put, compact: removed && compact > 0 ? put : compact };
  return last > kept && drawWeighted(random, weights, ['put', 'compact']) === 'compact';
}

/** While a removal is being forgotten nothing else changes: a later change would hide what a crash loses then. */
function compact(s: State): Op {
  s.quiet = s.removed;
  s.kept = s.last;
  return { f: 'compact', key: 0, value: s.last };
}

/** One in eight is a removal, and one in eight of two keys at once. */
function change(s: State, key: number, random: Random): Op {
  const kind = random.below(8);
  const value = (): number => ++s.written;
  const both = (): Value => [
    [key, value()],
    [key + 1, value()],
  ];
  return { f: 'put', key, value: kind === 0 ? null : kind === 1 ? both() : value() };
}

export default watch;
