/**
 * Decides which reads can show a loss. `finalReads` in the header states that the run ends by reading every key to its
 * end in operations that are marked as final, and the history cannot pass without them.
 */
import { type Call, type KeyName, isOk } from '../calls.ts';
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

/** Without marked final reads, an element that this many successive reads lack is lost even if a later read failed. */
export const CONFIRMING_READS = 50;

/**
 * Returns a test of whether an element that is missing from a read of a key, and from all later ones, is lost. Only a final
 * read must be up to date. The test relies on what was invoked, so that an earlier read never replaces one that failed.
 * If no read is marked, the final read of a node is the last one that it began, unless the header has `staleReads`.
 */
export function createLossTest({ header, all }: Calls): (read: Call) => boolean {
  if (hasFinalReads({ header })) return ({ invoke }) => invoke.final === true;
  const reads = all.filter(({ invoke }) => invoke.f === 'read');
  const first = reads.find(({ invoke, end }) => invoke.final === true || end?.final === true);
  if (first !== undefined || header['staleReads'] === true)
    return ({ call }) => call >= (first?.call ?? Infinity);
  const unsuccessful = reads.filter((read) => !isOk(read));
  const lastFailure = new Map(unsuccessful.map(({ invoke, call }) => [invoke.node, call]));
  const confirmed = reads.filter(isOk).at(-CONFIRMING_READS)?.call ?? -1;
  return ({ invoke, call, ret }) => call <= confirmed || ret > (lastFailure.get(invoke.node) ?? -1);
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
