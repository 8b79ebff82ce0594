/** Explains why one operation is in the causal past of another, as a chain of session order and reads-from steps. */
import { minusOnes } from '../../base/int-list.ts';
import type { Call } from '../calls.ts';
import {
  type SessionRead,
  type SessionStep,
  type Write,
  isSessionRead,
} from './session-history.ts';
import { NONE } from '../value-index.ts';

/** Finds causal chains in one history. The predecessors of each operation are computed on first use. */
export class CausalChains {
  readonly #steps: readonly SessionStep[];
  #links: Links | undefined;

  constructor(steps: readonly SessionStep[]) {
    this.#steps = steps;
  }

  /**
   * Returns a causal chain from `from` to `to`, inclusive, through as few sessions as possible. The result contains
   * only the first and last operation from each session, or only the two endpoints if no chain exists.
   */
  between(from: Write, to: Write | SessionRead): readonly Call[] {
    this.#links ??= buildLinks(this.#steps);
    // Operations that returned before `from` was invoked are unlikely to be on the chain, so try without them first.
    const path =
      this.#search(from.call, to.call, ({ ret }) => ret > from.call.call) ??
      this.#search(from.call, to.call, () => true);
    return path === undefined ? [from.call, to.call] : this.#endpoints(path);
  }

  /**
   * Searches backward from `to` for `from`. It follows session order before reads-from edges, so that the path crosses
   * as few sessions as possible.
   */
  #search(from: Call, to: Call, within: (call: Call) => boolean): readonly Call[] | undefined {
    const { previous, readFrom } = this.#links as Links;
    const successor = new Map<Call, Call | undefined>();
    for (let level: [Call, Call | undefined][] = [[to, undefined]]; level.length > 0;) {
      const next: [Call, Call][] = [];
      for (const [call, later] of level) {
        if (successor.has(call)) continue;
        successor.set(call, later);
        if (call === from) return tracePath(from, successor);
        const before = previous(call);
        if (before !== undefined && within(before)) level.push([before, call]);
        for (const write of readFrom(call)) if (within(write)) next.push([write, call]);
      }
      level = next;
    }
    return undefined;
  }

  /** Shortens a causal chain by keeping only the first and last of consecutive operations in one session. */
  #endpoints(path: readonly Call[]): Call[] {
    const { previous } = this.#links as Links;
    const inside = (i: number): boolean =>
      previous(path[i] as Call) === path[i - 1] && previous(path[i + 1] as Call) === path[i];
    return path.filter((_, i) => i === 0 || i === path.length - 1 || !inside(i));
  }
}

function tracePath(first: Call, successor: ReadonlyMap<Call, Call | undefined>): Call[] {
  const path: Call[] = [];
  for (let at: Call | undefined = first; at !== undefined; at = successor.get(at)) path.push(at);
  return path;
}

/** For each operation, its predecessor in its session and the writes that it observed. */
interface Links {
  readonly previous: (call: Call) => Call | undefined;
  readonly readFrom: (call: Call) => readonly Call[];
}

function buildLinks(steps: readonly SessionStep[]): Links {
  // These columns hold positions in `steps`, and are indexed by the invocation rank of an operation.
  const ranks = 1 + steps.reduce((highest, { call }) => Math.max(highest, call.call), 0);
  const previous = minusOnes(ranks);
  const read = minusOnes(ranks);
  const last: number[] = [];
  steps.forEach((step, position) => {
    const before = last[step.session] ?? NONE;
    if (before !== NONE && steps[before]?.call !== step.call) previous[step.call.call] = before;
    last[step.session] = position;
    if (isSessionRead(step)) read[step.call.call] = position;
  });
  const stepAt = (at = NONE): SessionStep | undefined => (at === NONE ? undefined : steps[at]);
  return {
    previous: ({ call }) => stepAt(previous[call])?.call,
    readFrom: ({ call }) =>
      (stepAt(read[call]) as SessionRead | undefined)?.saw.map((write) => write.call) ?? [],
  };
}
