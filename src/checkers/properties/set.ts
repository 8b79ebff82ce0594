/**
 * Jepsen's `set` checker, which examines the final contents of a grow-only set. Those contents must include every
 * acknowledged element and nothing that was never added.
 *
 * Unlike in Jepsen, this holds for the final read of every client. If no read is final, the last one on each node is
 * examined instead, and a missing element makes the verdict unknown.
 */
import { given } from '../../base/given.ts';
import { itemsOf } from '../../history/written.ts';
import { type Call, NEVER, isOk, describeInvocation } from '../calls.ts';
import type { Anomaly } from '../verdict.ts';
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
import { trackElements } from './element-reads.ts';
import { Findings } from './findings.ts';
import { type Calls, type Property, withResult, keyAnomaly } from './property.ts';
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
    let ambiguity: string | undefined;
    const staleness = observeStaleness(calls);
    for (const set of readSets(calls)) {
      const deciding = findDecidingReads(calls, set, staleness);
      const { acknowledged, recovered, ...doubts } = checkFinalReads(set, deciding, findings);
      keys++;
      unread ??= set.explainUnread() ?? doubts.unproved;
      ambiguity ??= doubts.ambiguity;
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
      ...given({ inapplicable, ambiguity }),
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
  for (const [assumed, set, read] of listMutableReads(calls)) {
    const lost = withLostElement(assumed, set, read);
    if (lost === undefined) continue;
    const value = [...itemsOf(read.end?.value), 'self-check: never added'];
    return [lost, withResult(assumed, read, { value })];
  }
  return [];
}

/** Returns the last read on each node after the last acknowledgment, or else the last read overall. */
function listLastByNode(set: SetHistory): readonly Call[] {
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
  deciding: DecidingReads,
  findings: Findings,
): {
  readonly acknowledged: number;
  readonly recovered: number;
  readonly unproved: string | undefined;
  readonly ambiguity: string | undefined;
} {
  const { finals, caveat } = deciding;
  const examined = new Set([...listLastByNode(set), ...finals]);
  const reads = [...examined].sort((a, b) => a.call - b.call);
  const { lastPresent, lastAbsent, surplus } = trackElements(set, reads);
  const findFinal = trackAbsences(set, finals);
  const findAmbiguous = trackAbsences(set, deciding.ambiguous);
  const isConfirmed = createConfirmation(set, deciding);
  let acknowledged = 0;
  let recovered = 0;
  let unproved: string | undefined;
  let ambiguity: string | undefined;
  for (let element = 0; element < set.elements.size; element++) {
    const acknowledgedAt = set.acknowledgedAt[element] as number;
    if (acknowledgedAt !== NEVER) acknowledged++;
    else if (lastPresent[element] !== NONE) recovered++;
    const ambiguous = findAmbiguous(element, acknowledgedAt);
    if (ambiguous !== undefined)
      ambiguity ??= explainAmbiguous(set, set.elements.valueAt(element), ambiguous);
    const read = lastAbsent[element] === NONE ? undefined : reads[lastAbsent[element] as number];
    if (read === undefined || acknowledgedAt > read.call) continue;
    const add = set.acknowledgment(element) as Call;
    const proof =
      findFinal(element, add.ret) ?? (isConfirmed(element, add.ret) ? set.reads.at(-1) : undefined);
    if (proof !== undefined)
      findings.add('lost', proof, () => lostAnomaly(set, add, proof, caveat));
    else if (finals.length === 0) unproved ??= explainUnproved(add.invoke.value, read);
  }
  for (const [read, values] of surplus) set.reportSurplus(read, values, findings);
  return { acknowledged, recovered, unproved, ambiguity };
}

function lostAnomaly({ reads }: SetHistory, add: Call, read: Call, caveat: string): Anomaly {
  const element = add.invoke.value;
  // Jepsen's `set` takes the read that completed last, whereas its `set-full` takes the one that began last.
  const last = reads.reduce((a, b) => (b.ret > a.ret ? b : a));
  const why = `${describeInvocation(add)} was acknowledged, but the final ${describeInvocation(read)}, which began later, does not contain it.${compareWithJepsen(last, element)}${caveat}`;
  return keyAnomaly('lost', why, [add, read], { element });
}
