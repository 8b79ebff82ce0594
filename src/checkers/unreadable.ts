/**
 * Lets a checker find anomalies in a history that has operations it cannot interpret. Such a history never passes, but
 * an anomaly in its readable part is an anomaly regardless of what the unreadable operations did.
 *
 * An unreadable operation that only observes is dropped. One that may have written can explain any later result on its
 * key, so every operation on that key that completed after its invocation becomes indeterminate.
 */
import { type Call, type KeyName, asIndeterminate, describeInvocation, isFailed } from './calls.ts';
import { forEachCall } from './prefetch.ts';

export interface Unreadable {
  readonly call: Call;
  /** A sentence that says why the operation cannot be interpreted. */
  readonly why: string;
  /** The keys that the operation may have changed. The key `undefined` stands for all keys. */
  readonly written: readonly KeyName[];
}

/** Builds its explanation on demand, because every operation is unreadable if the wrong checker was chosen. */
class UnreadableCall implements Unreadable {
  readonly call: Call;
  readonly written: readonly KeyName[];
  readonly #problem: string;

  constructor(call: Call, problem: string, written: readonly KeyName[]) {
    this.call = call;
    this.written = written;
    this.#problem = problem;
  }

  get why(): string {
    return `${describeInvocation(this.call)} ${this.#problem}.`;
  }
}

/**
 * Describes an operation whose effect is unknown. `problem` completes a sentence about the operation, and `written`
 * defaults to the operation's own key.
 */
export function unreadableWrite(
  call: Call,
  problem: string,
  written: readonly KeyName[] = possiblyWritten(call),
): Unreadable {
  return new UnreadableCall(call, problem, written);
}

/** Describes an operation that changed nothing that the checker looks at, such as a read with a malformed result. */
export function unreadableResult(call: Call, problem: string): Unreadable {
  return new UnreadableCall(call, problem, []);
}

/** Lists the problems that `findProblem` finds in the calls. */
export function listUnreadable(
  calls: readonly Call[],
  findProblem: (call: Call) => Unreadable | undefined,
): Unreadable[] {
  const unreadable: Unreadable[] = [];
  forEachCall(calls, (call) => {
    const problem = findProblem(call);
    if (problem !== undefined) unreadable.push(problem);
  });
  return unreadable;
}

/** Returns the keys that an operation with an unknown effect may have changed. */
export function possiblyWritten(call: Call): readonly KeyName[] {
  return isFailed(call) ? [] : [call.invoke.key];
}

/** Describes how the operations of a checker relate to keys, if that is not through their `key` field alone. */
export interface KeyAccess {
  /** Returns the keys that an operation uses. */
  keysOf?(call: Call): readonly KeyName[];
  /**
   * Removes an operation's results for the affected keys, and keeps its outcome and its other results. By default, an
   * operation that uses an affected key becomes indeterminate.
   */
  withoutResults?(call: Call, isAffected: (key: KeyName) => boolean): Call;
}

/** Returns a function that weakens any list of calls to its readable part. */
export function readablePart(
  unreadable: readonly Unreadable[],
  { keysOf = ({ invoke }) => [invoke.key], withoutResults }: KeyAccess = {},
): (calls: readonly Call[]) => readonly Call[] {
  if (unreadable.length === 0) return (calls) => calls;
  const dropped = new Set(unreadable.map(({ call }) => call.invoke.index));
  // Event indices are used instead of ranks, because ranks may be relative to one key.
  const firstWrite = new Map<KeyName, number>();
  for (const { call, written } of unreadable)
    for (const key of written)
      firstWrite.set(key, Math.min(firstWrite.get(key) ?? Infinity, call.invoke.index));
  const followsWrite = ({ end }: Call, key: KeyName): boolean =>
    (end?.index ?? -1) > (firstWrite.get(key) ?? Infinity);
  const weaken = (call: Call): Call => {
    const isAffected = (key: KeyName): boolean =>
      followsWrite(call, undefined) || followsWrite(call, key);
    if (withoutResults !== undefined) return withoutResults(call, isAffected);
    return isAffected(undefined) || keysOf(call).some(isAffected) ? asIndeterminate(call) : call;
  };
  return (calls) => {
    const kept = calls.filter(({ invoke }) => !dropped.has(invoke.index));
    return firstWrite.size === 0 ? kept : kept.map(weaken);
  };
}
