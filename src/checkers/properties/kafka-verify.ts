/** Verifies the anomalies of a Kafka history by scanning its records, without the indexes that the checker builds. */
import { clientOf } from '../../history/event.ts';
import { type Call, isFailed, isOk } from '../calls.ts';
import { resetsPosition, wasRebalanced } from './kafka-clients.ts';
import { type CitedRecord, type LogAnomalyType, citedRecords } from './kafka-findings.ts';
import { parseRecords } from './kafka-operations.ts';
import type { LogRecord } from './kafka-records.ts';
import { cycleEdges } from './order-graph.ts';
import { type Calls, type Evidence, oncePerHistory } from './property.ts';

const scanRecords = oncePerHistory((calls) => new RecordScan(calls));

export function verifyLogAnomaly({ calls, anomaly, ops }: Evidence): string | undefined {
  const scan = scanRecords(calls);
  const type = anomaly.type as LogAnomalyType;
  const cited = citedRecords(anomaly);
  if (cited.some(({ key }) => key !== cited[0]?.key)) return 'the records are in different logs';
  const holds = type.startsWith('G1c') ? scan.isCycle(ops) : scan.shows(type, cited);
  return holds ? undefined : 'the history does not contain the records that it cites';
}

type Message = Pick<LogRecord, 'key' | 'message'>;

function isSameMessage(a: Message, b: Message): boolean {
  return a.message === b.message && a.key === b.key;
}

function isCited(record: LogRecord, cited: CitedRecord): boolean {
  return (
    record.call.invoke.index === cited.event &&
    isSameMessage(record, cited) &&
    record.offset === cited.offset
  );
}

class RecordScan {
  readonly #all: Calls['all'];
  readonly #records: Readonly<Record<'sent' | 'polled', readonly LogRecord[]>>;

  constructor(calls: Calls) {
    this.#all = calls.all;
    const { records } = parseRecords(calls);
    this.#records = {
      sent: Array.from(records.sent.view(), (send) => records.at(send)),
      polled: Array.from(records.polled.view(), (poll) => records.at(poll)),
    };
  }

  isCycle(cycle: readonly Call[]): boolean {
    const { sent, polled } = this.#records;
    return cycleEdges(cycle).every(([a, b]) => {
      const sends = sent.filter(({ call }) => call === a);
      return (
        a.ret < b.call ||
        polled.some((poll) => poll.call === b && sends.some((send) => isSameMessage(send, poll)))
      );
    });
  }

  /** Returns whether the cited records exist and satisfy the definition of the anomaly. */
  shows(type: LogAnomalyType, cited: readonly CitedRecord[]): boolean {
    const { sent, polled } = this.#records;
    const first = cited[0] as CitedRecord;
    const last = cited.at(-1) as CitedRecord;
    const send = sent.find((record) => isCited(record, first));
    const poll = polled.find((record) => isCited(record, last));
    const isDelivered = poll !== undefined && isOk(poll.call);
    switch (type) {
      case 'inconsistent-offsets':
        return (
          cited.every((each) => this.#isInLog(each)) &&
          first.offset === last.offset &&
          first.message !== last.message
        );
      case 'duplicate':
        return (
          cited.every((each) => this.#isInLog(each)) &&
          first.offset !== last.offset &&
          first.message === last.message
        );
      case 'G1a':
        return (
          isDelivered &&
          send !== undefined &&
          isSameMessage(send, poll) &&
          sent.every((record) => isFailed(record.call) || !isSameMessage(record, poll))
        );
      case 'unexpected':
        return isDelivered && !sent.some((record) => isSameMessage(record, poll));
      case 'precommitted-read':
        return (
          poll !== undefined &&
          sent.some((record) => record.call === poll.call && isSameMessage(record, poll))
        );
      case 'unseen':
        return send !== undefined && isOk(send.call) && !this.#isDelivered(send);
      case 'lost-write':
        return (
          isDelivered &&
          this.#isInLog(first) &&
          !this.#isDelivered(first) &&
          (first.offset as number) <= (last.offset as number)
        );
      default:
        return this.#showsDisorder(type, cited);
    }
  }

  #showsDisorder(type: LogAnomalyType, cited: readonly CitedRecord[]): boolean {
    const [before, after] = cited.slice(-2) as [CitedRecord, CitedRecord];
    const [from, to] = [before, after].map((record) => this.#possibleOffsets(record)) as [
      number[],
      number[],
    ];
    const isSend = type.endsWith('send');
    if (!this.#areConsecutive(isSend, before, after)) return false;
    if (!type.endsWith('skip')) return from.some((x) => to.some((y) => y <= x));
    const skipped = cited[0] as CitedRecord;
    const offset = skipped.offset as number;
    return this.#isInLog(skipped) && from.some((x) => x < offset) && to.some((y) => offset < y);
  }

  /** Returns whether one client sent or polled the two records in succession, with no reassignment in between. */
  #areConsecutive(isSend: boolean, before: CitedRecord, after: CitedRecord): boolean {
    const { key } = after;
    const [a, b] = [before, after].map(({ event }) =>
      this.#all.find(({ invoke }) => invoke.index === event),
    ) as [Call, Call];
    const between = this.#all.filter(
      ({ invoke, call }) =>
        clientOf(invoke) === clientOf(b.invoke) && a.call <= call && call <= b.call,
    );
    const advancing = new Set(
      between.filter((call) => call === b || (isSend ? !isFailed(call) : isOk(call))),
    );
    const sequence = this.#records[isSend ? 'sent' : 'polled'].filter(
      (record) => record.key === key && advancing.has(record.call),
    );
    if (
      !sequence.some(
        (record, i) =>
          i > 0 && isCited(record, after) && isCited(sequence[i - 1] as LogRecord, before),
      )
    )
      return false;
    if (a === b) return isSend || !wasRebalanced({ call: a, key });
    const mayRebalance = !isSend && this.#all.some(({ invoke }) => invoke.f === 'subscribe');
    return !mayRebalance && !between.some((call) => resetsPosition(call, key));
  }

  /** Returns the offset of a record or, if it has none, the offsets that other records give its message. */
  #possibleOffsets(cited: CitedRecord): number[] {
    if (cited.offset !== undefined) return [cited.offset];
    const { sent, polled } = this.#records;
    return [...sent, ...polled].flatMap((record) =>
      isSameMessage(record, cited) ? (record.offset ?? []) : [],
    );
  }

  /** Returns whether the record has an offset and was either polled or sent by an operation that committed. */
  #isInLog(cited: CitedRecord): boolean {
    const { sent, polled } = this.#records;
    if (cited.offset === undefined) return false;
    if (polled.some((record) => isCited(record, cited))) return true;
    const call = sent.find((record) => isCited(record, cited))?.call;
    if (call === undefined || isFailed(call)) return false;
    return isOk(call) || sent.some((record) => record.call === call && this.#isDelivered(record));
  }

  #isDelivered(message: Message): boolean {
    return this.#records.polled.some(
      (record) => isSameMessage(record, message) && isOk(record.call),
    );
  }
}
