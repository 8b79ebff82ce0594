/**
 * Finds the keys on which the session guarantees must be checked. A key whose operations are linearizable violates no
 * session guarantee up to causal consistency.
 *
 * Proof: let x be in the causal past of y, both on that key. A read follows the write that it observed in every
 * linearization. A chain from x to y that leaves the key does so by a session step, which was invoked after x returned,
 * and comes back by another, which returned before y was invoked. No read returns before the write that it observed is
 * invoked, so the chain in between does not go back in time, and x returned before y was invoked. Hence x precedes y in
 * every linearization of the key, which rules out a later read that misses x. Only a chain of read-modify-writes on
 * another, non-linearizable key could go back in time. If there is such a key, all keys are checked.
 */
import type { Value } from '../../base/operation.ts';
import { type Call, type KeyName, NEVER, type RecordedCall } from '../calls.ts';
import { isInapplicable, registerColumns } from '../columns.ts';
import { listPositions } from '../linearizability/append-list.ts';
import { checkChain } from '../linearizability/chain.ts';
import { checkZones } from '../linearizability/zones.ts';
import type { SessionObject } from './session-history.ts';
import { sweep } from '../sweep.ts';

/** Returns the keys on which a session guarantee may be violated. */
export function suspectKeys(
  keys: ReadonlyMap<KeyName, SessionObject>,
  initial: Value,
): ReadonlySet<KeyName> {
  const suspects = new Set<KeyName>();
  let hasReadModifyWrite = false;
  for (const [key, { kind, calls }] of keys) {
    if (isLinearizable(kind, isSparse(calls) ? rerank(calls) : calls, initial)) continue;
    suspects.add(key);
    hasReadModifyWrite ||= calls.some(({ invoke: { f } }) => f === 'cas' || f === 'getset');
  }
  return hasReadModifyWrite ? new Set(keys.keys()) : suspects;
}

function isLinearizable(
  kind: SessionObject['kind'],
  calls: readonly Call[],
  initial: Value,
): boolean {
  if (kind === 'list') {
    const positions = listPositions(calls, null);
    return (
      !isInapplicable(positions) &&
      !('conflict' in positions) &&
      checkChain(positions).type === 'valid'
    );
  }
  const columns = registerColumns(calls, initial, false);
  return !isInapplicable(columns) && checkZones(columns).type === 'valid';
}

/** Returns whether a key has so few of the history's events that renumbering them saves memory. */
function isSparse(calls: readonly Call[]): boolean {
  return (calls.at(-1)?.call ?? 0) > 40 * calls.length;
}

/**
 * Renumbers `call` and `ret` to count only one key's events, because the linearizability checkers use memory in
 * proportion to the largest number.
 */
function rerank(calls: readonly Call[]): Call[] {
  const ranked: RecordedCall[] = [];
  let rank = 0;
  sweep(
    calls,
    ({ invoke, end }) => ranked.push({ invoke, end, call: rank++, ret: NEVER }),
    (_, position) => ((ranked[position] as RecordedCall).ret = rank++),
  );
  return ranked;
}
