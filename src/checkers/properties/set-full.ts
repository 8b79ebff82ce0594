/**
 * Jepsen's `set-full` checker, which tracks each element of a grow-only set through all reads.
 *
 * An element is *known* once its add is acknowledged or the first read that contains it completes. If a read that
 * begins after that lacks it, the element is *stale* if a later read contains it and *lost* otherwise. Its stable
 * latency is the time from when it became known to the last read that lacked it, which is 0 for a linearizable set.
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
  explainUnproved,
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
import { findLossRule, listDecidingReads } from './set-losses.ts';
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
  mutations: (calls) =>
    injectMissing(calls, (set) => listDecidingReads(set, findLossRule(calls, set))),
};

/** The `set-full-linearizable` checker reports stale elements as anomalies, in addition to lost ones. */
export const setFullLinearizable: Property = {
  ...setFull,
  name: 'set-full-linearizable',
  demands: 'every read contains every element that was known when it began',
  // In a linearizable set, a missing element is an anomaly even if a later read contains it.
  mayRefute: () => false,
  check: (calls) => checkSetFull(calls, true),
  mutations: (calls) => [
    ...injectMissing(calls, ({ reads }) => reads.slice(-1)),
    ...injectMissing(calls, ({ reads }) => reads.slice(-2, -1)),
  ],
};

/** An object store promises nothing about a write that it has not acknowledged, even if a listing has shown it. */
export const listAfterWrite: Property = {
  ...setFullLinearizable,
  name: 'list-after-write',
  demands: 'every read contains every element that was acknowledged when it began',
  check: (calls) => checkSetFull(calls, true, false),
};

function checkSetFull(calls: Calls, linearizable: boolean, knownByReads = true): PropertyOutcome {
  const findings = new Findings(calls);
  const count = { elements: 0, stable: 0, stale: 0, lost: 0, neverRead: 0 };
  const staleLatencies: number[] = [];
  let keys = 0;
  let unproved = 0;
  let unread: string | undefined;
  for (const set of readSets(calls)) {
    const { firstPresent, lastPresent, lastAbsent, hasStaleRead, surplus } = trackElements(
      set,
      set.reads,
    );
    const rule = linearizable ? undefined : findLossRule(calls, set, () => hasStaleRead);
    const deciding = rule && listDecidingReads(set, rule);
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
      const type = present < (lastAbsent[element] as number) ? 'lost' : 'stale';
      if (
        type === 'lost' &&
        deciding !== undefined &&
        !isLossProved(set, deciding, known, present)
      ) {
        unread ??= explainUnproved(set.elements.valueAt(element), absence);
        unproved++;
        return;
      }
      count[type]++;
      if (type === 'stale')
        staleLatencies.push(Math.max(0, absence.invoke.time - (known.end?.time ?? 0)) / 1e6);
      if (type === 'lost' || linearizable)
        findings.add(type, absence, () =>
          missingElementAnomaly(set.elements.valueAt(element), known, absence, type, rule?.caveat),
        );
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
    ...given({ inapplicable: explainIncomplete(calls, stable + stale + lost + unproved, unread) }),
    figures: {
      ...count,
      stableMsP50: quantile(latencies, 0.5),
      stableMsP99: quantile(latencies, 0.99),
      stableMsMax: quantile(latencies, 1),
    },
  };
}

/** Returns whether all deciding reads should contain an element and lack it. `present` is the position of the last read with it. */
function isLossProved(
  { reads }: SetHistory,
  deciding: readonly Call[],
  known: Call,
  present: number,
): boolean {
  return present < reads.length - deciding.length && known.ret < (deciding[0]?.call ?? -1);
}

/**
 * Returns the first operation to prove that the element is in the set: its acknowledged add or a read that contains it.
 */
function firstKnownBy(add: Call | undefined, read: Call | undefined): Call | undefined {
  return add !== undefined && add.ret < (read?.ret ?? Infinity) ? add : read;
}

function missingElementAnomaly(
  value: Value,
  known: Call,
  read: Call,
  type: 'lost' | 'stale',
  caveat = '',
): Anomaly {
  const how = known.invoke.f === 'read' ? 'observed it' : 'was acknowledged';
  const then = type === 'lost' ? 'and neither does any later read' : 'although a later read does';
  const why = `${JSON.stringify(value)} was in the set: ${describeInvocation(known)} ${how}. ${describeInvocation(read)}, which began after that, does not contain it, ${then}.${caveat}`;
  return keyAnomaly(type, why, [known, read], { element: value });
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
  const reappears = calls.all.some(
    (call) =>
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

/** Returns a copy of the history in which the selected reads omit an acknowledged element that the last read contains. */
function injectMissing(calls: Calls, selectReads: (set: SetHistory) => readonly Call[]): Calls[] {
  for (const set of readSets(calls)) {
    const inLastRead = ValueIndex.of(itemsOf(set.reads.at(-1)?.end?.value));
    const copy = withLostElement(calls, set, selectReads(set), (value) => inLastRead.has(value));
    if (copy !== undefined) return [copy];
  }
  return [];
}
