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

/** Decides whether something that is missing from a read, and from all later ones, is lost. */
export interface LossRule {
  /** Returns whether the read must be up to date. */
  readonly isFinal: (read: Call) => boolean;
  /** The number of successive reads that show a loss although none of them is final. */
  readonly confirmingReads: number;
  /** A sentence for the evidence, with a leading space, if the rule rests on an assumption. */
  readonly caveat: string;
}

/** The number of reads that confirm a loss if reads are known to be stale or have failed. */
export const CONFIRMING_READS = 50;

/** A pause lasts at least this long, and at least this many times the mean interval between updates. */
const PAUSE = { ns: 1e9, intervals: 5 };

/**
 * Returns the rule for a history that marks no read as final. A read that precedes an update is not final. If reads may be
 * stale, a final one must also follow a pause, in which a test lets the system converge.
 */
export function inferLossRule(updates: readonly Call[], mayBeStale: boolean): LossRule {
  const firstNs = updates[0]?.invoke.time ?? 0;
  const lastNs = updates.reduce(
    (latest, call) => Math.max(latest, (isOk(call) ? call.end : call.invoke)?.time ?? 0),
    firstNs,
  );
  const pauseNs = Math.max(PAUSE.ns, (PAUSE.intervals * (lastNs - firstNs)) / updates.length);
  const lastUpdate = updates.at(-1)?.call ?? -1;
  return {
    isFinal: ({ invoke, ret }) =>
      ret > lastUpdate && (!mayBeStale || invoke.time - lastNs >= pauseNs),
    confirmingReads: mayBeStale ? CONFIRMING_READS : 2,
    caveat: ' No operation is marked as final, so the last read was taken as the final one.',
  };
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
