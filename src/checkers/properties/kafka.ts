/**
 * The checker of Jepsen's Kafka workload, which Maelstrom also uses. Clients send unique messages to append-only logs
 * and poll them back, optionally in transactions.
 *
 * It reports the anomalies that Jepsen's checker forbids by default. Kafka does not isolate the writes of transactions,
 * so write cycles (G0) and gaps between the sends of one transaction are allowed.
 */
import type { Value } from '../../base/operation.ts';
import { plural } from '../../base/format.ts';
import { given } from '../../base/given.ts';
import { itemsOf } from '../../history/written.ts';
import { hasFinalReads } from './final-reads.ts';
import { checkClientOrder } from './kafka-clients.ts';
import { checkDependencies } from './kafka-cycles.ts';
import { LogFindings } from './kafka-findings.ts';
import { Logs } from './kafka-logs.ts';
import { findLosses, verifyLoss } from './kafka-losses.ts';
import { mayAffectDelivery, parseRecords, withoutResults } from './kafka-operations.ts';
import { selectRelevant } from './kafka-relevant.ts';
import { verifyLogAnomaly } from './kafka-verify.ts';
import { type Property, withResult } from './property.ts';

/** The anomalies that consist in a message not being polled, which any unreadable poll may have returned. */
const MISSING_MESSAGES: ReadonlySet<string> = new Set([
  'lost',
  'lost-write',
  'unseen',
  'poll-skip',
]);

export const kafka: Property = {
  name: 'kafka',
  demands:
    'every acknowledged message is polled, at one offset and in order, and no aborted one is',
  requires: 'It requires send and poll operations, or transactions that consist of them.',
  rawValues: true,

  findUnreadable: (calls) => parseRecords(calls).unreadable,

  withoutResults,

  mayRefute: (unreadable, type, last) =>
    MISSING_MESSAGES.has(type) && mayAffectDelivery(unreadable, last.invoke.key),

  check(calls) {
    const { records } = parseRecords(calls);
    const findings = new LogFindings(calls, records);
    const logs = new Logs(records, findings, !hasFinalReads(calls));
    const losses = findLosses(calls, records);
    const ambiguity = checkClientOrder(logs, findings, calls.header);
    checkDependencies(records, findings);
    const acknowledged = records.countOk(records.sent);
    const polled = records.countOk(records.polled);
    return {
      observed: acknowledged + polled,
      keys: logs.size,
      anomalies: [
        ...losses.anomalies.slice(0, 1),
        ...findings.anomalies(),
        ...losses.anomalies.slice(1),
      ],
      figures: {
        sent: records.sent.length,
        acknowledged,
        polled,
        ...(losses.count > 0 && { lost: losses.count }),
        ...(logs.unpolled > 0 && { unpolled: logs.unpolled }),
        ...findings.counts(),
      },
      ...given({ ambiguity, inapplicable: losses.incomplete ?? explainUnpolled(logs) }),
    };
  },

  selectRelevant,

  verify: (evidence) =>
    (evidence.anomaly.type === 'lost' ? verifyLoss : verifyLogAnomaly)(evidence),

  /** Makes one poll return a message a second time, at the next offset. */
  mutations(calls) {
    const { records } = parseRecords(calls);
    const poll = records.polled
      .view()
      .find((record) => records.isOk(record) && records.offsetOf(record) !== undefined);
    if (poll === undefined) return [];
    const { call, key, offset = 0 } = records.at(poll);
    const value = records.messages.valueAt(records.messageOf(poll));
    const repeated: Value = [key, [[offset + 1, value]]];
    const micros = itemsOf(call.end?.value).map((micro): Value => {
      const [f, byKey] = itemsOf(micro);
      return f === 'poll' ? [f, [...itemsOf(byKey), repeated]] : micro;
    });
    return [withResult(calls, call, { value: micros })];
  },
};

function explainUnpolled({ unpolled, unrecorded }: Logs): string | undefined {
  if (unrecorded > 0)
    return `some polls succeeded without a recorded result, and no other returned ${plural(unrecorded, 'message')}, so a loss cannot be ruled out. Jepsen's history.txt may have those results: put it beside history.edn.`;
  return unpolled === 0
    ? undefined
    : `no poll returned ${plural(unpolled, 'acknowledged message')}, and no final poll reached the end of the log, so a loss cannot be ruled out.`;
}
