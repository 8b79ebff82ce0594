/**
 * Jepsen's `total-queue` checker. Every element that is enqueued must be dequeued exactly once, in any order.
 * Unlike Jepsen, it rejects duplicates unless the header has `allowDuplicates`, which at-least-once delivery requires.
 *
 * An acknowledged element is lost if it was never dequeued although a later `drain` or dequeue found the queue empty.
 * An element that was acknowledged several times must be dequeued as often.
 *
 * A broker withholds a delivered element until it notices that the delivery was not acknowledged, so each dequeue that
 * crashed, or failed earlier, can explain why one element was missing at an empty dequeue. A drain runs after
 * recovery, when such elements have been redelivered, so every element that is missing then is lost, as in Jepsen. The
 * exception is a queue without redelivery (`lossyDequeues` in the header), where each indeterminate dequeue may have
 * consumed one element.
 */
import type { Value } from '../../base/operation.ts';
import { plural } from '../../base/format.ts';
import { given } from '../../base/given.ts';
import { meansEmpty } from '../../history/conventions/empty-dequeues.ts';
import { type Call, groupByKey, isOk, describeInvocation } from '../calls.ts';
import { asList } from '../models/append-list.ts';
import { listUnreadable, unreadableWrite } from '../unreadable.ts';
import type { Anomaly } from '../verdict.ts';
import { findFinalReads } from './final-reads.ts';
import { Findings, REPORTED_MAX } from './findings.ts';
import { FINALITY_ADVICE, type Staleness } from './loss-rule.ts';
import { type Calls, type Evidence, type Property, withResult, keyAnomaly } from './property.ts';
import {
  QueueTotals,
  type Shortfall,
  foundEmpty,
  mayEnqueue,
  removedElements,
} from './queue-totals.ts';
import { ValueIndex, isSameValue } from '../value-index.ts';

/** The maximum number of enqueues, and of dequeues, that one anomaly lists. */
const LISTED_MAX = 20;

