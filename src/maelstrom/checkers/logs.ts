/**
 * Checks append-only logs for the anomalies of Jepsen's Kafka workload. Offsets define the order of a log, and thus the
 * messages that a consumer must see; gaps between offsets are allowed.
 */
import { getOrCreate } from '../../base/get-or-create.ts';
import type { TestEvent } from '../history.ts';
import { jsonKey } from '../../harness/wire/node-protocol/json.ts';
import { formatValue } from '../../harness/wire/node-protocol/message.ts';
import { fromJson, keyword } from '../../history/formats/write-edn.ts';
import { type Entries, type LogStep, polledEntries } from '../workloads/log-steps.ts';
import type { WorkloadResult, Problem } from '../workloads/workload.ts';
import { computeLags, worstLag } from './realtime-lag.ts';

/** The anomaly types in reporting order, most severe first. */
const KINDS = [
  'lost-write',
  'unseen',
  'inconsistent-offsets',
  'duplicate',
  'G1a',
  'poll-skip',
  'nonmonotonic-poll',
  'nonmonotonic-send',
  'int-poll-skip',
  'int-nonmonotonic-poll',
] as const;
type Kind = (typeof KINDS)[number];

interface LogAnomaly extends Problem {
  readonly kind: Kind;
  readonly key: string;
}

/** The maximum number of anomalies listed per type. */
const MAX_LISTED = 8;

export function checkLogs(history: readonly TestEvent[]): WorkloadResult {
  const logs = new Logs(history);
  const found = [
    ...logs.lost(),
    ...logs.inconsistent(),
    ...logs.duplicates(),
    ...logs.aborted(),
    ...logs.insidePolls(),
    ...logs.betweenOperations(),
  ];
  const ofKind = (kind: Kind): LogAnomaly[] => found.filter((each) => each.kind === kind);
  const types = KINDS.filter((kind) => ofKind(kind).length > 0);
  const errors = types.map((kind): [string, object] => [
    kind,
    {
      count: ofKind(kind).length,
      errs: ofKind(kind)
        .slice(0, MAX_LISTED)
        .map(({ key, why, operations }) => ({ key, why, ops: operations })),
    },
  ]);
  return {
    results: {
      'valid?': types.length === 0,
      'worst-realtime-lag': worstLag(computeLags(history)),
      'bad-error-types': types.map(keyword),
      'error-types': types.map(keyword),
      ...Object.fromEntries(errors),
    },
    problems: types.flatMap((kind) => ofKind(kind).slice(0, 2)),
    remarks: logs.unexpectedMessages(),
    documents: { 'consume-counts': consumeCounts(history) },
  };
}

interface SentMessage {
  readonly message: unknown;
  readonly event: TestEvent;
}

/** One log, with its sorted offsets and the messages at each. */
class Log {
  readonly offsets: number[];
  /** The serialized messages at each position. */
  readonly at: Set<string>[];
  readonly first = new Map<string, number>();
  readonly last = new Map<string, number>();

  constructor(entries: ReadonlyMap<number, Set<string>>) {
    this.offsets = [...entries.keys()].sort((a, b) => a - b);
    this.at = this.offsets.map((offset) => entries.get(offset) as Set<string>);
    for (const [position, messages] of this.at.entries())
      for (const message of messages) {
        if (!this.first.has(message)) this.first.set(message, position);
        this.last.set(message, position);
      }
  }
}

class Logs {
  readonly #history: readonly TestEvent[];
  readonly #logs = new Map<string, Log>();
  /** The send and the first poll of each message, by key. */
  readonly #sent = new Map<string, Map<string, SentMessage>>();
  readonly #read = new Map<string, Map<string, TestEvent>>();
  readonly #unexpected: string[] = [];

