/** Narrows a Kafka history to the operations that can confirm or refute the reported anomalies. */
import { firstWhere } from '../../base/first-where.ts';
import type { Call } from '../calls.ts';
import { citedRecords } from './kafka-findings.ts';
import { parseRecords } from './kafka-operations.ts';
import { forEachRecord } from './kafka-records.ts';
import type { Calls, Evidence } from './property.ts';

/**
 * Selects the cited operations, those that share a cited or sent message with them, the subscriptions, the final
 * polls, and the operations that a client ran between two records that it sent or polled out of order.
 */
export function selectRelevant(calls: Calls, evidence: readonly Evidence[]): Call[] {
  const { records } = parseRecords(calls);
  const { all } = calls;
  const positionOf = ({ call }: Call): number =>
    firstWhere(all.length, (i) => (all[i] as Call).call >= call);
  const isCited = new Uint8Array(all.length);
  for (const call of evidence.flatMap(({ ops }) => ops)) isCited[positionOf(call)] = 1;
  const cited = evidence.flatMap(({ anomaly }) => citedRecords(anomaly));
  const messages = new Set(cited.map(({ message }) => message));
  const isShared = new Uint8Array(records.messages.size);
  forEachRecord(records.sent, (send) => {
    if (isCited[records.operationOf(send)] === 1) isShared[records.messageOf(send)] = 1;
  });
  forEachRecord(records.polled, (poll) => {
    if (isCited[records.operationOf(poll)] === 1 && messages.has(records.at(poll).message))
      isShared[records.messageOf(poll)] = 1;
  });
  const isSelected = isCited.slice();
  for (const list of [records.sent, records.polled])
    forEachRecord(list, (record) => {
      if (isShared[records.messageOf(record)] === 1) isSelected[records.operationOf(record)] = 1;
    });
  for (const span of evidence.flatMap(spanOf)) {
    const [from, to] = span.map(positionOf) as [number, number];
    for (let operation = from; operation <= to; operation++)
      if (records.processOf(operation) === records.processOf(to)) isSelected[operation] = 1;
  }
  for (const operation of records.finals) isSelected[operation] = 1;
  for (const operation of records.assignments)
    if (all[operation]?.invoke.f === 'subscribe') isSelected[operation] = 1;
  return all.filter((_, operation) => isSelected[operation] === 1);
}

/** Returns the two operations of one process whose records are out of order, if the anomaly has such a pair. */
function spanOf({ anomaly, ops }: Evidence): Call[][] {
  const span = citedRecords(anomaly)
    .slice(-2)
    .flatMap(({ event }) => ops.find(({ invoke }) => invoke.index === event) ?? []);
  return span.length === 2 && /nonmonotonic|skip/.test(anomaly.type) ? [span] : [];
}
