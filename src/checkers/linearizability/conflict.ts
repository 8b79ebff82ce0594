/**
 * The result of an algorithm for one key. A conflict explains why no linearization exists in terms of a few operations,
 * each identified by its *row*, which is its index among the key's operations. `explain-conflict.ts` describes
 * conflicts, and `evidence.ts` verifies them.
 */
import type { Value } from '../../base/operation.ts';
import type { Call } from '../calls.ts';
import { changesNothing } from './weaken.ts';

/** Two values, or chains of values, each of which must have been overwritten before the other was written. */
export interface Interleaved {
  readonly kind: 'interleaved';
  readonly first: ValueSpan;
  readonly second: ValueSpan;
  readonly links: readonly number[];
}

/**
 * The operation on a value that completed early and the one that was invoked late. `early` is undefined for the initial
 * value, which no operation wrote.
 */
export interface ValueSpan {
  readonly early: number | undefined;
  readonly late: number;
}

export type Conflict = Contradiction & {
  /** The elements of a set that the conflict concerns. A read may return millions of others. */
  readonly elements?: readonly Value[];
};

type Contradiction =
  /** `op` observed a value that was never written. */
  | { readonly kind: 'phantom'; readonly op: number }
  /** Two read-modify-writes both replaced the same value. */
  | { readonly kind: 'consumed-twice'; readonly first: number; readonly second: number }
  /** Each operation replaced the value written by another one, forming a cycle, so none can be first. */
  | { readonly kind: 'cycle'; readonly ops: readonly number[] }
  /** The values imply that `before` comes first, but it was invoked after `after` returned. */
  | {
      readonly kind: 'inverted';
      readonly before: number;
      readonly after: number;
      /** The chain of writers that leads from `before` to `after`. */
      readonly links: readonly number[];
    }
  | Interleaved
  /** A counter returned a value that no number of adds produces, or a list read returned a non-list. */
  | { readonly kind: 'no-place'; readonly op: number }
  /** Two adds or appends returned the same position. */
  | { readonly kind: 'same-answer'; readonly first: number; readonly second: number }
  /** The append `op` returned a position at which `read` observed a different element. */
  | { readonly kind: 'wrong-answer'; readonly op: number; readonly read: number }
  /** Two reads of a list, neither of which is a prefix of the other. */
  | { readonly kind: 'forked'; readonly first: number; readonly second: number }
  /** `op` observed `needed` adds, but only `called` eligible adds had been invoked when it returned. */
  | {
      readonly kind: 'too-few';
      readonly op: number;
      readonly needed: number;
      readonly called: number;
    }
  /** `add` returned before `op` was invoked, but `op` observed too few adds to include it. */
  | { readonly kind: 'no-room'; readonly op: number; readonly add: number }
  /**
   * `op` observed a counter below (if `sign` is 1) or above (-1) the bound that follows from the adds since the
   * observation `since`, or since the initial value if that is -1.
   */
  | {
      readonly kind: 'out-of-bounds';
      readonly op: number;
      readonly since: number;
      readonly bound: number;
      readonly sign: 1 | -1;
    }
  /** Two dequeues returned the same element. */
  | { readonly kind: 'taken-twice'; readonly first: number; readonly second: number }
  /**
   * The enqueue `first` returned before the enqueue `second` was invoked. However, `take` dequeued the second element
   * before `left`, the dequeue of the first, was invoked. `left` is -1 if the first element was never dequeued.
   */
  | {
      readonly kind: 'overtaken';
      readonly first: number;
      readonly second: number;
      readonly take: number;
      readonly left: number;
    }
  /**
   * `op` found the queue empty, although it contained at least one element throughout. `held` lists the enqueues and
   * dequeues of those elements.
   */
  | { readonly kind: 'not-empty'; readonly op: number; readonly held: readonly number[] }
  /**
   * `op` popped an element that later pushes must have covered. `held` lists the push of that element, followed by the
   * pushes and pops of the others.
   */
  | { readonly kind: 'buried'; readonly op: number; readonly held: readonly number[] }
  /**
   * `first` and other elements were enqueued before the one that `op` dequeued. No completed dequeue returned them, and
   * too few indeterminate dequeues had been invoked to account for them when `op` returned.
   */
  | { readonly kind: 'left-behind'; readonly first: number; readonly op: number }
  /** The search found a linearization of the history up to the return of `op`, but none that includes it. */
  | { readonly kind: 'exhausted'; readonly op: number };

