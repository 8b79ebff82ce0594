/**
 * Jepsen's `long-fork` checker. Each key is written once, and two reads of the same keys must not observe two writes in
 * opposite orders. The sets of writes that such reads observe must therefore form a chain under inclusion.
 *
 * Operations are transactions with either one `["w", key, value]` or several `["r", key, value]`.
 */
import type { Value } from '../../base/operation.ts';
import { within } from '../../base/within.ts';
import { type Call, idOf, isFailed, isOk, said } from '../calls.ts';
import type { Anomaly } from '../verdict.ts';
import { type Calls, type Property, anomalyOf, answering, cannotJudge } from './property.ts';

type Key = number | string;
type Micro = readonly [f: string, key: Value, value: Value];

interface Read {
  readonly call: Call;
  readonly seen: ReadonlySet<Key>;
}

export const longFork: Property = {
  name: 'long-fork',
  demands: 'no two reads of the same keys observe two writes in opposite orders',
  wants:
    'It requires keys that are written once, and transactions that read several of them together.',

  judge(calls) {
    const written = writesOf(calls);
    if (typeof written === 'string') return cannotJudge(written);
    const anomalies: Anomaly[] = [];
    const groups = new Map<string, Read[]>();
    for (const call of calls.all) {
      const micros = readsOf(call);
      if (micros === undefined) continue;
      const stranger = micros.find(
        ([, key, value]) => value !== null && idOf(written.get(idOf(key))) !== idOf(value),
      );
      if (stranger !== undefined) {
        anomalies.push(unexpected(call, stranger));
        continue;
      }
      const group = micros.map(([, key]) => JSON.stringify(key)).toSorted();
      const shown = micros.filter(([, , value]) => value !== null);
      const seen = new Set(shown.map(([, key]) => idOf(key)));
      within(groups, group.join(), () => []).push({ call, seen });
    }
    let pairs = 0;
    for (const reads of groups.values()) {
      pairs += reads.length - 1;
      const sorted = reads.toSorted((a, b) => a.seen.size - b.seen.size);
      for (const [i, read] of sorted.entries()) {
        const before = sorted[i - 1];
        if (before !== undefined && only(before, read).length > 0)
          anomalies.push(fork(before, read));
      }
    }
    const forks = anomalies.filter(({ type }) => type === 'long-fork').length;
    const figures = {
      groups: groups.size,
      comparedReads: pairs,
      forks,
      unexpected: anomalies.length - forks,
    };
    return { observed: pairs, keys: written.size, anomalies, figures };
  },

  verify({ calls, anomaly, first, last }) {
    const [a, b] = [readsOf(first), readsOf(last)];
    if (a === undefined || b === undefined) return 'it does not refer to a read';
    if (anomaly.type === 'unexpected') {
      const odd = a.some(
        ([, key, value]) =>
          value !== null &&
          !calls.all.some(
            (call) =>
              !isFailed(call) &&
              micro(call).some(
                (m) => m[0] === 'w' && idOf(m[1]) === idOf(key) && idOf(m[2]) === idOf(value),
              ),
          ),
      );
      return odd ? undefined : 'every value that it read was written';
    }
    const isAhead = (one: readonly Micro[], other: readonly Micro[]): boolean =>
      one.some(
        ([, key, value]) =>
          value !== null && other.some((m) => idOf(m[1]) === idOf(key) && m[2] === null),
      );
    return isAhead(a, b) && isAhead(b, a)
      ? undefined
      : 'one read observes everything that the other does';
  },

  plants(calls) {
    const written = writesOf(calls);
    if (typeof written === 'string') return [];
    const groups = new Map<string, Call>();
    for (const call of calls.all) {
      const own = readsOf(call);
      if (own === undefined) continue;
      const group = own.map(([, key]) => idOf(key)).join();
      const twin = groups.get(group);
      groups.set(group, call);
      const [a, b] = own.filter(([, key]) => written.has(idOf(key)));
      if (twin === undefined || a === undefined || b === undefined) continue;
      const seeing = (key: Value): Value =>
        own.map((m) => ['r', m[1], m[1] === key ? (written.get(idOf(key)) as Value) : null]);
      const first = answering(calls, call, { value: seeing(a[1]) });
      return [answering(first, twin, { value: seeing(b[1]) })];
    }
    return [];
  },
};

/** Returns the micro-operations of a call, from its completion if it succeeded and from its invocation otherwise. */
function micro(call: Call): readonly Micro[] {
  const value = isOk(call) ? call.end?.value : call.invoke.value;
  if (!Array.isArray(value)) return [];
  const all = value as readonly Value[];
  return all.every((m) => Array.isArray(m) && m.length === 3)
    ? (all as unknown as readonly Micro[])
    : [];
}

/** Returns the reads of a call, or undefined unless it consists only of reads of at least two distinct keys. */
function readsOf(call: Call): readonly Micro[] | undefined {
  if (!isOk(call)) return undefined;
  const micros = micro(call);
  const keys = new Set(micros.map(([, key]) => idOf(key)));
  return micros.length > 1 && keys.size === micros.length && micros.every(([f]) => f === 'r')
    ? micros
    : undefined;
}

/**
 * Returns the value of each key from the writes that may have taken effect, or an explanation if a key was written
 * twice.
 */
function writesOf({ all }: Calls): ReadonlyMap<Key, Value> | string {
  const written = new Map<Key, Value>();
  for (const call of all) {
    if (isFailed(call)) continue;
    for (const [f, key, value] of micro(call)) {
      if (f !== 'w') continue;
      if (written.has(idOf(key)) || value === null)
        return `${said(call)} writes key ${JSON.stringify(key)} again or writes nil: every key must be written exactly once.`;
      written.set(idOf(key), value);
    }
  }
  return written;
}

/** Returns the keys whose writes `a` observes and `b` does not. */
function only(a: Read, b: Read): Key[] {
  return [...a.seen].filter((key) => !b.seen.has(key));
}

function fork(a: Read, b: Read): Anomaly {
  const why = `${said(a.call)} observed the write of ${only(a, b).join(', ')} but not that of ${only(b, a).join(', ')}, and ${said(b.call)} observed the opposite.`;
  return anomalyOf('long-fork', why, [a.call, b.call]);
}

function unexpected(call: Call, [, key, value]: Micro): Anomaly {
  const why = `${said(call)} read ${JSON.stringify(value)} from key ${JSON.stringify(key)}, but that value was never written to it.`;
  return anomalyOf('unexpected', why, [call]);
}
