/** Checks the `kafka` workload with the `kafka` property, and reports the result in Maelstrom's format. */
import { given } from '../../base/given.ts';
import type { Value } from '../../base/operation.ts';
import { checkHistory } from '../../checkers/check.ts';
import { LOG_ANOMALIES } from '../../checkers/properties/kafka-findings.ts';
import { jsonKey } from '../../cluster/wire/node-protocol/json.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { fromJson, keyword } from '../../history/formats/write-edn.ts';
import type { TestEvent } from '../history.ts';
import { polledEntries } from './log-steps.ts';
import type { WorkloadResult } from './workload-result.ts';
import { computeLags, worstLag } from './realtime-lag.ts';
import { toValue } from './values.ts';

/** Maelstrom does not report a polled message that no client sent, so this anomaly becomes a remark. */
const TOLERATED = 'unexpected';

export function checkLogs(history: readonly TestEvent[]): WorkloadResult {
  const events = history.flatMap(toHistoryEvent);
  const verdict = checkHistory(
    { header: { hermes: 1 }, events, nemesis: [] },
    { checkers: ['kafka'] },
  );
  const counts = verdict.properties?.[0]?.figures ?? {};
  const byType = Map.groupBy(verdict.valid === false ? verdict.anomalies : [], ({ type }) => type);
  const types = LOG_ANOMALIES.filter((type) => type !== TOLERATED && byType.has(type));
  const errors = types.map((type): [string, object] => {
    const errs = byType.get(type)?.map(({ why, operations, detail }) => ({
      key: (detail?.['log'] as number | string | undefined)?.toString(),
      why,
      ops: operations,
    }));
    return [type, { count: counts[type], errs }];
  });
  const tolerated = byType.get(TOLERATED)?.slice(0, 3) ?? [];
  return {
    results: {
      'valid?': verdict.valid === 'unknown' ? 'unknown' : types.length === 0,
      'worst-realtime-lag': worstLag(computeLags(history)),
      'bad-error-types': types.map(keyword),
      'error-types': types.map(keyword),
      ...Object.fromEntries(errors),
    },
    problems: types.flatMap((kind) =>
      (byType.get(kind) ?? [])
        .slice(0, 2)
        .map(({ why, operations }) => ({ kind, why, operations })),
    ),
    remarks: [
      ...(verdict.valid === 'unknown' ? [verdict.why] : []),
      ...tolerated.map(({ why }) => `${why} Maelstrom does not treat this as an error.`),
    ],
    documents: { 'consume-counts': consumeCounts(history) },
  };
}

/** Converts a client event to the form that reading `history.edn` produces, in which a map is a list of pairs. */
function toHistoryEvent(event: TestEvent): HistoryEvent[] {
  const { index, process, type, f, time, node, seekToBeginning } = event;
  if (process === 'nemesis') return [];
  const value: Value =
    f === 'poll' ? [['poll', toValue(polledEntries(event))]] : toValue(event.value);
  const extra = given({ node, 'seek-to-beginning?': seekToBeginning });
  return [{ index, process, type, f, time, value, ...extra }];
}

/**
 * Builds Jepsen's `consume-counts.edn`: how often each process received each message, and the repeated deliveries by
 * key. The final polls reread every log, but they run as new processes and so do not count as repeats.
 */
function consumeCounts(history: readonly TestEvent[]): object {
  const counts = new Map<string, { key: string; message: unknown; count: number }>();
  for (const event of history)
    if (event.type === 'ok')
      for (const [key, entries] of polledEntries(event))
        for (const [, message] of entries) {
          const id = `${event.process} ${jsonKey([key, message])}`;
          counts.getOrInsertComputed(id, () => ({ key, message, count: 0 })).count++;
        }
  const distribution = new Map<number, number>();
  const duplicates = new Map<string, Map<unknown, number>>();
  for (const { key, message, count } of counts.values()) {
    distribution.set(count, (distribution.get(count) ?? 0) + 1);
    if (count > 1)
      duplicates
        .getOrInsertComputed(key, () => new Map<unknown, number>())
        .set(fromJson(message), count);
  }
  return {
    distribution: new Map([...distribution].toSorted(([a], [b]) => a - b)),
    'dup-counts': duplicates,
  };
}
