/**
 * Finds the final reads that a header promises. `finalReads` states that the run ends by reading every key to its end
 * in operations that are marked as final, and the history cannot pass without them.
 */
import { type Call, type KeyName } from '../calls.ts';
import type { Calls } from './property.ts';

export interface FinalReads {
  /** The operation that completed the final read of each key. */
  readonly ends: ReadonlyMap<KeyName, Call>;
  /** The reason why the history cannot pass, if the final read of some key is incomplete. */
  readonly incomplete: string | undefined;
}

export function hasFinalReads({ header }: Pick<Calls, 'header'>): boolean {
  return header['finalReads'] === true;
}

/** `reachesEnd` returns whether an operation observed the end of its key, as a dequeue from an empty queue does. */
export function findFinalReads(calls: Calls, reachesEnd: (call: Call) => boolean): FinalReads {
  const ends = new Map<KeyName, Call>();
  if (!hasFinalReads(calls)) return { ends, incomplete: undefined };
  for (const call of calls.all)
    if (call.invoke.final === true && reachesEnd(call)) ends.set(call.invoke.key, call);
  const unread = calls.all.find(({ invoke }) => !ends.has(invoke.key));
  const incomplete =
    unread &&
    `the final read of key ${unread.invoke.key} did not complete, so a loss cannot be ruled out.`;
  return { ends, incomplete };
}
