/** Explains why one operation is in the causal past of another, as a chain of session order and reads-from steps. */
import type { Call } from '../calls.ts';
import { type Look, type Moment, type Write, isLook } from './session-history.ts';

/** Finds causal chains in one history. The predecessors of each operation are computed on first use. */
export class Chains {
  readonly #moments: readonly Moment[];
  #links: Links | undefined;

  constructor(moments: readonly Moment[]) {
    this.#moments = moments;
  }

  /**
   * Returns a chain from one operation to the other, inclusive, through as few sessions as possible. It contains only
   * the first and last operation from each session, or only the two endpoints if no chain exists.
   */
  between(from: Write, to: Write | Look): readonly Call[] {
    this.#links ??= linksOf(this.#moments);
    // Operations that returned before `from` was invoked are unlikely to be on the chain, so try without them first.
    const way =
      this.#search(from.call, to.call, ({ ret }) => ret > from.call.call) ??
      this.#search(from.call, to.call, () => true);
    return way === undefined ? [from.call, to.call] : this.#turns(way);
  }

  /** Searches backward, exhausting session order before following each level of reads-from edges. */
  #search(from: Call, to: Call, within: (call: Call) => boolean): readonly Call[] | undefined {
    const { own, saw } = this.#links as Links;
    const then = new Map<Call, Call | undefined>();
    for (let level: [Call, Call | undefined][] = [[to, undefined]]; level.length > 0;) {
      const next: [Call, Call][] = [];
      for (const [call, later] of level) {
        if (then.has(call)) continue;
        then.set(call, later);
        if (call === from) return wayFrom(from, then);
        const before = own.get(call);
        if (before !== undefined && within(before)) level.push([before, call]);
        for (const write of saw.get(call) ?? []) if (within(write)) next.push([write, call]);
      }
      level = next;
    }
    return undefined;
  }

  /** Drops the interior operations of each session. */
  #turns(way: readonly Call[]): Call[] {
    const { own } = this.#links as Links;
    const inside = (i: number): boolean =>
      own.get(way[i] as Call) === way[i - 1] && own.get(way[i + 1] as Call) === way[i];
    return way.filter((_, i) => i === 0 || i === way.length - 1 || !inside(i));
  }
}

function wayFrom(first: Call, then: ReadonlyMap<Call, Call | undefined>): Call[] {
  const way: Call[] = [];
  for (let at: Call | undefined = first; at !== undefined; at = then.get(at)) way.push(at);
  return way;
}

/** For each operation, its predecessor in its session and the writes that it observed. */
interface Links {
  readonly own: ReadonlyMap<Call, Call>;
  readonly saw: ReadonlyMap<Call, readonly Call[]>;
}

function linksOf(moments: readonly Moment[]): Links {
  const own = new Map<Call, Call>();
  const saw = new Map<Call, readonly Call[]>();
  const last = new Map<number, Call>();
  for (const moment of moments) {
    const { call, session } = moment;
    const before = last.get(session);
    if (before !== undefined && before !== call) own.set(call, before);
    last.set(session, call);
    const seen = isLook(moment) ? moment.saw.map((write) => write.call) : undefined;
    if (seen !== undefined) saw.set(call, seen);
  }
  return { own, saw };
}
