/**
 * Jepsen's `total-queue` checker. Every element that is enqueued must be dequeued exactly once, in any order.
 *
 * An acknowledged element is lost if it was never dequeued although a later dequeue or `drain` found the queue empty.
 * Each indeterminate dequeue may have removed one element, so losses are certain only if more elements are missing than
 * there are such dequeues. An element that was enqueued several times is lost only if it was never dequeued at all.
 */
import type { Value } from '../../base/operation.ts';
import { getOrCreate } from '../../base/get-or-create.ts';
import { type Call, groupByKey, valueId, isFailed, isOk, describeInvocation } from '../calls.ts';
import type { Anomaly } from '../verdict.ts';
import { type Property, withResult, notCheckable, keyAnomaly } from './property.ts';

export const totalQueue: Property = {
  name: 'total-queue',
  demands: 'every acknowledged element is dequeued, and none is unexpected or duplicated',
  requires:
    'It requires enqueues and dequeues and, to detect losses, a final drain or a dequeue that finds the queue empty.',

  check({ all }) {
    const anomalies: Anomaly[] = [];
    const count = {
      attempted: 0,
      acknowledged: 0,
      out: 0,
      lost: 0,
      maybeTaken: 0,
      unexpected: 0,
      duplicated: 0,
    };
    const queues = groupByKey(all);
    let observed = 0;
    const unsupported = all.find(
      ({ invoke: { f } }) => !['enqueue', 'dequeue', 'drain'].includes(f),
    );
    if (unsupported !== undefined)
      return notCheckable(
        `${describeInvocation(unsupported)} is not an enqueue, dequeue or drain.`,
      );
    for (const calls of queues.values()) {
      const queue = computeTotals(calls);
      const missing = queue.drained === undefined ? [] : findMissing(queue, queue.drained);
      const definitelyLost = missing.length > queue.crashed ? missing : [];
      for (const add of definitelyLost)
        anomalies.push(lostAnomaly(add, queue.drained as Call, missing.length, queue.crashed));
      for (const out of queue.out.values()) {
        const stray = out.calls.find((call, i) => call.ret < (out.put[i]?.call ?? Infinity));
        if (stray === undefined) continue;
        anomalies.push(surplusAnomaly(out));
        if (out.put.length === 0) count.unexpected++;
        else count.duplicated++;
      }
      const taken = [...queue.out.values()].reduce((n, { calls: by }) => n + by.length, 0);
      observed += taken + (queue.drained === undefined ? 0 : queue.acked.length);
      count.attempted += queue.attempted;
      count.acknowledged += queue.acked.length;
      count.out += taken;
      count.lost += definitelyLost.length;
      if (definitelyLost.length === 0) count.maybeTaken += missing.length;
    }
    return { observed, keys: queues.size, anomalies, figures: count };
  },

  verify({ calls, anomaly, first: add, last }) {
    const keyCalls = calls.all.filter(({ invoke }) => invoke.key === last.invoke.key);
    const id = valueId(anomaly.detail?.['element'] as Value);
    const times = (call: Call): number => taken(call).filter((e) => valueId(e) === id).length;
    const outs = keyCalls.filter((call) => times(call) > 0);
    if (anomaly.type === 'lost') {
      if (!isOk(add) || add.invoke.f !== 'enqueue' || !foundEmpty(last) || add.ret > last.call)
        return 'the queue was not found empty afterwards';
      return outs.length === 0 ? undefined : 'the element was dequeued';
    }
    const put = keyCalls.filter(
      (call) => call.invoke.f === 'enqueue' && !isFailed(call) && valueId(call.invoke.value) === id,
    );
    const tooOften = outs.some(({ ret: now }) => {
      const out = outs.reduce((n, call) => n + (call.ret <= now ? times(call) : 0), 0);
      return out > put.filter(({ call }) => call < now).length;
    });
    return tooOften ? undefined : 'it was never dequeued more often than it had been enqueued';
  },

  mutations(calls) {
    const [dequeue, ...more] = calls.all.filter(
      (call) => call.invoke.f === 'dequeue' && taken(call).length > 0,
    );
    if (dequeue === undefined) return [];
    const other = more.find(({ invoke }) => invoke.key === dequeue.invoke.key);
    const phantom = withResult(calls, dequeue, { value: 'self-check: never enqueued' });
    const twice = other && withResult(calls, other, { value: taken(dequeue)[0] ?? null });
    const sound = twice !== undefined && this.check(twice).anomalies.length > 0;
    return sound ? [phantom, twice] : [phantom];
  },
};

