/**
 * Finds the acknowledged messages that the final read of their log lacks. Jepsen's rules accept a message that any poll
 * returned, so they miss one that is lost after its first delivery.
 */
import { itemsOf } from '../../history/written.ts';
import { type Call, isOk, valueId } from '../calls.ts';
import type { Anomaly } from '../verdict.ts';
import { findFinalReads } from './final-reads.ts';
import { Findings } from './findings.ts';
import { isEmptyPoll } from './kafka-final-polls.ts';
import { logKey, polledLogs } from './kafka-operations.ts';
import { forEachRecord, type LogRecord, type LogRecords } from './kafka-records.ts';
import { type Calls, type Evidence, keyAnomaly, nameOperation } from './property.ts';

export interface Losses {
  readonly anomalies: readonly Anomaly[];
  readonly count: number;
  readonly incomplete: string | undefined;
}

export function findLosses(calls: Calls, records: LogRecords): Losses {
  const { ends, incomplete } = findFinalReads(calls, isEmptyPoll);
  if (ends.size === 0) return { anomalies: [], count: 0, incomplete };
  const isRead = new Uint8Array(records.messages.size);
  forEachRecord(records.polled, (poll) => {
    if (records.callOf(poll).invoke.final === true) isRead[records.messageOf(poll)] = 1;
  });
  const findings = new Findings(calls);
  forEachRecord(records.sent, (send) => {
    if (!records.isOk(send) || isRead[records.messageOf(send)] === 1) return;
    const record = records.at(send);
    const end = ends.get(record.key);
    if (end !== undefined && record.call.ret < end.call)
      findings.add('lost', end, () => lostAnomaly(record, end));
  });
  return { anomalies: findings.anomalies, count: findings.count('lost'), incomplete };
}

/** Verifies a loss from the values of the operations, without the checker's records. */
export function verifyLoss({ calls, anomaly, first, last }: Evidence): string | undefined {
  if (!isOk(first) || last.invoke.final !== true || !isEmptyPoll(last) || first.ret > last.call)
    return 'the log was not read to its end after the send';
  const message = anomaly.detail?.['message'];
  const isSent = itemsOf(first.invoke.value)
    .map(itemsOf)
    .some(
      ([f, key, sent]) =>
        f === 'send' && logKey(key) === last.invoke.key && valueId(sent) === message,
    );
  if (!isSent) return 'the operation did not send the message to this log';
  const isRead = calls.all
    .filter(({ invoke }) => invoke.final === true)
    .flatMap(polledLogs)
    .filter(([key]) => logKey(key) === last.invoke.key)
    .flatMap(([, entries]) => itemsOf(entries))
    .some((entry) => valueId(itemsOf(entry)[1]) === message);
  return isRead ? 'a final poll returned the message' : undefined;
}

function lostAnomaly({ call, key, message, offset }: LogRecord, end: Call): Anomaly {
  const position = offset === undefined ? '' : `offset ${offset} of `;
  const why = `${nameOperation(call)} sent ${message} to ${position}log ${key} and was acknowledged, but the final read of the whole log, which ended with ${nameOperation(end)}, did not return that message.`;
  return keyAnomaly('lost', why, [call, end], { message });
}
