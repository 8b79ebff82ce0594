/** The sequential specification of a stack. `pop` returns the top element, or nil if the stack is empty. */
import type { Value } from '../../base/operation.ts';
import type { Foreseen, Foresight, Model } from '../checker.ts';

/** An immutable, interned stack. Stacks with the same elements are the same object. */
export interface Stack {
  readonly id: number;
  /** The serialized top element, or undefined if the stack is empty. */
  readonly top: string | undefined;
  readonly below: Stack | undefined;
}

/** Returns the serialized elements of a stack from bottom to top. */
export function elementsOfStack(stack: Stack): string[] {
  const elements: string[] = [];
  for (let s: Stack | undefined = stack; s?.top !== undefined; s = s.below) elements.push(s.top);
  return elements.toReversed();
}

/** The state is the stack. `initial` lists its initial elements from bottom to top. */
export function stackModel(initial: Value): Model<Stack> {
  const empty: Stack = { id: 0, top: undefined, below: undefined };
  const known = new Map<string, Stack>();
  const pushed = (below: Stack, top: string): Stack => {
    return known.getOrInsertComputed(`${below.id} ${top}`, () => ({
      id: known.size + 1,
      top,
      below,
    }));
  };
  const start = Array.isArray(initial) ? (initial as readonly Value[]).map((e) => text(e)) : [];
  return {
    name: 'stack',
    init: start.reduce(pushed, empty),
    observed: 'late',
    key: ({ id }) => id,
    traits: (_, result) => (result.type === 'ok' && result.value === null ? { pure: true } : {}),
    step(s, op, result) {
      if (op.f === 'push') return pushed(s, text(op.value));
      if (op.f !== 'pop')
        throw new TypeError(`the stack model does not support the operation "${op.f}"`);
      if (result.type !== 'ok') return s.below ?? s;
      if (result.value === null) return s.top === undefined ? s : undefined;
      return s.top === text(result.value) ? s.below : undefined;
    },
    foresee: (history) => rejectBuriedElements(start, history),
  };
}

function text(value: Value): string {
  return JSON.stringify(value);
}

/** The interval in which an element is popped: no earlier than `from`, and definitely before `by`. */
interface PopInterval {
  readonly from: number;
  readonly by: number;
}

interface Count {
  pushes: number;
  pops: number;
  from: number;
  by: number;
}

const STAYS: PopInterval = { from: Infinity, by: Infinity };

/** Rejects pushing b on top of a if a's pop returned before any pop that could return b was invoked. */
function rejectBuriedElements(
  start: readonly string[],
  history: readonly Foreseen[],
): Foresight<Stack> {
  const intervals = popIntervals(start, history);
  const earliest = new Map<Stack, number>();
  /** Returns the earliest time by which some element of the stack must have been popped. */
  const earliestPop = (stack: Stack): number => {
    const unknown: Stack[] = [];
    let s = stack;
    for (; s.below !== undefined && !earliest.has(s); s = s.below) unknown.push(s);
    let by = earliest.get(s) ?? Infinity;
    for (const each of unknown.toReversed()) {
      by = Math.min(by, intervals.get(each.top as string)?.by ?? Infinity);
      earliest.set(each, by);
    }
    return by;
  };
  return {
    refuses: (s, { f, value }) =>
      f === 'push' && (intervals.get(text(value)) ?? STAYS).from > earliestPop(s),
  };
}

/**
 * Computes when each element is popped. An element with more pushes than known pops may stay on the stack or be removed
 * by an indeterminate pop.
 */
function popIntervals(
  start: readonly string[],
  history: readonly Foreseen[],
): ReadonlyMap<string, PopInterval> {
  const counts = new Map<string, Count>();
  const of = (element: string): Count =>
    counts.getOrInsertComputed(element, () => ({ pushes: 0, pops: 0, from: Infinity, by: -1 }));
  for (const element of start) of(element).pushes++;
  let firstIndeterminatePop = Infinity;
  for (const { op, result, call, ret } of history) {
    if (op.f === 'push') of(text(op.value)).pushes++;
    else if (result.type !== 'ok') firstIndeterminatePop = Math.min(firstIndeterminatePop, call);
    else {
      const count = of(text(result.value));
      count.pops++;
      count.from = Math.min(count.from, call);
      count.by = Math.max(count.by, ret);
    }
  }
  return new Map(
    [...counts].map(([element, { pushes, pops, from, by }]) => [
      element,
      pops >= pushes ? { from, by } : { from: Math.min(from, firstIndeterminatePop), by: Infinity },
    ]),
  );
}
