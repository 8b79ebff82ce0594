/**
 * Jepsen's `set` checker, which examines the final contents of a grow-only set. Those contents must include every
 * acknowledged element and nothing that was never added.
 *
 * The final read of a key on each node is the last one that began after the last acknowledged add. If there is none,
 * the last read overall is used, and only elements acknowledged before it are expected.
 */
import { given } from '../../base/given.ts';
import { itemsOf } from '../../history/written.ts';
import { type Call, NEVER, isOk, describeInvocation } from '../calls.ts';
import type { Anomaly } from '../verdict.ts';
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
import { trackElements } from './element-reads.ts';
import type { LossRule } from './final-reads.ts';
import { Findings } from './findings.ts';
import { type Calls, type Property, withResult, keyAnomaly } from './property.ts';
import { findLossRule, listDecidingReads } from './set-losses.ts';
import { NONE } from '../value-index.ts';

export const setProperty: Property = {
  name: 'set',
  demands: 'the final reads contain every acknowledged element and no unexpected ones',
  requires: 'It requires acknowledged adds (add or append) followed by a read of the whole set.',

  findUnreadable: findNonSetOperations,

  // A missing element is not proved lost if the node's real final read was unreadable or followed an unknown write.
  mayRefute: ({ call, written }, type, read) =>
    type === 'lost' &&
    call.ret > read.call &&
    (written.length > 0 || call.invoke.node === read.invoke.node),

  check(calls) {
    const findings = new Findings(calls);
    const count = { elements: 0, acknowledged: 0, lost: 0, unexpected: 0, recovered: 0 };
    let observed = 0;
    let keys = 0;
    let unread: string | undefined;
    for (const set of readSets(calls)) {
      const { acknowledged, recovered, unproved } = checkFinalReads(
        set,
        findSetRule(calls, set),
        findings,
      );
      keys++;
      unread ??= set.explainUnread() ?? unproved;
      if (set.reads.length > 0) observed += acknowledged;
      count.elements += set.elements.size;
      count.acknowledged += acknowledged;
      count.recovered += recovered;
    }
    count.lost = findings.count('lost');
    count.unexpected = findings.count('unexpected') + findings.count('duplicate');
    const inapplicable = explainIncomplete(calls, observed, unread);
    return {
      observed,
      keys,
      anomalies: findings.anomalies,
      figures: count,
      ...given({ inapplicable }),
    };
  },

  selectRelevant: selectReadsAndAdds,

  verify(evidence) {
    if (evidence.anomaly.type !== 'lost') return verifyUnexpected(evidence);
    const { first: add, last: read } = evidence;
    if (add.invoke.f === 'read' || read.invoke.f !== 'read')
      return 'the operations are not an add and a read';
    if (!isOk(add) || !isOk(read) || add.ret > read.call)
      return 'the read did not begin after the add';
    if (add.invoke.key !== read.invoke.key) return 'the operations are on different keys';
    return containsElement(read, add.invoke.value) ? 'the element is present' : undefined;
  },

  sample: sampleSet,

  mutations: injectViolations,
};

/**
 * Returns two copies of the history: one whose final read omits an acknowledged element, and one whose final read
 * contains an element that was never added.
 */
function injectViolations(calls: Calls): Calls[] {
  for (const set of readSets(calls)) {
    const rule = findSetRule(calls, set);
    const final = finalReads(set).find(rule.isFinal);
    const reads = final === undefined ? listDecidingReads(set, rule) : [final];
    const read = reads.at(-1);
    const lost = withLostElement(calls, set, reads);
    if (read === undefined || lost === undefined) continue;
    const value = [...itemsOf(read.end?.value), 'self-check: never added'];
    return [lost, withResult(calls, read, { value })];
  }
  return [];
}

/** Final reads that disagree show the loss on one node, so only the reads before them can show that reads are stale. */
function findSetRule(calls: Calls, set: SetHistory): LossRule {
  return findLossRule(calls, set, () => {
    const first = Math.min(...finalReads(set).map(({ call }) => call));
    const earlier = set.reads.filter(({ call }) => call <= first);
    return trackElements(set, earlier).hasStaleRead;
  });
}

function finalReads(set: SetHistory): readonly Call[] {
  const end = set.acknowledgedAt.reduce(
    (last, rank) => (rank === NEVER ? last : Math.max(last, rank)),
    -1,
  );
  const after = set.reads.filter(({ call }) => call > end);
  const last = new Map(after.map((read) => [read.invoke.node, read]));
  return last.size > 0 ? [...last.values()] : set.reads.slice(-1);
}

/** Reports the anomalies of one set. Counts its acknowledged elements, and the others that a final read contains. */
function checkFinalReads(
  set: SetHistory,
  rule: LossRule,
  findings: Findings,
): {
  readonly acknowledged: number;
  readonly recovered: number;
  readonly unproved: string | undefined;
} {
  const reads = finalReads(set);
  const proofs = reads.filter(rule.isFinal);
  // An anomaly cites the last read that lacks the element, so those that can show a loss come last.
  const finals = [...reads.filter((read) => !rule.isFinal(read)), ...proofs];
  const { lastPresent, lastAbsent, surplus } = trackElements(set, finals);
  let isConfirmed: ReturnType<typeof createConfirmation> | undefined;
  let acknowledged = 0;
  let recovered = 0;
  let unproved: string | undefined;
  for (let element = 0; element < set.elements.size; element++) {
    if (set.acknowledgedAt[element] !== NEVER) acknowledged++;
    else if (lastPresent[element] !== NONE) recovered++;
    const add = lastAbsent[element] === NONE ? undefined : set.acknowledgment(element);
    if (add === undefined) continue;
    const read = finals[lastAbsent[element] as number] as Call;
    if (add.ret > read.call) continue;
    if (rule.isFinal(read) || (isConfirmed ??= createConfirmation(set, rule))(element, add))
      findings.add('lost', read, () => lostAnomaly(add, read, rule));
    else if (proofs.length === 0) unproved ??= explainUnproved(add.invoke.value, read);
  }
  for (const [read, values] of surplus) set.reportSurplus(read, values, findings);
  return { acknowledged, recovered, unproved };
}

/** Returns a test of whether all deciding reads began after an element's add and lack it. */
function createConfirmation(
  set: SetHistory,
  rule: LossRule,
): (element: number, add: Call) => boolean {
  const reads = listDecidingReads(set, rule);
  const { lastPresent } = trackElements(set, reads);
  return (element, add) => lastPresent[element] === NONE && add.ret < (reads[0]?.call ?? -1);
}

function lostAnomaly(add: Call, read: Call, { caveat }: LossRule): Anomaly {
  const why = `${describeInvocation(add)} was acknowledged, but the final ${describeInvocation(read)}, which began later, does not contain it.${caveat}`;
  return keyAnomaly('lost', why, [add, read], { element: add.invoke.value });
}
