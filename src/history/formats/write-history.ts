/**
 * Serializes histories as hermes JSON Lines, Jepsen EDN (one map per line) or elle-cli JSON (one array). Keys become
 * `[key value]` tuples in formats without a key field. The header and the final replica samples are written as nemesis
 * events, which other tools ignore.
 */
import type { Value } from '../../base/operation.ts';
import type { FinalSample, History, HistoryEvent, NemesisEvent, ObserverEvent } from '../event.ts';
import { toHeaderEvent } from './exported-header.ts';
import { edn, fromJson, keyword } from './write-edn.ts';

export const FORMATS = ['jsonl', 'edn', 'elle'] as const;
export type OutputFormat = (typeof FORMATS)[number];

/** Yields the serialized history in chunks. By default, only JSON Lines have a header. */
export function* serializeHistory(
  source: History,
  format: OutputFormat,
  hasHeader = format === 'jsonl',
): Iterable<string> {
  const history = format === 'jsonl' ? source : withNumberedLanes(withTransactions(source));
  const { header, events, nemesis, final = [], observer = [] } = history;
  const nonClientEvents = mergeByIndex(nemesis, final.map(toNemesisEvent));
  const hasKeys = events.some((event) => event.key !== undefined);
  const headerEvent = toHeaderEvent(header, hasKeys);
  const merged = mergeByIndex(events, nonClientEvents);
  const exported = hasHeader ? withoutIndexZero(merged) : merged;
  switch (format) {
    case 'jsonl': {
      if (hasHeader) yield `${JSON.stringify(header)}\n`;
      // Without a header, the first event ends with a tab, which readers ignore, so that `checkOutput` recognizes the file.
      let end = hasHeader ? '\n' : '\t\n';
      for (const event of mergeByIndex(
        mergeByIndex(events, observer),
        mergeByIndex(nemesis, final),
      )) {
        yield `${JSON.stringify(event)}${end}`;
        end = '\n';
      }
      return;
    }
    case 'edn':
      if (hasHeader)
        yield `${edn({ ...(withKeywords(headerEvent) as object), f: keyword(headerEvent.f) })}\n`;
      for (const event of exported) yield `${ednLine(event, hasKeys)}\n`;
      return;
    case 'elle': {
      let first = !hasHeader;
      if (hasHeader) yield `[\n${JSON.stringify(headerEvent)}`;
      for (const event of exported) {
        yield `${first ? '[' : ','}\n${JSON.stringify(isNemesisEvent(event) ? event : exportFields(event, hasKeys))}`;
        first = false;
      }
      yield first ? '[]\n' : '\n]\n';
    }
  }
}

/** Converts the single-key operations of a transactional history to transactions, which is what other tools expect. */
function withTransactions(history: History): History {
  const { model } = history.header;
  if (model !== 'list-append' && model !== 'rw-register') return history;
  return { ...history, events: history.events.map(asTransaction) };
}

/** Jepsen's checkers ignore a process that is not a number, as the one of a client's overlapping operation, such as `1/2`, is. */
function withNumberedLanes(history: History): History {
  const numbers = new Map<string, number>();
  const first = history.events.reduce(
    (next, { process }) => (typeof process === 'number' ? Math.max(next, process + 1) : next),
    0,
  );
  const events = history.events.map((event) => {
    const { process, tiedClient } = event;
    if (typeof process === 'number' || typeof tiedClient !== 'number') return event;
    return { ...event, process: numbers.getOrInsert(process, first + numbers.size) };
  });
  return { ...history, events };
}

const MICRO_OPERATION_NAMES: Readonly<Record<string, string>> = {
  read: 'r',
  append: 'append',
  write: 'w',
};

function asTransaction({ key, ...event }: HistoryEvent): HistoryEvent {
  const f = MICRO_OPERATION_NAMES[event.f];
  return f === undefined || key === undefined
    ? { ...event, ...(key !== undefined && { key }) }
    : { ...event, f: 'txn', value: [[f, key, event.value]] };
}

