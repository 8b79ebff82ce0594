/**
 * Checks the order in which each Kafka client sent and polled. A producer's messages must get increasing offsets, and a
 * consumer must receive consecutive messages of each log. Anomalies within one operation have the prefix `int-`.
 *
 * A subscribed consumer can be rebalanced at any time, so if any client subscribes, polls are compared only within an
 * operation. Even there, keys that the operation's `rebalance-log` mentions are exempt. If the header has
 * `omitsRebalances`, that log was not recorded, so such an anomaly only prevents a pass.
 */
import { clientOf, type HistoryHeader } from '../../history/event.ts';
import type { IntList } from '../../base/int-list.ts';
import type { Value } from '../../base/operation.ts';
import { itemsOf } from '../../history/written.ts';
import { type Call, type Id, isFailed } from '../calls.ts';
import type { Explanation, LogFindings } from './kafka-findings.ts';
import type { Logs } from './kafka-logs.ts';
import { isUnrecordedPoll, logKey, seeksToBeginning } from './kafka-operations.ts';
import type { LogRecord, LogRecords } from './kafka-records.ts';
import { nameOperation } from './property.ts';
import { NONE } from '../value-index.ts';

/** Returns why the verdict is in doubt, if a rebalance that was not recorded could explain a poll. */
export function checkClientOrder(
  logs: Logs,
  findings: LogFindings,
  header: HistoryHeader,
): string | undefined {
  const { records } = logs;
  let doubt: string | undefined;
  const subscribes = records.assignments.some((at) => records.calls[at]?.invoke.f === 'subscribe');
  forEachSuccession(
    records,
    records.sent,
    (send) => !records.isFailed(send),
    (before, after) => records.isFailed(after) || checkSends(logs, before, after, findings),
  );
  const doubts: PollFindings = {
    add(type, cited) {
      const poll = nameOperation(records.at(cited.at(-1) as number).call);
      doubt ??= `${poll} is an ${type} unless a rebalance explains it, which history.txt and jepsen.log do not record. Check history.edn instead.`;
    },
  };
  // The polls of a transaction that did not commit do not advance the consumer.
  forEachSuccession(
    records,
    records.polled,
    (poll) => records.isOk(poll),
    (before, after) => {
      if (subscribes && records.operationOf(before) !== records.operationOf(after)) return;
      checkPolls(
        logs,
        before,
        after,
        subscribes && header['omitsRebalances'] === true ? doubts : findings,
      );
    },
  );
  return doubt;
}

type PollFindings = Pick<LogFindings, 'add'>;

/** The last record of one client in each log, by the ID of the log. */
type Position = Map<number, number>;

/**
 * Calls `visit` with each record of a list and its predecessor for the same process and key. The predecessor is in the
 * same operation, or else in the last operation whose records satisfy `advances` since the key was assigned.
 */
function forEachSuccession(
  records: LogRecords,
  { items: list, length }: IntList,
  advances: (record: number) => boolean,
  visit: (before: number, after: number) => void,
): void {
  const { assignments, calls } = records;
  const positions: Position[] = [];
  for (let next = 0, assigned = 0; next < length;) {
    const operation = records.operationOf(list[next] as number);
    for (
      ;
      assigned < assignments.length && (assignments[assigned] as number) < operation;
      assigned++
    ) {
      const at = assignments[assigned] as number;
      forgetUnassigned(records, positions[records.processOf(at)], calls[at] as Call);
    }
    const position = (positions[records.processOf(operation)] ??= new Map());
    const updated: Position = advances(list[next] as number) ? position : new Map();
    let end = next + 1;
    while (end < length && records.operationOf(list[end] as number) === operation) end++;
    while (next < end) {
      const key = records.keyOf(list[next] as number);
      let before = updated.get(key) ?? position.get(key) ?? NONE;
      do {
        if (before !== NONE) visit(before, list[next] as number);
        before = list[next++] as number;
      } while (next < end && records.keyOf(list[next] as number) === key);
      updated.set(key, before);
    }
  }
}