export const totalQueue: Property = {
  name: 'total-queue',
  demands: 'every acknowledged element is dequeued, and none is unexpected or duplicated',
  requires:
    'It requires enqueues and dequeues and, to detect losses, a final drain or a dequeue that finds the queue empty.',

  findUnreadable: ({ all }) =>
    listUnreadable(all, (call) => {
      const { f } = call.invoke;
      if (f === 'enqueue' || f === 'dequeue') return undefined;
      if (f !== 'drain') return unreadableWrite(call, 'is not an enqueue, dequeue or drain');
      return isOk(call) && asList(call.end?.value) === undefined && !meansEmpty(call.end?.value)
        ? unreadableWrite(call, 'did not return a list of elements')
        : undefined;
    }),

  mayRefute: (_, type) => type === 'lost',

  check(history) {
    const findings = new Findings(history);
    const count = {
      attempted: 0,
      acknowledged: 0,
      out: 0,
      lost: 0,
      maybeTaken: 0,
      unexpected: 0,
      duplicated: 0,
    };
    const queues = groupByKey(history.all);
    let observed = 0;
    let inapplicable = findFinalReads(history, foundEmpty).incomplete;
    let ambiguity: string | undefined;
    const { header } = history;
    const staleness = observeStaleness(history);
    for (const calls of queues.values()) {
      const queue = new QueueTotals(calls, header);
      const shortfalls = queue.findShortfalls(history, staleness);
      const loss = shortfalls.find(({ missing, explained }) => missing.length > explained);
      const missing = Math.max(0, ...shortfalls.map((each) => each.missing.length));
      const { crashedDrain } = queue;
      const isLoss = loss !== undefined && !loss.mayArrive && crashedDrain === undefined;
      if (isLoss)
        for (const add of loss.missing)
          findings.add('lost', loss.empty, () => lostAnomaly(add, loss, queue.countRemovals(add)));
      else if (loss !== undefined && crashedDrain !== undefined)
        inapplicable ??= `${plural(missing, 'element')} never left the queue, unless the indeterminate ${describeInvocation(crashedDrain)} removed them.`;
      else if (loss?.isAmbiguous === true)
        ambiguity ??= `${plural(loss.missing.length, 'element')} never left the queue. That is a loss if the empty ${describeInvocation(loss.empty)} is final, but it may be stale. ${FINALITY_ADVICE}`;
      else if (loss !== undefined)
        inapplicable ??= `${plural(loss.missing.length, 'element')} never left the queue, but the empty ${describeInvocation(loss.empty)} may be stale and no drain followed, so a loss cannot be ruled out.`;
      const undrained = queue.countUndrained();
      if (undrained > 0)
        inapplicable ??= `${plural(undrained, 'element')} never left the queue, but no drain completed, so a loss cannot be ruled out.`;
      reportSurplus({ header, all: calls }, queue, findings);
      observed += queue.removed + (shortfalls.length === 0 ? 0 : queue.acknowledged);
      count.attempted += queue.attempted;
      count.acknowledged += queue.acknowledged;
      count.out += queue.removed;
      count.duplicated += queue.redelivered;
      if (isLoss) count.lost += loss.missing.length;
      else count.maybeTaken += missing;
    }
    count.unexpected = findings.count('unexpected');
    count.duplicated += findings.count('duplicate');
    const { anomalies } = findings;
    const doubts = given({ inapplicable, ambiguity });
    return { observed, keys: queues.size, anomalies, figures: count, ...doubts };
  },

  selectRelevant: (calls, evidence) => selectByElement(calls, evidence.map(citedElement)),

  verify(evidence) {
    const { calls, anomaly, first: add, last } = evidence;
    const keyCalls = calls.all.filter(({ invoke }) => invoke.key === last.invoke.key);
    const { enqueues, dequeues } = traceElement(
      { ...calls, all: keyCalls },
      citedElement(evidence),
    );
    if (anomaly.type === 'lost') {
      if (!isOk(add) || add.invoke.f !== 'enqueue' || !foundEmpty(last) || add.ret > last.call)
        return 'the queue was not found empty after the enqueue';
      const acknowledged = enqueues.filter((call) => isOk(call) && call.ret < last.call);
      return dequeues.length < acknowledged.length ? undefined : 'the element was dequeued';
    }
    const isSurplus = dequeues.some(({ ret }, i) => ret < (enqueues[i]?.call ?? Infinity));
    return isSurplus
      ? undefined
      : 'the element was never dequeued more often than it had been enqueued';
  },

  mutations(calls) {
    const [removal, ...more] = calls.all.filter((call) => removedElements(call).length > 0);
    if (removal === undefined) return [];
    const returning = (call: Call, element: Value): Calls =>
      withResult(calls, call, { value: call.invoke.f === 'drain' ? [element] : element });
    const other = more.find(({ invoke }) => invoke.key === removal.invoke.key);
    const phantom = returning(removal, 'self-check: never enqueued');
    const twice = other && returning(other, removedElements(removal)[0] ?? null);
    const isViolation = twice !== undefined && this.check(twice).anomalies.length > 0;
    return isViolation ? [phantom, twice] : [phantom];
  },
};

function citedElement({ anomaly }: Evidence): Value {
  return anomaly.detail?.['element'] as Value;
}

/** Selects the operations that may have enqueued, or that removed, any of the elements. */
function selectByElement({ header, all }: Calls, elements: readonly Value[]): Call[] {
  const index = ValueIndex.of(elements);
  const isSelected = (value: Value): boolean => index.has(value);
  return all.filter((call) =>
    mayEnqueue(call, header)
      ? isSelected(call.invoke.value)
      : removedElements(call).some(isSelected),
  );
}

