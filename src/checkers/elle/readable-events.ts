/**
 * Reduces a history with unreadable operations to the part that they cannot explain. An unreadable micro-operation may
 * have written anything to its key, or to all keys if it names none, but no transaction that completed before its
 * invocation can have observed that. It is therefore removed together with the later reads of those keys. A valid
 * history stays valid when reads are removed, so any anomaly of the remainder is an anomaly of the whole history.
 */
import type { Value } from '../../base/operation.ts';
import type { TxnKind } from '../../history/columnar/txns.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { contradicts, itemsOf, lacksResults } from '../../history/written.ts';
import { valueKey } from './txn-index.ts';
import { MICRO_OP_NAMES } from './txns.ts';

type Micro = readonly Value[];

interface Transaction {
  readonly invoke: HistoryEvent;
  end?: HistoryEvent;
}

/** Returns the readable part of a history, or undefined if its invocations and completions do not match. */
export function readableEvents(
  events: readonly HistoryEvent[],
  kind: TxnKind,
): HistoryEvent[] | undefined {
  const txns = pairEvents(events);
  if (txns === undefined) return undefined;
  const write = kind === 'list-append' ? 'append' : 'w';
  const isKnown = ([f, key]: Micro): boolean => key !== undefined && (f === 'r' || f === write);
  // The key `undefined` stands for all keys.
  const firstWrite = new Map<string | undefined, number>();
  for (const txn of txns)
    for (const micro of txn.end?.type === 'fail' ? [] : (microsOf(txn) ?? []))
      if (!isKnown(micro) && !firstWrite.has(keyOf(micro)))
        firstWrite.set(keyOf(micro), txn.invoke.index);
  const isReliable = (micro: Micro, { index }: HistoryEvent): boolean =>
    (kind === 'rw-register' || Array.isArray(micro[2] ?? [])) &&
    [undefined, keyOf(micro)].every((key) => index < (firstWrite.get(key) ?? Infinity));
  return txns
    .flatMap((txn) => {
      const { invoke, end } = txn;
      const micros = microsOf(txn)?.filter(
        (micro) =>
          isKnown(micro) && (micro[0] === write || (hasResults(end) && isReliable(micro, end))),
      );
      if (micros?.length === 0) return [];
      const both = end === undefined ? [invoke] : [invoke, end];
      return both.map((event) => ({ ...event, f: 'txn', value: micros ?? null }));
    })
    .sort((a, b) => a.index - b.index);
}

/** Pairs the events. A transaction that reports success with something other than its results becomes indeterminate. */
function pairEvents(events: readonly HistoryEvent[]): Transaction[] | undefined {
  const txns: Transaction[] = [];
  const open = new Map<HistoryEvent['process'], Transaction>();
  for (const [i, event] of events.entries()) {
    const { index, process, type, value } = event;
    const txn = open.get(process);
    if ((type === 'invoke') !== (txn === undefined) || index <= (events[i - 1]?.index ?? -1))
      return undefined;
    if (txn === undefined) {
      txns.push({ invoke: event });
      open.set(process, txns.at(-1) as Transaction);
      continue;
    }
    open.delete(process);
    const { f, value: invoked } = txn.invoke;
    txn.end = type === 'ok' && lacksResults(f, value) ? { ...event, type: 'info' } : event;
    if (txn.end.type === 'ok' && contradicts(f, invoked, value)) return undefined;
  }
  return txns;
}

function hasResults(end: HistoryEvent | undefined): end is HistoryEvent {
  return end?.type === 'ok' && (end.f !== 'txn' || end.value !== null);
}

/** Returns the micro-operations of a transaction with their results, or undefined if it does not list them. */
function microsOf({ invoke, end }: Transaction): readonly Micro[] | undefined {
  const { f, key } = invoke;
  const { value } = hasResults(end) && (f === 'txn' || f === 'read') ? end : invoke;
  if (f === 'txn')
    return value === null ? undefined : Array.isArray(value) ? value.map(itemsOf) : [[]];
  const name = MICRO_OP_NAMES[f];
  if (name !== undefined) return [[name, key ?? 0, value]];
  return [key === undefined ? [] : [null, key]];
}

function keyOf([, key]: Micro): string | undefined {
  return key === undefined ? undefined : valueKey(key);
}
