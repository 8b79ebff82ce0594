/**
 * Jepsen's `set-full` checker, which tracks each element of a grow-only set through all reads.
 *
 * An element is *known* once its add is acknowledged or the first read that contains it completes. If a read that
 * begins after that lacks it, the element is *stale* if a later read contains it and *lost* otherwise. Its stable
 * latency is the time from when it became known to the last read that lacked it, which is 0 for a linearizable set.
 *
 * Unlike in Jepsen, an element is also lost if the final read of one client lacks it and that of another contains it.
 */
import { given } from '../../base/given.ts';
import type { Value } from '../../base/operation.ts';
import { itemsOf } from '../../history/written.ts';
import { type Call, valueId, isOk, describeInvocation } from '../calls.ts';
import type { Anomaly } from '../verdict.ts';
import { trackElements } from './element-reads.ts';
import {
  type SetHistory,
  explainIncomplete,
  withLostElement,
  readSets,
  containsElement,
  findNonSetOperations,
  sampleSet,
  selectReadsAndAdds,
  verifyUnexpected,
} from './elements.ts';
import { Findings } from './findings.ts';
import {
  type Calls,
  type Evidence,
  type PropertyOutcome,
  type Property,
  keyAnomaly,
} from './property.ts';
import { quantile, sortNumbers } from './quantile.ts';
import {
  type DecidingReads,
  compareWithJepsen,
  createConfirmation,
  explainAmbiguous,
  explainUnproved,
  findDecidingReads,
  listMutableReads,
  observeStaleness,
  trackAbsences,
} from './set-losses.ts';
import { NONE, ValueIndex } from '../value-index.ts';

/** The `set-full` checker reports lost elements as anomalies, but only counts stale elements. */
export const setFull: Property = {
  name: 'set-full',
  demands: 'no known element is permanently lost, and none is unexpected or duplicated',
  requires: 'It requires adds (add or append) followed by reads of the whole set.',
  findUnreadable: findNonSetOperations,
  mayRefute: ({ call }, type, read) => type === 'lost' && call.ret > read.call,
  check: (calls) => checkSetFull(calls, false),
  selectRelevant: selectReadsAndAdds,
  verify: verifyElement,
  sample: sampleSet,
  mutations: injectLoss,
};

/** The `set-full-linearizable` checker reports stale elements as anomalies, in addition to lost ones. */
export const setFullLinearizable: Property = {
  ...setFull,
  name: 'set-full-linearizable',
  demands: 'every read contains every element that was known when it began',
  // In a linearizable set, a missing element is an anomaly even if a later read contains it.
  mayRefute: () => false,
  check: (calls) => checkSetFull(calls, true),
  mutations: (calls) => [...injectMissing(calls, -1), ...injectMissing(calls, -2)],
};

/** An object store promises nothing about a write that it has not acknowledged, even if a listing has shown it. */
export const listAfterWrite: Property = {
  ...setFullLinearizable,
  name: 'list-after-write',
  demands: 'every read contains every element that was acknowledged when it began',
  check: (calls) => checkSetFull(calls, true, false),
};

/** In a linearizable set, every read must be up to date, so none has a special role. */
const NO_READS: DecidingReads = { finals: [], ambiguous: [], confirming: [], caveat: '' };

function checkSetFull(calls: Calls, linearizable: boolean, knownByReads = true): PropertyOutcome {
  const findings = new Findings(calls);
  const count = { elements: 0, stable: 0, stale: 0, lost: 0, neverRead: 0 };
  const staleLatencies: number[] = [];
  let keys = 0;
  let unproved = 0;
  let unread: string | undefined;
  let ambiguity: string | undefined;
  const staleness = observeStaleness(calls);
  for (const set of readSets(calls)) {
    const { firstPresent, lastPresent, lastAbsent, surplus } = trackElements(set, set.reads);
    const deciding = linearizable ? NO_READS : findDecidingReads(calls, set, staleness);
    const findFinal = trackAbsences(set, deciding.finals);
    const findAmbiguous = trackAbsences(set, deciding.ambiguous);
    const isConfirmed = createConfirmation(set, deciding);
    const readAt = (at = NONE): Call | undefined => (at === NONE ? undefined : set.reads[at]);
    keys++;
    unread ??= set.explainUnread();
    count.elements += set.elements.size;
    lastPresent.forEach((present, element) => {
      const absence = readAt(lastAbsent[element]);
      const firstRead = knownByReads ? readAt(firstPresent[element]) : undefined;
      const known = absence && firstKnownBy(set.acknowledgment(element), firstRead);
      if (known === undefined || absence === undefined || absence.call < known.ret) {
        if (present === NONE) count.neverRead++;
        else count.stable++;
        return;
      }
      const value = set.elements.valueAt(element);
      const reappears = present > (lastAbsent[element] as number);
      const final = findFinal(element, known.ret);
      if (
        final !== undefined ||
        (!reappears && (linearizable || isConfirmed(element, known.ret)))
      ) {
        count.lost++;
        const read = final ?? absence;
        findings.add('lost', read, () => lostAnomaly(set, value, known, read, deciding.caveat));
        return;
      }
      const ambiguous = findAmbiguous(element, known.ret);
      // An element that never reappears prevents a pass under either assumption, so it is the better example.
      if (ambiguous !== undefined && (ambiguity === undefined || (!reappears && unproved === 0)))
        ambiguity = explainAmbiguous(set, value, ambiguous);
      if (!reappears) {
        unread ??= explainUnproved(value, absence);
        unproved++;
        return;
      }
      count.stale++;
      staleLatencies.push(Math.max(0, absence.invoke.time - (known.end?.time ?? 0)) / 1e6);
      if (linearizable)
        findings.add('stale', absence, () => {
          const why = `${describeAbsence(value, known, absence)}, although a later read does.`;
          return keyAnomaly('stale', why, [known, absence], { element: value });
        });
    });
    for (const [read, values] of surplus) set.reportSurplus(read, values, findings);
  }
  const { stable, stale, lost } = count;
  // The stable elements have a latency of 0, so they sort first.
  const latencies = new Float64Array(stable + stale);
  latencies.set(sortNumbers(staleLatencies), stable);
  return {
    observed: stable + stale + lost,
    keys,
    anomalies: findings.anomalies,
    ...given({
      inapplicable: explainIncomplete(calls, stable + stale + lost + unproved, unread),
      ambiguity,
    }),
    figures: {
      ...count,
      stableMsP50: quantile(latencies, 0.5),
      stableMsP99: quantile(latencies, 0.99),
      stableMsMax: quantile(latencies, 1),
    },
  };
}