/** An element that was dequeued. */
interface DequeuedElement {
  readonly value: Value;
  /** The element's dequeues in completion order, and its enqueues in invocation order. */
  readonly calls: Call[];
  readonly put: readonly Call[];
}

interface Totals {
  readonly attempted: number;
  readonly acked: readonly Call[];
  readonly out: ReadonlyMap<number | string, DequeuedElement>;
  readonly crashed: number;
  /** The last call that found the queue empty. */
  readonly drained: Call | undefined;
}

function computeTotals(calls: readonly Call[]): Totals {
  const out = new Map<number | string, DequeuedElement>();
  const puts = calls.filter(({ invoke }) => invoke.f === 'enqueue');
  const put = Map.groupBy(
    puts.filter((call) => !isFailed(call)),
    ({ invoke }) => valueId(invoke.value),
  );
  for (const call of calls.toSorted((a, b) => a.ret - b.ret))
    for (const value of taken(call)) {
      const id = valueId(value);
      getOrCreate(out, id, () => ({ value, calls: [], put: put.get(id) ?? [] })).calls.push(call);
    }
  return {
    attempted: puts.length,
    acked: puts.filter(isOk),
    out,
    crashed: calls.filter((c) => c.invoke.f !== 'enqueue' && !isOk(c) && !isFailed(c)).length,
    drained: calls.findLast(foundEmpty),
  };
}

/** Returns the elements that a call removed. */
function taken(call: Call): readonly Value[] {
  if (!isOk(call)) return [];
  const value = call.end?.value ?? null;
  if (call.invoke.f === 'dequeue') return value === null ? [] : [value];
  return call.invoke.f === 'drain' && Array.isArray(value) ? (value as readonly Value[]) : [];
}

/**
 * Returns whether the call found the queue empty: a completed drain, or a dequeue that returned nil or failed as empty.
 */
function foundEmpty(call: Call): boolean {
  if (call.invoke.f === 'drain') return isOk(call);
  if (call.invoke.f !== 'dequeue') return false;
  return isOk(call)
    ? call.end?.value === null
    : isFailed(call) && /empty/.test(call.end?.error ?? '');
}

/**
 * Returns the enqueues that were acknowledged before the queue was found empty and whose elements were never dequeued.
 */
function findMissing({ acked, out }: Totals, drained: Call): Call[] {
  return acked.filter((add) => add.ret < drained.call && !out.has(valueId(add.invoke.value)));
}

function lostAnomaly(add: Call, drained: Call, missing: number, crashed: number): Anomaly {
  const caveat =
    crashed === 0
      ? ''
      : ` (${missing} are missing, and each of the ${crashed} indeterminate dequeues may have removed one)`;
  const why = `${describeInvocation(add)} was acknowledged and ${describeInvocation(drained)}, which began later, found the queue empty, but the element was never dequeued${caveat}.`;
  return keyAnomaly('lost', why, [add, drained], { element: add.invoke.value });
}

function surplusAnomaly({ value: element, calls, put }: DequeuedElement): Anomaly {
  const text = JSON.stringify(element);
  const why =
    put.length === 0
      ? `${calls.map(describeInvocation).join(' and ')} returned ${text}, which was never enqueued or whose enqueue failed.`
      : `${text} was dequeued more often than it had been enqueued: dequeued by ${calls.map(describeInvocation).join(', ')}; enqueued by ${put.map(describeInvocation).join(', ')}.`;
  const type = put.length === 0 ? 'unexpected' : 'duplicate';
  return keyAnomaly(type, why, [...put, ...calls], { element });
}
