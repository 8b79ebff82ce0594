/**
 * Projects etcd requests onto one register per key. The operations of a request all span the whole request, so every
 * linearization of the requests also linearizes each register, and a violation on a register is a violation by etcd.
 */
import type { Value } from '../../../base/operation.ts';
import type { EtcdRequest, RangeStep, Step } from './etcd-requests.ts';

/** An operation on one key, with the client and the times of its request. */
export interface RegisterOperation extends Pick<EtcdRequest, 'client' | 'start' | 'end'> {
  readonly f: 'read' | 'write' | 'cas' | 'delete';
  readonly key: string;
  readonly value: Value;
  readonly result?: number;
}

type Effect = Pick<RegisterOperation, 'f' | 'key' | 'value' | 'result'>;

/** The information about one key that is collected from all requests of a report. */
interface KeyFacts {
  /** The value that the key had at each modification revision. Revision 0 stands for an absent key. */
  readonly values: Map<number, string | null>;
  /**
   * These fields hold the start of the key's first put and the end of its last put. The latter is infinite if any put
   * is indeterminate.
   */
  firstPut: number;
  lastPut: number;
  /**
   * The time from which the key is certainly absent, because a delete that started after all its puts has completed.
   */
  deletedBy: number;
}

export function toRegisterOperations(requests: readonly EtcdRequest[]): RegisterOperation[] {
  const keys = collectKeyFacts(requests);
  const leasedPuts = Map.groupBy(
    requests.flatMap(({ steps }) => steps.filter((step) => step.type === 'put')),
    ({ lease }) => lease,
  );
  leasedPuts.delete('0');
  return requests.flatMap((request) => {
    const { client, start, end, steps } = request;
    const effects = steps.flatMap((step) => effectsOf(step, request, keys));
    // Revoking a lease deletes only the keys that still belong to it, so each possible deletion is modeled as an
    // indeterminate cas from the leased value to nil.
    const revoked = steps
      .flatMap((step) => (step.type === 'revoke' ? (leasedPuts.get(step.lease) ?? []) : []))
      .map(({ key, value }): Effect => ({ f: 'cas', key, value: [value, null] }));
    return [
      ...effects.map((effect) => ({ client, start, end, ...effect })),
      ...revoked.map((effect) => ({ client, start, end: Number.NaN, ...effect })),
    ];
  });
}

function collectKeyFacts(requests: readonly EtcdRequest[]): ReadonlyMap<string, KeyFacts> {
  const keys = new Map<string, KeyFacts>();
  const factsOf = (key: string): KeyFacts =>
    keys.getOrInsertComputed(key, () => ({
      values: new Map([[0, null]]),
      firstPut: Infinity,
      lastPut: -Infinity,
      deletedBy: Infinity,
    }));
  for (const { start, end, revision, steps } of requests)
    for (const step of steps) {
      for (const { key, value, modRevision } of step.type === 'range' ? step.entries : [])
        if (value !== undefined) factsOf(key).values.set(modRevision, value);
      if (step.type !== 'put') continue;
      const facts = factsOf(step.key);
      facts.firstPut = Math.min(facts.firstPut, start);
      facts.lastPut = Math.max(facts.lastPut, Number.isNaN(end) ? Infinity : end);
      if (revision > 0) facts.values.set(revision, step.value);
    }
  for (const { start, end, steps } of requests)
    for (const step of steps) {
      const facts = step.type === 'delete' ? keys.get(step.key) : undefined;
      if (facts !== undefined && start > facts.lastPut && end < facts.deletedBy)
        facts.deletedBy = end;
    }
  return keys;
}

function effectsOf(
  step: Step,
  request: EtcdRequest,
  keys: ReadonlyMap<string, KeyFacts>,
): Effect[] {
  if (step.type === 'revoke') return [];
  if (step.type === 'range') return readsOf(step, request, keys);
  const { key } = step;
  const stepsOnKey = request.steps.filter((other) => 'key' in other && other.key === key);
  const [compare] = stepsOnKey.filter((other) => other.type === 'compare');
  const [update] = stepsOnKey.filter((other) => other.type !== 'compare');
  // A comparison of a key's modification revision is ignored if no response reveals the key's value at that revision.
  const expected = compare && keys.get(key)?.values.get(compare.modRevision);
  if (step.type === 'compare')
    return step === compare && expected !== undefined && update === undefined
      ? [{ f: 'read', key, value: expected }]
      : [];
  const value = step.type === 'put' ? step.value : null;
  if (step === update && expected !== undefined)
    return [{ f: 'cas', key, value: [expected, value] }];
  if (step.type === 'put') return [{ f: 'write', key, value }];
  return [{ f: 'delete', key, value, ...(step.deleted !== undefined && { result: step.deleted }) }];
}

/** Returns a read for each key that a range returned, and a read of nil for each key that it could have returned. */
function readsOf(
  range: RangeStep,
  { start, end }: EtcdRequest,
  keys: ReadonlyMap<string, KeyFacts>,
): Effect[] {
  const reads = range.entries.flatMap(({ key, modRevision, value: returned }): Effect[] => {
    const value = returned ?? keys.get(key)?.values.get(modRevision);
    return value === undefined ? [] : [{ f: 'read', key, value }];
  });
  if (range.end === '')
    return range.entries.length > 0 ? reads : [{ f: 'read', key: range.start, value: null }];
  const returned = new Set(range.entries.map(({ key }) => key));
  for (const [key, { firstPut, deletedBy }] of keys)
    // A key is certainly absent before its first put and after its final delete, so reads of nil at those times are
    // omitted to keep the history small.
    if (firstPut <= end && start <= deletedBy && covers(range, key) && !returned.has(key))
      reads.push({ f: 'read', key, value: null });
  return reads;
}

/** Returns whether the range would have returned the key if it existed. In etcd, the end "\0" means no upper bound. */
function covers({ start, end, entries, isPartial }: RangeStep, key: string): boolean {
  const bound = isPartial ? (entries.at(-1)?.key ?? start) : end;
  return key >= start && (bound === '\0' || key < bound);
}
