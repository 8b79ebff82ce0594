/** Refutes the history of a lock by counting, which takes one pass however many operations are indeterminate. */
import { type Call, type Id, isDefinite, isIndeterminate, valueId } from '../calls.ts';
import { sweep } from '../sweep.ts';
import type { SearchResult } from './conflict.ts';

/**
 * A client certainly holds a reentrant mutex while more of its acquires have returned than it has invoked releases. This
 * blames the first acquire after which that is true of two clients.
 */
export function findSecondHolder(calls: readonly Call[]): SearchResult | undefined {
  const holds = new Map<Id, number>();
  let holders = 0;
  let result: SearchResult | undefined;
  const count = (call: Call, change: 1 | -1, op: number): void => {
    if ((call.invoke.f === 'acquire') !== (change === 1)) return;
    if (!isDefinite(call) && !isIndeterminate(call)) return;
    const client = valueId(call.invoke.value);
    const before = holds.get(client) ?? 0;
    holds.set(client, before + change);
    holders += Number(before + change > 0) - Number(before > 0);
    if (holders > 1) result ??= { type: 'invalid', conflict: { kind: 'exhausted', op } };
  };
  sweep(
    calls,
    (call, row) => count(call, -1, row),
    (call, row) => count(call, 1, row),
  );
  return result;
}