/** The enqueues of an element in invocation order, and one dequeue for each of its removals in completion order. */
interface ElementTrace {
  readonly enqueues: readonly Call[];
  readonly dequeues: readonly Call[];
}

function traceElement({ header, all }: Calls, element: Value): ElementTrace {
  const enqueues = all.filter(
    (call) => mayEnqueue(call, header) && isSameValue(call.invoke.value, element),
  );
  const dequeues: Call[] = [];
  for (const call of all)
    for (const value of removedElements(call)) if (isSameValue(value, element)) dequeues.push(call);
  return { enqueues, dequeues: dequeues.sort((a, b) => a.ret - b.ret) };
}

/** Reports the elements that were dequeued more often than they had been enqueued. */
function reportSurplus(calls: Calls, queue: QueueTotals, findings: Findings): void {
  let relevant: readonly Call[] | undefined;
  queue.forEachSurplus((element, dequeue, wasEnqueued) =>
    findings.add(wasEnqueued ? 'duplicate' : 'unexpected', dequeue, () => {
      relevant ??= selectByElement(calls, queue.firstSurplus(REPORTED_MAX));
      return surplusAnomaly(element, traceElement({ ...calls, all: relevant }, element));
    }),
  );
}

function lostAnomaly(
  add: Call,
  { empty, missing, explained, indeterminate, caveat }: Shortfall,
  removals: number,
): Anomaly {
  const remark =
    missing.length <= indeterminate
      ? ` (an indeterminate dequeue may have consumed it if the queue does not redeliver; --lossy-dequeues allows that)`
      : explained > 0
        ? ` (${missing.length} are missing, and dequeues without a response may have taken only ${explained})`
        : '';
  const fate =
    removals === 0
      ? 'never dequeued'
      : `dequeued only ${plural(removals, 'time')}, which is less often than it had been enqueued`;
  const why = `${describeInvocation(add)} was acknowledged and ${describeInvocation(empty)}, which began later, found the queue empty, but the element was ${fate}${remark}.${caveat}`;
  return keyAnomaly('lost', why, [add, empty], { element: add.invoke.value });
}

function surplusAnomaly(element: Value, { enqueues, dequeues }: ElementTrace): Anomaly {
  const text = JSON.stringify(element);
  const listed = [...enqueues.slice(0, LISTED_MAX), ...dequeues.slice(0, LISTED_MAX)];
  const [enqueue] = enqueues;
  if (enqueue === undefined) {
    const why = `${listCalls(dequeues, ' and ')} returned ${text}, which was never enqueued or whose enqueue failed. If a failed enqueue may still be delivered, as after RabbitMQ's negative acknowledgment, pass --allow-failed-enqueues.`;
    return keyAnomaly('unexpected', why, listed, { element });
  }
  // A dequeue that precedes every enqueue is not a redelivery.
  const caveat =
    enqueue.call < (dequeues[0] as Call).ret
      ? ' At-least-once delivery permits such duplicates, but this checker requires exactly-once delivery unless you pass --allow-duplicates.'
      : '';
  const why = `${text} was dequeued more often than it had been enqueued: dequeued by ${listCalls(dequeues, ', ')}; enqueued by ${listCalls(enqueues, ', ')}.${caveat}`;
  return keyAnomaly('duplicate', why, listed, { element });
}

function listCalls(calls: readonly Call[], separator: string): string {
  const more = calls.length > LISTED_MAX ? ` and ${calls.length - LISTED_MAX} more` : '';
  return calls.slice(0, LISTED_MAX).map(describeInvocation).join(separator) + more;
}

function observeStaleness({ header, all }: Calls): Staleness {
  let lags: number[] | undefined;
  const measure = (calls: readonly Call[]) => new QueueTotals(calls, header).measureLag() ?? [];
  const listLags = (): number[] =>
    (lags ??= [...groupByKey(all).values()].flatMap(measure).sort((a, b) => b - a));
  return { longestLagNs: () => listLags()[0] ?? 0 };
}
