/** Decides which reads of a set can show a loss. */
import { clientOf } from '../../history/event.ts';
import type { Value } from '../../base/operation.ts';
import { itemsOf } from '../../history/written.ts';
import { type Call, describeInvocation, isOk } from '../calls.ts';
import { trackElements } from './element-reads.ts';
import { type SetHistory, containsElement, isAdd, readSets } from './elements.ts';
import { hasFinalReads } from './final-reads.ts';
import {
  FINALITY_ADVICE,
  type LossRule,
  type Observations,
  type Staleness,
  createRule,
  dropSuperseded,
  identifyReplica,
  inferLossRule,
  listLastReads,
} from './loss-rule.ts';
import type { Calls } from './property.ts';

/** The successful reads that decide whether a set has lost an element, each list in invocation order. */
export interface DecidingReads extends Pick<LossRule, 'ambiguous' | 'caveat'> {
  /** The last final read of each client. Each must contain every element. */
  readonly finals: readonly Call[];
  /** The last reads of the set, if an element that all of them lack is lost although they are not final. */
  readonly confirming: readonly Call[];
}

export function observeStaleness(calls: Calls): Staleness {
  let lagNs: number | undefined;
  const measure = (set: SetHistory): number => measureLag(set, listLastReads(observe(set))) ?? 0;
  return {
    longestLagNs: () =>
      (lagNs ??= Array.from(readSets(calls), measure).reduce((a, b) => Math.max(a, b))),
  };
}

function observe({ calls }: SetHistory): Observations {
  return { updates: calls.filter(isAdd), reads: calls.filter(({ invoke }) => invoke.f === 'read') };
}

export function findDecidingReads(
  calls: Calls,
  set: SetHistory,
  staleness = observeStaleness(calls),
): DecidingReads {
  const { updates, reads } = observe(set);
  const marks = findMarks(calls, reads);
  if (marks !== undefined)
    return { ...marks, finals: listLastByClient(set, marks), confirming: [] };
  const rule = inferLossRule(calls, { updates, reads }, staleness);
  // Without a pause, only its position shows that a read is final, so a later one that failed may be the real one.
  const failures = reads.filter((read) => rule.confirmingReads < Infinity && !isOk(read));
  const lastFailure = new Map(failures.map(({ invoke, call }) => [invoke.node, call]));
  const finals = dropSuperseded(set.reads).filter(
    (read) => rule.isFinal(read) && read.ret > (lastFailure.get(read.invoke.node) ?? -1),
  );
  const canConfirm = rule.confirmingReads <= set.reads.length && !failures.some(rule.isFinal);
  return {
    finals,
    ambiguous: rule.ambiguous.filter(isOk),
    confirming: canConfirm ? set.reads.slice(-rule.confirmingReads) : [],
    caveat: rule.caveat,
  };
}

/** Returns the last successful final read of each client. A client whose process crashes continues as a new process. */
function listLastByClient({ calls, reads }: SetHistory, { isFinal }: LossRule): Call[] {
  const byProcess = Map.groupBy(calls, ({ invoke }) => clientOf(invoke));
  const getCalls = ({ invoke }: Call): Call[] => byProcess.get(clientOf(invoke)) as Call[];
  const last = [
    ...new Map(reads.filter(isFinal).map((each) => [clientOf(each.invoke), each])).values(),
  ];
  const newest = last.reduce((rank, read) => Math.max(rank, (getCalls(read)[0] as Call).call), -1);
  const hasSuccessor = (read: Call): boolean => {
    const { call, end } = getCalls(read).at(-1) as Call;
    return end?.type === 'info' && call < newest;
  };
  return last.filter((read) => !hasSuccessor(read)).sort((a, b) => a.call - b.call);
}

/** The rule relies on what was invoked, so that an earlier read never replaces one that failed. */
function findMarks(calls: Calls, reads: readonly Call[]): LossRule | undefined {
  if (hasFinalReads(calls)) return createRule(({ invoke }) => invoke.final === true);
  const first = reads.find(({ invoke, end }) => invoke.final === true || end?.final === true);
  return first && createRule(({ call }) => call >= first.call);
}

