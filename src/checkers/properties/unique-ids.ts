/**
 * Jepsen's `unique-ids` checker. No ID may be issued twice, where an ID is the result of a `generate` or of a positive
 * `add` on one key.
 */
import { within } from '../../base/within.ts';
import { type Call, type Id, type KeyName, idOf, isOk, said } from '../calls.ts';
import type { Anomaly } from '../verdict.ts';
import type { Value } from '../../base/operation.ts';
import { type Calls, type Property, answering, cannotJudge, keyAnomaly } from './property.ts';

interface Given {
  readonly call: Call;
  readonly id: Value;
}

export const uniqueIds: Property = {
  name: 'unique-ids',
  demands: 'no ID is issued twice',
  wants: 'It requires at least two IDs, returned by generate or by add on one key.',

  judge(calls) {
    const odd = calls.all.find((call) => !fits(call));
    if (odd !== undefined)
      return cannotJudge(`${said(odd)} neither generates an ID nor adds a positive number.`);
    const given = givenOut(calls);
    const first = new Map<KeyName, Map<Id, Given>>();
    const anomalies: Anomaly[] = [];
    for (const one of given) {
      const ofKey = within(first, one.call.invoke.key, () => new Map<Id, Given>());
      const before = ofKey.get(idOf(one.id));
      if (before === undefined) ofKey.set(idOf(one.id), one);
      else anomalies.push(twice(before, one));
    }
    const keys = first.size;
    const figures = {
      attempted: calls.all.filter(({ invoke }) => invoke.f !== 'read').length,
      acknowledged: given.length,
      duplicates: anomalies.length,
    };
    // The first ID of a key cannot be a duplicate.
    return { observed: given.length - keys, keys, anomalies, figures };
  },

  verify({ first: a, last: b }) {
    if (a === b) return 'it does not refer to two operations';
    const [one, other] = [idIn(a), idIn(b)];
    const same = JSON.stringify(one) === JSON.stringify(other) && a.invoke.key === b.invoke.key;
    return one !== undefined && same ? undefined : 'the operations returned different IDs';
  },

  plants(calls) {
    const given = givenOut(calls);
    for (const [i, b] of given.entries()) {
      const a = given[i - 1];
      if (a === undefined || a.call.invoke.key !== b.call.invoke.key) continue;
      const field = b.call.end?.result === undefined ? 'value' : 'result';
      return [answering(calls, b.call, { [field]: a.id })];
    }
    return [];
  },
};

function fits({ invoke: { f, value } }: Call): boolean {
  return (
    f === 'read' || f === 'generate' || (f === 'add' && typeof value === 'number' && value > 0)
  );
}

function givenOut({ all }: Calls): Given[] {
  return all
    .map((call) => ({ call, id: idIn(call) }))
    .filter((one): one is Given => one.id !== undefined);
}

/** Returns the ID that a call returned, if any. */
function idIn(call: Call): Value | undefined {
  if (!isOk(call)) return undefined;
  const { value, result } = call.end as NonNullable<Call['end']>;
  if (call.invoke.f === 'add') return result;
  return call.invoke.f === 'generate' ? (result ?? value) : undefined;
}

function twice(a: Given, b: Given): Anomaly {
  const why = `${said(a.call)} and ${said(b.call)} both returned ${JSON.stringify(b.id)}.`;
  return keyAnomaly('duplicate-id', why, [a.call, b.call]);
}
