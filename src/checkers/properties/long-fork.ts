/**
 * Jepsen's `long-fork` checker. Each key is written once, and two reads of the same keys must not observe two writes in
 * opposite orders. The sets of writes that such reads observe must therefore form a chain under inclusion.
 *
 * Operations are transactions with either one `["w", key, value]` or several `["r", key, value]`.
 */
import type { Value } from '../../base/operation.ts';
import { itemsOf } from '../../history/written.ts';
import { type Call, type Id, valueId, isFailed, isOk, describeInvocation } from '../calls.ts';
import { type Unreadable, listUnreadable, unreadableWrite } from '../unreadable.ts';
import type { Anomaly } from '../verdict.ts';
import { Findings } from './findings.ts';
import { type Property, createAnomaly, oncePerHistory, withResult } from './property.ts';
import { ReadGroups } from './read-groups.ts';
import { NONE, ValueIndex, hasDistinctKeys, isSameValue } from '../value-index.ts';
import { filterCalls, forEachCall } from '../prefetch.ts';

type MicroOp = readonly [f: string, key: Value, value: Value];

export const longFork: Property = {
  name: 'long-fork',
  demands: 'no two reads of the same keys observe two writes in opposite orders',
  requires:
    'It requires keys that are written once, and transactions that read several of them together.',

  findUnreadable: (calls) => collectWrites(calls).repeated,

  keysOf: (call) => microOps(call).map(([, key]) => valueId(key)),

  check(calls) {
    const { all } = calls;
    const findings = new Findings(calls);
    const writes = collectWrites(calls);
    const groups = new ReadGroups(Math.max(0, all.length - writes.values.length));
    const isUnwritten = (read: MicroOp): boolean =>
      read[2] !== null && !isSameValue(writtenTo(writes, read[1]), read[2]);
    forEachCall(all, (call, position) => {
      const reads = multiKeyReads(call);
      if (reads === undefined) return;
      const unwritten = reads.find(isUnwritten);
      if (unwritten !== undefined)
        return findings.add('unexpected', call, () => unexpectedAnomaly(call, unwritten));
      for (const read of reads) groups.addKey(writes.keys.add(read[1]), read[2] !== null);
      groups.endRead(position);
    });
    const pairs = groups.findForks((a, b) =>
      findings.add('long-fork', all[b] as Call, () => forkAnomaly(all[a] as Call, all[b] as Call)),
    );
    const metrics = {
      groups: groups.reads - pairs,
      comparedReads: pairs,
      forks: findings.count('long-fork'),
      unexpected: findings.count('unexpected'),
    };
    const { anomalies } = findings;
    return { observed: pairs, keys: writes.values.length, anomalies, figures: metrics };
  },

  selectRelevant({ all }, evidence) {
    const keys = ValueIndex.of(evidence.flatMap(({ first }) => microOps(first).map(keyOf)));
    const writesKey = (micro: MicroOp): boolean => micro[0] === 'w' && keys.has(micro[1]);
    return filterCalls(all, (call) => microOps(call).some(writesKey));
  },

  verify({ calls, anomaly, first, last }) {
    const a = multiKeyReads(first);
    const b = multiKeyReads(last);
    if (a === undefined || b === undefined) return 'the anomaly does not refer to a read';
    if (anomaly.type === 'unexpected') {
      const hasUnwritten = a.some(
        ([, key, value]) =>
          value !== null &&
          !calls.all.some(
            (call) =>
              !isFailed(call) &&
              microOps(call).some(
                (m) =>
                  m[0] === 'w' &&
                  valueId(m[1]) === valueId(key) &&
                  valueId(m[2]) === valueId(value),
              ),
          ),
      );
      return hasUnwritten ? undefined : 'every value that the read returned was written';
    }
    const isAhead = (one: readonly MicroOp[], other: readonly MicroOp[]): boolean =>
      one.some(
        ([, key, value]) =>
          value !== null && other.some((m) => valueId(m[1]) === valueId(key) && m[2] === null),
      );
    return isAhead(a, b) && isAhead(b, a)
      ? undefined
      : 'one read observes everything that the other does';
  },

  mutations(calls) {
    const writes = collectWrites(calls);
    const groups = new Map<string, Call>();
    for (const call of calls.all) {
      const readOps = multiKeyReads(call);
      if (readOps === undefined) continue;
      // Each read lists the keys of its group in a random order.
      const group = readOps
        .map(([, key]) => String(valueId(key)))
        .toSorted()
        .join();
      const earlier = groups.get(group);
      groups.set(group, call);
      const [a, b] = readOps.filter(([, key]) => writtenTo(writes, key) !== undefined);
      if (earlier === undefined || a === undefined || b === undefined) continue;
      const resultWithOnly = (read: Call, key: Value): Value =>
        microOps(read).map((m) => [
          'r',
          m[1],
          m[1] === key ? (writtenTo(writes, key) as Value) : null,
        ]);
      const first = withResult(calls, call, { value: resultWithOnly(call, a[1]) });
      return [withResult(first, earlier, { value: resultWithOnly(earlier, b[1]) })];
    }
    return [];
  },
};