/**
 * Returns the first operation to prove that the element is in the set: its acknowledged add or a read that contains it.
 */
function firstKnownBy(add: Call | undefined, read: Call | undefined): Call | undefined {
  return add !== undefined && add.ret < (read?.ret ?? Infinity) ? add : read;
}

function describeAbsence(value: Value, known: Call, read: Call): string {
  const how = known.invoke.f === 'read' ? 'observed it' : 'was acknowledged';
  return `${JSON.stringify(value)} was in the set: ${describeInvocation(known)} ${how}. ${describeInvocation(read)}, which began after that, does not contain it`;
}

/** `process` in the detail restricts the loss to one client, if a later read of another contains the element. */
function lostAnomaly(
  { reads }: SetHistory,
  element: Value,
  known: Call,
  read: Call,
  caveat: string,
): Anomaly {
  const { process } = read.invoke;
  const reappears = reads.some((each) => each.call > read.call && containsElement(each, element));
  const then = reappears
    ? `although it is the final read of process ${process}`
    : 'and neither does any later read';
  const why = `${describeAbsence(element, known, read)}, ${then}.${compareWithJepsen(reads.at(-1), element)}${caveat}`;
  return keyAnomaly('lost', why, [known, read], { element, ...(reappears && { process }) });
}

function verifyElement(evidence: Evidence): string | undefined {
  const { calls, anomaly, first: known, last: read } = evidence;
  if (anomaly.type !== 'lost' && anomaly.type !== 'stale') return verifyUnexpected(evidence);
  if (!isOk(known) || !isOk(read) || read.invoke.f !== 'read' || known.ret > read.call)
    return 'the read did not begin after the element was known';
  const element = anomaly.detail?.['element'] as Value;
  const wasInSet =
    known.invoke.f === 'read'
      ? containsElement(known, element)
      : valueId(known.invoke.value) === valueId(element);
  if (!wasInSet || known.invoke.key !== read.invoke.key) return 'the element was not in the set';
  if (containsElement(read, element)) return 'the read contains the element';
  const process = anomaly.detail?.['process'];
  const reappears = calls.all.some(
    (call) =>
      (process === undefined || call.invoke.process === read.invoke.process) &&
      call.invoke.f === 'read' &&
      call.invoke.key === read.invoke.key &&
      isOk(call) &&
      call.call > read.call &&
      containsElement(call, element),
  );
  return reappears === (anomaly.type === 'stale')
    ? undefined
    : 'the element is reported as lost but is stale, or vice versa';
}

/** Returns a copy of the history in which a final read omits an acknowledged element. */
function injectLoss(calls: Calls): Calls[] {
  for (const [assumed, set, read] of listMutableReads(calls)) {
    const copy = withLostElement(assumed, set, read);
    if (copy !== undefined) return [copy];
  }
  return [];
}

/** Returns a copy of the history in which the read at a position omits an acknowledged element that the last read contains. */
function injectMissing(calls: Calls, position: number): Calls[] {
  for (const set of readSets(calls)) {
    const inLastRead = ValueIndex.of(itemsOf(set.reads.at(-1)?.end?.value));
    const read = set.reads.at(position);
    const copy = read && withLostElement(calls, set, read, (value) => inLastRead.has(value));
    if (copy !== undefined) return [copy];
  }
  return [];
}