export type SearchResult =
  /**
   * The history is linearizable. `order` lists the operations' indices in linearization order, if that was requested.
   */
  | { readonly type: 'valid'; readonly order: readonly number[] | Int32Array }
  | { readonly type: 'invalid'; readonly conflict: Conflict }
  | { readonly type: 'not-applicable'; readonly why: string }
  | {
      readonly type: 'undecided';
      readonly reason: 'budget' | 'memory';
      /** The operation whose return the search could not get past, and the number of operations concurrent with it. */
      readonly at: number;
      readonly width: number;
    };

export function notApplicable(why: string): SearchResult {
  return { type: 'not-applicable', why };
}

/** Returns the indices of the operations in a conflict, with the one most likely to be at fault last. */
export function conflictRows(conflict: Conflict): number[] {
  switch (conflict.kind) {
    case 'phantom':
    case 'no-place':
    case 'too-few':
    case 'exhausted':
      return [conflict.op];
    case 'wrong-answer':
      return [conflict.read, conflict.op];
    case 'consumed-twice':
    case 'same-answer':
    case 'taken-twice':
    case 'forked':
      return [conflict.first, conflict.second];
    case 'overtaken':
      return [conflict.first, conflict.second, conflict.left, conflict.take].filter(
        (r) => r !== -1,
      );
    case 'cycle':
      return [...conflict.ops];
    case 'not-empty':
    case 'buried':
      return [...conflict.held, conflict.op];
    case 'left-behind':
      return [conflict.first, conflict.op];
    case 'no-room':
      return [conflict.add, conflict.op];
    case 'out-of-bounds':
      return [conflict.since, conflict.op].filter((row) => row !== -1);
    case 'inverted':
      return [...conflict.links, conflict.before, conflict.after];
    case 'interleaved': {
      const { first, second, links } = conflict;
      const endpoints = [first.early, first.late, second.early, second.late];
      return [...links, ...endpoints.filter((row) => row !== undefined)];
    }
  }
}

/** Returns the index of the operation that cannot be linearized, which the user should look at first. */
export function findCulprit(calls: readonly Call[], conflict: Conflict): number {
  if (conflict.kind === 'inverted' && actsAsRead(calls[conflict.before] as Call))
    return conflict.before;
  if (conflict.kind === 'interleaved' && conflict.second.early === conflict.second.late)
    return conflict.first.late;
  return culpritRow(conflict);
}

/** Returns the operations that the explanation of a conflict blames. That of an exhausted search can blame any. */
export function blamedRows(calls: readonly Call[], conflict: Conflict): readonly number[] {
  if (conflict.kind === 'exhausted') return [];
  const symmetricKinds = ['consumed-twice', 'same-answer', 'taken-twice', 'forked', 'cycle'];
  return symmetricKinds.includes(conflict.kind)
    ? conflictRows(conflict)
    : [findCulprit(calls, conflict)];
}

/** Returns whether the operation is an observation, or an update that changed nothing. */
export function actsAsRead(call: Call): boolean {
  return isObservation(call) || changesNothing(call);
}

/** Guesses from the conflict alone which operation cannot be linearized. `findCulprit` is more accurate. */
export function culpritRow(conflict: Conflict): number {
  return conflictRows(conflict).at(-1) as number;
}

/** Returns whether the operation observed a value without changing it, as a read or a failed cas does. */
export function isObservation({ invoke, end }: Call): boolean {
  return invoke.f === 'read' || invoke.f === 'contains' || end?.type === 'fail';
}
