/** Points out that a register returned a value that was written to another key, which suggests that keys were confused. */
import { type Id, type KeyName, NEVER, isDefinite, valueId } from '../calls.ts';
import { CAS, type Columns, WRITE } from '../columns.ts';
import { formatValue, observedValue } from '../linearizability/explain-conflict.ts';
import { callsByKey } from '../pair-calls.ts';
import type { Anomaly } from '../verdict.ts';
import type { CheckResult } from './check-types.ts';

export interface RegisterKey {
  readonly key: KeyName;
  readonly columns: Columns;
  /** The event index of the invocation of each row, or -1 if the row stands for an initial value. */
  readonly event: ArrayLike<number>;
}

interface Write {
  readonly key: KeyName;
  readonly event: number;
  readonly isCertain: boolean;
}

/** This many operations of each key show whether the workload writes the same values to different keys. */
const SAMPLE_SIZE = 100;

/** Extends the explanations. If keys share values, as Jepsen's registers do, a match is a coincidence and is omitted. */
export function nameOtherKeys(
  result: CheckResult,
  listKeys: () => readonly RegisterKey[],
): CheckResult {
  const { verdict, shown } = result;
  if (verdict.valid !== false || verdict.keys < 2) return result;
  if (!verdict.anomalies.some(({ type }) => type.startsWith('nonlinearizable'))) return result;
  const keys = listKeys();
  const samples = findWrites(keys, SAMPLE_SIZE, () => true);
  if ([...samples.values()].some((writes) => writes.some(({ key }) => key !== writes[0]?.key)))
    return result;
  const calls = callsByKey(shown.events).flatMap((part) => part.calls.filter(isDefinite));
  const reads = new Map(calls.map((call) => [call.invoke.index, call]));
  const values = new Set(calls.map((call) => valueId(observedValue(call))));
  const writers = findWrites(keys, Infinity, (id) => values.has(id));
  const anomalies = verdict.anomalies.map((anomaly): Anomaly => {
    const read = reads.get(anomaly.operations.at(-1) as number);
    if (read === undefined || !keys.some(({ key }) => key === anomaly.key)) return anomaly;
    const value = observedValue(read);
    const [write, ...others] = writers.get(valueId(value)) ?? [];
    if (write === undefined || others.length > 0 || write.key === anomaly.key) return anomaly;
    if (write.event === -1 || write.event > (read.end?.index as number)) return anomaly;
    const why = `${anomaly.why} The value ${formatValue(value)} was ${write.isCertain ? 'written' : 'sent'} to another key: key ${write.key}, at event ${write.event}.`;
    return { ...anomaly, why };
  });
  return { ...result, verdict: { ...verdict, anomalies } };
}

/** Groups the writes among the first `limit` operations of each key by value. Initial values and nil belong to no key. */
function findWrites(
  keys: readonly RegisterKey[],
  limit: number,
  isWanted: (id: Id) => boolean,
): Map<Id, Write[]> {
  const writes = new Map<Id, Write[]>();
  for (const { key, columns, event } of keys) {
    const { n, f, operand, newValue, ret, row, values } = columns;
    for (let i = 0; i < Math.min(n, limit); i++) {
      const written = (f[i] === CAS ? newValue[i] : f[i] === WRITE ? operand[i] : 0) as number;
      const id = written === 0 || values[written] === null ? undefined : valueId(values[written]);
      if (id === undefined || !isWanted(id)) continue;
      const write = { key, event: event[row[i] as number] as number, isCertain: ret[i] !== NEVER };
      writes.getOrInsertComputed(id, () => []).push(write);
    }
  }
  return writes;
}
