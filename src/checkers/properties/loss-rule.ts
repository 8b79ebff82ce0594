/**
 * Decides which reads of a set or a queue can show a loss if the history marks none as final. `lastReadsFinal` in the header
 * holds the user's answer, if there is one, and `recoveryNs` the time within which the test requires convergence.
 */
import { clientOf } from '../../history/event.ts';
import { firstWhere } from '../../base/first-where.ts';
import { asFaults } from '../../history/jepsen-faults.ts';
import { type Call, isOk } from '../calls.ts';
import { type Calls, oncePerHistory } from './property.ts';

export interface LossRule {
  /** Returns whether the read must be up to date. */
  readonly isFinal: (read: Call) => boolean;
  /** The reads that may or may not be final. They prevent a pass if they lack an element. */
  readonly ambiguous: readonly Call[];
  /** The number of successive reads that show a loss although none of them is final. */
  readonly confirmingReads: number;
  /** A sentence for the evidence, with a leading space, if the rule rests on an assumption. */
  readonly caveat: string;
}

/** The operations on one set or queue, in invocation order and with any outcome. */
export interface Observations {
  readonly updates: readonly Call[];
  readonly reads: readonly Call[];
}

/** What the keys of a history together show about its system. It needs a pass over them, so it caches its result. */
export interface Staleness {
  readonly longestLagNs: () => number;
}

/** A pause lasts at least this long, this many mean intervals between updates, and this many times the longest lag. */
const PAUSE = { ns: 1e9, intervals: 5, lags: 3 };

export const FINALITY_ADVICE =
  'If the system had converged before the last read of each client, use --assume final-reads=yes.';

/**
 * A system may lag even if no read shows it, because the history may end before the first stale read catches up. Only one
 * that promises linearizability needs no time to converge, so its runs neither pause nor mark their final reads.
 */
function mayBeStale({ header }: Calls): boolean {
  return header.checks?.includes('linearizable') !== true;
}

export function createRule(isFinal: LossRule['isFinal'], caveat = ''): LossRule {
  return { isFinal, ambiguous: [], confirmingReads: Infinity, caveat };
}

export function inferLossRule(
  calls: Calls,
  observations: Observations,
  staleness: Staleness,
): LossRule {
  const { updates, reads } = observations;
  const lastUpdate = updates.at(-1)?.call ?? -1;
  const lastReads = listLastReads(observations);
  const assumed = calls.header['lastReadsFinal'];
  if (assumed === false) return createRule(() => false);
  if (assumed === true) {
    const finals = new Set(lastReads);
    return createRule((read) => finals.has(read), ' The last reads were assumed to be final.');
  }
  if (!mayBeStale(calls))
    return {
      isFinal: ({ ret }) => ret > lastUpdate,
      ambiguous: lastReads,
      confirmingReads: 2,
      caveat: '',
    };
  const quietNs = createQuietTimer(updates, calls);
  const recoveryNs = Number(calls.header['recoveryNs'] ?? Infinity);
  const shortestPauseNs = Math.max(PAUSE.ns, PAUSE.intervals * meanIntervalNs(updates));
  // Measuring the lag takes a pass over the history, which is needless if no read follows even the shortest pause.
  const hasPause = reads.some((read) => quietNs(read) >= Math.min(shortestPauseNs, recoveryNs));
  const lagNs = hasPause ? staleness.longestLagNs() : 0;
  const pauseNs = Math.min(Math.max(shortestPauseNs, PAUSE.lags * lagNs), recoveryNs);
  const isFinal = (read: Call): boolean => quietNs(read) >= pauseNs;
  const caveat =
    ' No operation is marked as final, so a read after a pause without updates or faults was taken as the final one.';
  // A final read, even one that failed, shows that the earlier ones were not final. It says nothing about a concurrent one.
  const firstFinal = reads.find(isFinal)?.call ?? -1;
  const ambiguous = lastReads.filter(({ ret }) => ret > firstFinal);
  return { ...createRule(isFinal, caveat), ambiguous };
}

/** Identifies the replica that served a read, as far as the history tells. A client is taken to stay with one replica. */
export function identifyReplica({ invoke }: Call): number | string | undefined {
  return invoke.node ?? (invoke.unknownClient === true ? undefined : clientOf(invoke));
}

/** Returns the reads after which no other began on the same replica. */
export function dropSuperseded(reads: readonly Call[]): Call[] {
  const latest = new Map(reads.map((read) => [identifyReplica(read), read.call]));
  return reads.filter((read) => read.ret > (latest.get(identifyReplica(read)) as number));
}

/**
 * Returns the last reads after the last update, or else the very last one. They are selected with any outcome, so that an
 * earlier read never replaces one that failed.
 */
export function listLastReads({ updates, reads }: Observations): Call[] {
  const last = dropSuperseded(reads).filter(({ call }) => call > (updates.at(-1)?.call ?? -1));
  return last.length > 0 ? last : reads.slice(-1);
}

function meanIntervalNs(updates: readonly Call[]): number {
  const spanNs = (updates.at(-1)?.invoke.time ?? 0) - (updates[0]?.invoke.time ?? 0);
  return spanNs / Math.max(1, updates.length - 1);
}

/** Returns a function that measures for how long there had been neither an update nor a fault when a read began. */
function createQuietTimer(updates: readonly Call[], calls: Calls): (read: Call) => number {
  const updatedNs = updates.reduce(
    (latest, call) => Math.max(latest, (isOk(call) ? call.end : call.invoke)?.time ?? 0),
    0,
  );
  const changes = listFaultChanges(calls);
  return ({ invoke, end = invoke }) => {
    const count = firstWhere(changes.length, (i) => (changes[i]?.time as number) > end.time);
    return invoke.time - Math.max(updatedNs, changes[count - 1]?.healedNs ?? 0);
  };
}

/** Lists when faults start or stop, and since when none has then been active. All keys share the list. */
const listFaultChanges = oncePerHistory(({ nemesis = [] }) => {
  // Jepsen may start a kind of fault several times, and then ends all of them with one action.
  const activeKinds = new Set<string>();
  return asFaults(nemesis).flatMap(({ f, time }) => {
    const [, phase, kind = ''] = /^(start|stop) (.+)$/.exec(f) ?? [];
    if (phase === undefined) return [];
    if (phase === 'start') activeKinds.add(kind);
    else activeKinds.delete(kind);
    return { time, healedNs: activeKinds.size === 0 ? time : Infinity };
  });
});