  constructor(history: readonly TestEvent[]) {
    this.#history = history;
    const entries = new Map<string, Map<number, Set<string>>>();
    const put = (key: string, offset: number, message: unknown): void => {
      const log = getOrCreate(entries, key, () => new Map<number, Set<string>>());
      getOrCreate(log, offset, () => new Set<string>()).add(jsonKey(message));
    };
    for (const event of history) {
      if (event.type === 'invoke') continue;
      for (const [key, list] of polledEntries(event))
        for (const [offset, message] of list) {
          put(key, offset, message);
          const read = getOrCreate(this.#read, key, () => new Map<string, TestEvent>());
          if (!read.has(jsonKey(message))) read.set(jsonKey(message), event);
        }
      const send = parseSend(event);
      if (send === undefined) continue;
      const { key, offset, message } = send;
      getOrCreate(this.#sent, key, () => new Map<string, SentMessage>()).set(jsonKey(message), {
        message,
        event,
      });
      if (event.type === 'ok' && offset !== undefined) put(key, offset, message);
    }
    for (const [key, log] of entries) this.#logs.set(key, new Log(log));
    for (const [key, read] of this.#read)
      for (const [message, event] of read)
        if (this.#sent.get(key)?.has(message) !== true)
          this.#unexpected.push(
            `${event.node} returned ${message} from log ${key}, but no client sent it. Maelstrom does not treat this as an error.`,
          );
  }

  unexpectedMessages(): string[] {
    return this.#unexpected.slice(0, 3);
  }

  /** Finds acknowledged messages that were never polled. They are also lost if a later offset was polled. */
  *lost(): Iterable<LogAnomaly> {
    for (const [key, sent] of this.#sent) {
      const log = this.#logs.get(key);
      const read = this.#read.get(key) ?? new Map<string, TestEvent>();
      const bound = Math.max(-1, ...[...read.keys()].map((m) => log?.first.get(m) ?? -1));
      const beyond = log?.at[bound]?.values().next().value;
      const reader = beyond === undefined ? undefined : read.get(beyond);
      for (const [id, { message, event }] of sent) {
        if (event.type !== 'ok' || read.has(id)) continue;
        const prefix = `${event.node} acknowledged ${formatValue(message)} at offset ${parseSend(event)?.offset} of log ${key}, but no poll returned it`;
        if (reader !== undefined && (log?.last.get(id) ?? Infinity) <= bound) {
          const why = `${prefix}, although ${reader.node} returned offset ${log?.offsets[bound]}.`;
          yield { kind: 'lost-write', key, why, operations: invocationIndexes(event, reader) };
        }
        const why = `${prefix} by the end of the test.`;
        yield { kind: 'unseen', key, why, operations: invocationIndexes(event) };
      }
    }
  }

  *inconsistent(): Iterable<LogAnomaly> {
    for (const [key, log] of this.#logs)
      for (const [position, messages] of log.at.entries()) {
        const [a = '', b] = messages;
        if (b === undefined) continue;
        const why = `Offset ${log.offsets[position]} of log ${key} held ${a} for one client and ${b} for another.`;
        yield {
          kind: 'inconsistent-offsets',
          key,
          why,
          operations: this.#relatedInvocations(key, a, b),
        };
      }
  }

  *duplicates(): Iterable<LogAnomaly> {
    for (const [key, log] of this.#logs)
      for (const [message, first] of log.first) {
        const last = log.last.get(message) as number;
        if (first === last) continue;
        const why = `${message} appears twice in log ${key}, at offsets ${log.offsets[first]} and ${log.offsets[last]}.`;
        yield { kind: 'duplicate', key, why, operations: this.#relatedInvocations(key, message) };
      }
  }

  /** Finds aborted reads: polls that returned a message whose send definitely failed. */
  *aborted(): Iterable<LogAnomaly> {
    for (const [key, sent] of this.#sent)
      for (const [id, { message, event }] of sent) {
        const reader = this.#read.get(key)?.get(id);
        if (event.type !== 'fail' || reader === undefined) continue;
        const why = `${event.node} rejected ${formatValue(message)} for log ${key}, but ${reader.node} returned it.`;
        yield { kind: 'G1a', key, why, operations: invocationIndexes(event, reader) };
      }
  }

  *insidePolls(): Iterable<LogAnomaly> {
    for (const event of this.#history) {
      if (event.type === 'invoke') continue;
      for (const [key, entries] of polledEntries(event))
        for (const [i, [, message]] of entries.slice(1).entries()) {
          const before = (entries[i] as Entries[number])[1];
          const step = this.#distance(key, before, message);
          if (step !== undefined && step !== 1)
            yield this.#describeJump(step, 'int-', key, [before, message], [event]);
        }
    }
  }

  /** Finds skips and reorderings between each client's consecutive polls and sends. */
  *betweenOperations(): Iterable<LogAnomaly> {
    const polled = new Map<string, SentMessage>();
    const sent = new Map<string, SentMessage>();
    for (const event of this.#history) {
      const { process, type, f, value } = event;
      if (type === 'invoke' || type === 'fail') continue;
      if (f === 'assign') {
        const keys = new Set(value as readonly string[]);
        for (const last of [polled, sent])
          for (const name of last.keys()) {
            const [owner = '', ...key] = name.split(' ');
            if (owner === String(process) && !keys.has(key.join(' '))) last.delete(name);
          }
        continue;
      }
      const send = parseSend(event);
      if (send !== undefined) {
        const { key, message } = send;
        const last = sent.get(`${process} ${key}`);
        if (last !== undefined && (this.#distance(key, last.message, message) ?? 1) < 1) {
          const why = `A client sent ${formatValue(message)} to log ${key} after ${formatValue(last.message)}, but it has a lower offset.`;
          const operations = invocationIndexes(last.event, event);
          yield { kind: 'nonmonotonic-send', key, why, operations };
        }
        sent.set(`${process} ${key}`, { event, message });
      }
      if (type !== 'ok') continue;
      for (const [key, entries] of polledEntries(event)) {
        const last = polled.get(`${process} ${key}`);
        const [first, end] = [entries[0], entries.at(-1)];
        if (first === undefined || end === undefined) continue;
        const step = last && this.#distance(key, last.message, first[1]);
        if (last !== undefined && step !== undefined && step !== 1)
          yield this.#describeJump(step, '', key, [last.message, first[1]], [last.event, event]);
        polled.set(`${process} ${key}`, { event, message: end[1] });
      }
    }
  }

  /** Returns the distance between two messages in a log, or undefined if either position is unknown. */
  #distance(key: string, from: unknown, to: unknown): number | undefined {
    const positions = this.#logs.get(key)?.last;
    const [a, b] = [positions?.get(jsonKey(from)), positions?.get(jsonKey(to))];
    return a === undefined || b === undefined ? undefined : b - a;
  }

  #describeJump(
    step: number,
    inside: 'int-' | '',
    key: string,
    [from, to]: readonly [unknown, unknown],
    events: readonly TestEvent[],
  ): LogAnomaly {
    const log = this.#logs.get(key) as Log;
    const begin = (log.last.get(jsonKey(from)) as number) + 1;
    const skipped = log.at.slice(begin, begin + step - 1).map(([...m]) => m.join(' or '));
    const where = inside === '' ? 'One client polled' : 'One poll returned';
    const why =
      step > 1
        ? `${where} ${formatValue(to)} from log ${key} directly after ${formatValue(from)}, skipping ${skipped.slice(0, 5).join(', ')}.`
        : `${where} ${formatValue(to)} from log ${key} after ${formatValue(from)}, which does not precede it in the log.`;
    const kind = `${inside}${step > 1 ? 'poll-skip' : 'nonmonotonic-poll'}` as const;
    return { kind, key, why, operations: invocationIndexes(...events) };
  }

  /** Returns the invocations that sent and first polled these messages. */
  #relatedInvocations(key: string, ...messages: readonly string[]): number[] {
    const events = messages.flatMap((message) => [
      this.#sent.get(key)?.get(message)?.event,
      this.#read.get(key)?.get(message),
    ]);
    const invocations = events.flatMap((event) => (event?.of === undefined ? [] : [event.of]));
    return [...new Set(invocations)].sort((a, b) => a - b);
  }
}

function invocationIndexes(...events: readonly TestEvent[]): number[] {
  return events.map(({ of: ofKind }) => ofKind as number);
}

function parseSend({
  f,
  type,
  value,
}: TestEvent): { key: string; offset: number | undefined; message: unknown } | undefined {
  if (f !== 'send') return undefined;
  const [step] = value as readonly [LogStep];
  if (step[0] !== 'send') return undefined;
  const [, key, payload] = step;
  if (type !== 'ok') return { key, offset: undefined, message: payload };
  const [offset, message] = payload as readonly [number, unknown];
  return { key, offset, message };
}

/**
 * Returns Jepsen's consume counts: the distribution of deliveries per process and message, and the duplicates by key.
 * The final reads start at the first offset, but as new processes.
 */
function consumeCounts(history: readonly TestEvent[]): object {
  const counts = new Map<string, { key: string; message: unknown; count: number }>();
  for (const event of history)
    if (event.type === 'ok')
      for (const [key, entries] of polledEntries(event))
        for (const [, message] of entries) {
          const id = `${event.process} ${jsonKey([key, message])}`;
          getOrCreate(counts, id, () => ({ key, message, count: 0 })).count++;
        }
  const distribution = new Map<number, number>();
  const duplicates = new Map<string, Map<unknown, number>>();
  for (const { key, message, count } of counts.values()) {
    distribution.set(count, (distribution.get(count) ?? 0) + 1);
    if (count > 1)
      getOrCreate(duplicates, key, () => new Map<unknown, number>()).set(fromJson(message), count);
  }
  return {
    distribution: new Map([...distribution].toSorted(([a], [b]) => a - b)),
    'dup-counts': duplicates,
  };
}
