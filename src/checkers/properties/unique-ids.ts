/**
 * Jepsen's `unique-ids` checker. No ID may be issued twice, where an ID is the result of a `generate` or of a positive
 * `add` on one key.
 */
import type { Value } from '../../base/operation.ts';
import { type Call, isOk, describeInvocation } from '../calls.ts';
import { listUnreadable, unreadableWrite } from '../unreadable.ts';
import type { Anomaly } from '../verdict.ts';
import { Findings } from './findings.ts';
import { type Property, withResult, keyAnomaly } from './property.ts';
import { ValueIndex } from '../value-index.ts';

export const uniqueIds: Property = {
  name: 'unique-ids',
  demands: 'no ID is issued twice',
  requires: 'It requires at least two IDs, returned by generate or by add on one key.',

  findUnreadable: ({ all }) =>
    listUnreadable(all, (call) =>
      isSupported(call)
        ? undefined
        : unreadableWrite(call, 'neither generates an ID nor adds a positive number'),
    ),

  check(calls) {
    const { all } = calls;
    const findings = new Findings(calls);
    const keys = new ValueIndex();
    const ids = new ValueIndex(all.length);
    // This is the position of the first operation that returned each entry of `ids`.
    const issuer = new Int32Array(all.length);
    let attempted = 0;
    let acknowledged = 0;
    all.forEach((call, position) => {
      if (call.invoke.f !== 'read') attempted++;
      const id = returnedId(call);
      if (id === undefined) return;
      acknowledged++;
      const next = ids.size;
      const entry = ids.add(id, keys.add(call.invoke.key));
      if (entry === next) issuer[entry] = position;
      else
        findings.add('duplicate-id', call, () =>
          duplicateAnomaly(all[issuer[entry] as number] as Call, call),
        );
    });
    return {
      // The first ID of a key cannot be a duplicate, so it does not count as an observation.
      observed: acknowledged - keys.size,
      keys: keys.size,
      anomalies: findings.anomalies,
      figures: { attempted, acknowledged, duplicates: findings.count('duplicate-id') },
    };
  },

  verify({ first: a, last: b }) {
    if (a === b) return 'the anomaly does not refer to two operations';
    const entry = returnedId(a);
    const other = returnedId(b);
    const same = JSON.stringify(entry) === JSON.stringify(other) && a.invoke.key === b.invoke.key;
    return entry !== undefined && same ? undefined : 'the operations returned different IDs';
  },

  mutations(calls) {
    const issued = calls.all.filter((call) => returnedId(call) !== undefined);
    for (const [i, b] of issued.entries()) {
      const a = issued[i - 1];
      if (a === undefined || a.invoke.key !== b.invoke.key) continue;
      const field = b.end?.result === undefined ? 'value' : 'result';
      return [withResult(calls, b, { [field]: returnedId(a) })];
    }
    return [];
  },
};

function isSupported({ invoke: { f, value } }: Call): boolean {
  return (
    f === 'read' || f === 'generate' || (f === 'add' && typeof value === 'number' && value > 0)
  );
}

/** Returns the ID that a call returned, if any. */
function returnedId(call: Call): Value | undefined {
  if (!isOk(call)) return undefined;
  const { value, result } = call.end as NonNullable<Call['end']>;
  if (call.invoke.f === 'add') return result;
  return call.invoke.f === 'generate' ? (result ?? value) : undefined;
}

function duplicateAnomaly(a: Call, b: Call): Anomaly {
  const why = `${describeInvocation(a)} and ${describeInvocation(b)} both returned ${JSON.stringify(returnedId(b))}.`;
  return keyAnomaly('duplicate-id', why, [a, b]);
}