/** Returns the micro-operations of a call, from its completion if it succeeded and from its invocation otherwise. */
function microOps(call: Call): readonly MicroOp[] {
  const micros = itemsOf(isOk(call) ? call.end?.value : call.invoke.value);
  return micros.every(isMicroOp) ? micros : [];
}

function isMicroOp(value: Value): value is MicroOp {
  return Array.isArray(value) && value.length === 3;
}

function isRead(micro: MicroOp): boolean {
  return micro[0] === 'r';
}

function keyOf(micro: MicroOp): Value {
  return micro[1];
}

/** Returns the reads of a call, or undefined unless it consists only of reads of at least two distinct keys. */
function multiKeyReads(call: Call): readonly MicroOp[] | undefined {
  if (!isOk(call)) return undefined;
  const micros = microOps(call);
  return micros.length > 1 && micros.every(isRead) && hasDistinctKeys(micros, keyOf)
    ? micros
    : undefined;
}

/** The value that may have been written to each key, by key ID. Keys that were only read have higher IDs. */
interface Writes {
  readonly keys: ValueIndex;
  readonly values: readonly Value[];
  /** The transactions that write nil, or write a key that was already written. */
  readonly repeated: readonly Unreadable[];
}

const collectWrites = oncePerHistory(({ all }): Writes => {
  const keys = new ValueIndex(all.length);
  const values: Value[] = [];
  const repeated = listUnreadable(all, (call) => {
    if (isFailed(call)) return undefined;
    let repeat: MicroOp | undefined;
    for (const micro of microOps(call)) {
      if (micro[0] !== 'w') continue;
      const key = keys.add(micro[1]);
      if (key < values.length || micro[2] === null) repeat ??= micro;
      values[key] = micro[2];
    }
    return repeat && unreadableRepeat(call, repeat);
  });
  return { keys, values, repeated };
});

function unreadableRepeat(call: Call, [, key]: MicroOp): Unreadable {
  const problem = `writes key ${JSON.stringify(key)} again or writes nil: every key must be written exactly once`;
  const writes = microOps(call).filter(([f]) => f === 'w');
  return unreadableWrite(call, problem, writes.map(keyOf).map(valueId));
}

function writtenTo({ keys, values }: Writes, key: Value): Value | undefined {
  const id = keys.find(key);
  return id === NONE || id >= values.length ? undefined : values[id];
}

/** Returns the keys whose writes the read `a` observes and `b` does not. */
function observedOnlyBy(a: Call, b: Call): Id[] {
  const observedBy = (read: Call): Set<Id> =>
    new Set(microOps(read).flatMap(([, key, value]) => (value === null ? [] : valueId(key))));
  const others = observedBy(b);
  return [...observedBy(a)].filter((key) => !others.has(key));
}

function forkAnomaly(a: Call, b: Call): Anomaly {
  const why = `${describeInvocation(a)} observed the write of ${observedOnlyBy(a, b).join(', ')} but not that of ${observedOnlyBy(b, a).join(', ')}, and ${describeInvocation(b)} observed the opposite.`;
  return createAnomaly('long-fork', why, [a, b]);
}

function unexpectedAnomaly(call: Call, [, key, value]: MicroOp): Anomaly {
  const why = `${describeInvocation(call)} read ${JSON.stringify(value)} from key ${JSON.stringify(key)}, but that value was never written to it.`;
  return createAnomaly('unexpected', why, [call]);
}