/** A client keeps its position only in the keys that remain assigned, and in none if it seeks to the beginning. */
function forgetUnassigned(
  { keys }: LogRecords,
  position: Position | undefined,
  assign: Call,
): void {
  if (position === undefined) return;
  for (const key of position.keys())
    if (resetsPosition(assign, keys.valueAt(key) as Id)) position.delete(key);
}

/** Returns whether the client may continue anywhere in the log after an assignment or a poll whose result is unknown. */
export function resetsPosition(call: Call, key: Id): boolean {
  const { f, value } = call.invoke;
  if (isUnrecordedPoll(call)) return true;
  if ((f !== 'assign' && f !== 'subscribe') || isFailed(call)) return false;
  return seeksToBeginning(call) || !itemsOf(value).some((assigned) => logKey(assigned) === key);
}

/** Returns whether the key of a record was revoked or assigned during its operation. */
export function wasRebalanced({ call, key }: Pick<LogRecord, 'call' | 'key'>): boolean {
  const rebalances = Reflect.get(call.end ?? {}, 'rebalance-log') as Value | undefined;
  return (
    rebalances !== undefined &&
    itemsOf(rebalances)
      .flatMap(itemsOf)
      .map(itemsOf)
      .some(
        ([field, keys]) => field === 'keys' && itemsOf(keys).some((each) => logKey(each) === key),
      )
  );
}

function checkSends(logs: Logs, before: number, after: number, findings: LogFindings): void {
  const from = logs.offsetOf(before);
  const to = logs.offsetOf(after);
  if (from === undefined || to === undefined || from < to) return;
  const isInternal = logs.records.operationOf(before) === logs.records.operationOf(after);
  const type = isInternal ? 'int-nonmonotonic-send' : 'nonmonotonic-send';
  findings.add(type, [before, after], explainDisorder('sent', from, to));
}

function checkPolls(logs: Logs, before: number, after: number, findings: PollFindings): void {
  const { records } = logs;
  const from = logs.offsetOf(before);
  const to = logs.offsetOf(after);
  if (from === undefined || to === undefined) return;
  const skipped = logs.firstBetween(records.keyOf(after), from, to);
  if (from < to && skipped === NONE) return;
  const isInternal = records.operationOf(before) === records.operationOf(after);
  if (isInternal && wasRebalanced(records.at(after))) return;
  if (to <= from) {
    const type = isInternal ? 'int-nonmonotonic-poll' : 'nonmonotonic-poll';
    findings.add(type, [before, after], explainDisorder('polled', from, to));
  } else {
    const type = isInternal ? 'int-poll-skip' : 'poll-skip';
    findings.add(type, [skipped, before, after], explainSkip(from, to));
  }
}

function explainDisorder(verb: 'sent' | 'polled', from: number, to: number): Explanation {
  return (before, after) =>
    `${describeSuccession(verb, before, after)}, but their offsets are ${from} and ${to}.`;
}

function explainSkip(from: number, to: number): Explanation {
  return (skipped, before, after) =>
    `${describeSuccession('polled', before, after)}, at offsets ${from} and ${to}. It skipped ${skipped.message}, which is at offset ${skipped.offset} according to ${nameOperation(skipped.call)}.`;
}

function describeSuccession(verb: 'sent' | 'polled', before: LogRecord, after: LogRecord): string {
  const log = `${verb === 'sent' ? 'to' : 'from'} log ${after.key}`;
  return before.call === after.call
    ? `${nameOperation(after.call)} ${verb} ${before.message} and then ${after.message} ${log}`
    : `Process ${clientOf(after.call.invoke)} ${verb} ${before.message} ${log} with ${nameOperation(before.call)} and then ${after.message} with ${nameOperation(after.call)}`;
}