/**
 * Converts a sample of a replica's final state to a nemesis event, which other tools ignore. hermes recognizes the
 * event by its `f` when it reads the file back.
 */
function toNemesisEvent({ index, time, f, process: _, ...value }: FinalSample): NemesisEvent {
  return { index, time, f, process: 'nemesis', type: 'info', value } as unknown as NemesisEvent;
}

type IndexedEvent = HistoryEvent | NemesisEvent | FinalSample | ObserverEvent;

/** Merges two sequences by event index. */
function* mergeByIndex<A extends IndexedEvent, B extends IndexedEvent>(
  first: Iterable<A>,
  second: Iterable<B>,
): Iterable<A | B> {
  const rest = second[Symbol.iterator]();
  let next = rest.next();
  for (const event of first) {
    for (; next.done !== true && next.value.index < event.index; next = rest.next())
      yield next.value;
    yield event;
  }
  for (; next.done !== true; next = rest.next()) yield next.value;
}

/** Shifts the indices if they start at 0, which is the index of the header's event. */
function* withoutIndexZero<E extends IndexedEvent>(events: Iterable<E>): Iterable<E> {
  let shift: number | undefined;
  for (const event of events)
    yield { ...event, index: event.index + (shift ??= Number(event.index === 0)) };
}

function isNemesisEvent(event: HistoryEvent | NemesisEvent): event is NemesisEvent {
  return event.process === 'nemesis';
}

/**
 * Returns an event's fields under the names that Jepsen and Elle use. The key moves into the value, except in
 * transactions, whose micro-operations name their own keys.
 */
function exportFields(event: HistoryEvent, hasKeys: boolean) {
  const { index, type, process, f, key = null, value, time, node, final, current } = event;
  const { result, observed, mismatch, error, untimedClient, tiedClient, unknownClient } = event;
  const exportedValue: Value = hasKeys && f !== 'txn' ? [key, value] : value;
  return {
    process,
    type,
    f,
    value: exportedValue,
    result,
    observed,
    mismatch,
    error,
    node,
    untimedClient,
    tiedClient,
    unknownClient: f === 'txn' ? unknownClient : undefined,
    'final?': final,
    current,
    'rebalance-log': Reflect.get(event, 'rebalance-log') as Value | undefined,
    time,
    index,
  };
}

function ednLine(event: HistoryEvent | NemesisEvent, hasKeys: boolean): string {
  if (isNemesisEvent(event)) {
    // `checkOutput` tells these files from Jepsen's own by the order of the fields.
    const { process, type, index, ...details } = event;
    return edn(withKeywords({ process, type, ...details, index }));
  }
  const { process, type, f, value, result, observed, ...rest } = exportFields(event, hasKeys);
  return edn({
    process: typeof process === 'number' ? process : keyword(process),
    type: keyword(type),
    f: keyword(f),
    value: f === 'txn' && Array.isArray(value) ? value.map(microOperation) : fromJson(value),
    result: fromJson(result),
    observed: fromJson(observed),
    ...rest,
  });
}

/** Converts a micro-operation for EDN output, in which its function is a keyword such as `:append`. */
function microOperation(value: Value): unknown {
  if (!Array.isArray(value)) return fromJson(value);
  const [f = null, ...rest] = value as readonly Value[];
  return [typeof f === 'string' ? keyword(f) : fromJson(f), ...rest.map(fromJson)];
}

/** Turns the `process` and `type` of a nemesis event, and of the final sample inside it, into keywords. */
function withKeywords(x: unknown, name?: string): unknown {
  if (typeof x === 'string' && (name === 'process' || name === 'type')) return keyword(x);
  if (typeof x !== 'object' || x === null || Array.isArray(x)) return x;
  return Object.fromEntries(
    Object.entries(x).map(([key, value]) => [key, withKeywords(value, key)]),
  );
}