/**
 * Returns the longest time for which a replica lacked an acknowledged element that it later returned, if any did. A replica that
 * never catches up shows a loss, not a lag. The replicas without a last read count as caught up when any other returns the element.
 */
export function measureLag(set: SetHistory, lastReads: readonly Call[]): number | undefined {
  const remaining = new Set(lastReads.filter(isOk).map(identifyReplica));
  const groups = Map.groupBy(set.reads, (read) =>
    remaining.has(identifyReplica(read)) ? identifyReplica(read) : null,
  );
  const { lastPresent } = trackElements(set, set.reads);
  const seenBy = new Int32Array(set.elements.size).fill(-1);
  let longestNs: number | undefined;
  for (const [replica, reads] of groups) {
    const last = reads.at(-1) as Call;
    // A replica visits only the elements that it returned, because there may be thousands of replicas.
    let pending =
      replica === null
        ? [...lastPresent.keys()]
        : itemsOf(last.end?.value).map((value) => set.elements.find(value));
    for (const read of reads.toReversed()) {
      set.scan(read, (element) => (seenBy[element] = read.call));
      for (const element of pending) {
        if (seenBy[element] === read.call) continue;
        const presence = replica === null ? set.reads[lastPresent[element] as number] : last;
        const add = set.acknowledgment(element);
        if (add?.end !== undefined && add.ret < read.call && read.ret < (presence?.call ?? -1))
          longestNs = Math.max(longestNs ?? 0, read.invoke.time - add.end.time);
      }
      pending = pending.filter((element) => seenBy[element] === read.call);
    }
  }
  return longestNs;
}

/** Returns a function that finds the last of the reads that lacks an element, provided that it began after the given rank. */
export function trackAbsences(
  set: SetHistory,
  reads: readonly Call[],
): (element: number, knownAt: number) => Call | undefined {
  const { lastAbsent } = trackElements(set, reads);
  return (element, knownAt) => {
    const read = reads.length === 0 ? undefined : reads[lastAbsent[element] as number];
    return read !== undefined && knownAt < read.call ? read : undefined;
  };
}

/** Returns a test of whether all confirming reads began after the given rank and lack an element. */
export function createConfirmation(
  set: SetHistory,
  { confirming }: DecidingReads,
): (element: number, knownAt: number) => boolean {
  const { lastPresent } = trackElements(set, confirming);
  return (element, knownAt) =>
    (lastPresent[element] as number) < 0 && knownAt < (confirming[0]?.call ?? -1);
}

/** Explains why an element that only a possibly stale read lacks prevents a pass. */
export function explainUnproved(element: Value, read: Call): string {
  return `${describeInvocation(read)} lacks ${JSON.stringify(element)}, but it may be stale and no final read succeeded, so a loss cannot be ruled out.`;
}

/** Explains that the verdict depends on whether a read that lacks the element is final. */
export function explainAmbiguous(set: SetHistory, element: Value, read: Call): string {
  const alternative = containsElement(set.reads.at(-1) as Call, element)
    ? ' Otherwise, use --assume final-reads=no.'
    : '';
  return `${describeInvocation(read)} lacks ${JSON.stringify(element)}. That is a loss if the read is final, but it may be stale. ${FINALITY_ADVICE}${alternative}`;
}

/** Returns a sentence, with a leading space, if Jepsen's checker would miss that a final read lacks the element. */
export function compareWithJepsen(lastRead: Call | undefined, element: Value): string {
  return lastRead !== undefined && containsElement(lastRead, element)
    ? " Jepsen's checker would pass this, because it considers only the last read, which another client made."
    : '';
}

/**
 * Yields each set with a read that the self-check can mutate, and the history in which that read must be up to date. It is the first
 * of the final reads, because a checker that looks only at the last one would miss it.
 */
export function* listMutableReads(calls: Calls): Generator<readonly [Calls, SetHistory, Call]> {
  const assumed = { ...calls, header: { ...calls.header, lastReadsFinal: true } };
  for (const set of readSets(calls))
    for (const read of findDecidingReads(assumed, set).finals) yield [assumed, set, read];
}
