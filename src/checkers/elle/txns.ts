/** Converts the events of a history to transaction columns, and infers the transaction kind. */
import type { Value } from '../../base/operation.ts';
import { clientOf, type HistoryEvent } from '../../history/event.ts';
import {
  FAIL,
  INFO,
  OK,
  READ,
  type TxnKind,
  type Txns,
  WRITE,
} from '../../history/columnar/txns.ts';
import { Micros } from '../../history/columnar/micros.ts';
import { TxnBuilder } from '../../history/columnar/txn-builder.ts';
import { contradicts } from '../../history/written.ts';
import { MalformedHistory, malformed } from '../calls.ts';

/** A micro-operation as it appears in a history. */
export type MicroOp = readonly [f: string, key: Value, value: Value];

/** Infers the transaction kind from the micro-operations, or returns undefined if they match neither kind. */
export function inferKind(events: readonly HistoryEvent[]): TxnKind | undefined {
  let kindOfReads: TxnKind | undefined;
  for (const { type, f, value } of events) {
    if (f !== 'txn' || !Array.isArray(value)) continue;
    for (const micro of value as readonly MicroOp[]) {
      if (!Array.isArray(micro)) return undefined;
      if (micro[0] === 'append') return 'list-append';
      if (micro[0] === 'w') return 'rw-register';
      if (micro[0] === 'rp') kindOfReads ??= 'rw-register';
      if (micro[0] === 'r' && type === 'ok')
        kindOfReads ??= Array.isArray(micro[2]) ? 'list-append' : 'rw-register';
    }
  }
  return kindOfReads;
}

/**
 * Converts a history to columns. A single-key `append`, `write` or `read` counts as a transaction with one
 * micro-operation. Throws `MalformedHistory` if the events are not a valid transactional history.
 */
export function toTxnColumns(events: Iterable<HistoryEvent>, kind: TxnKind): Txns {
  const builder = new TxnBuilder(kind);
  const openTxns = new Map<number | string, { t: number; invoke: HistoryEvent }>();
  let lastIndex = -1;
  let untimed = false;
  let hasTies = false;
  const placeholders = new Set<number | string>();
  for (const event of events) {
    if (!(event.index > lastIndex) || !Number.isSafeInteger(event.index))
      throw new MalformedHistory(
        `event ${event.index} follows event ${lastIndex}: event indices must increase.`,
      );
    lastIndex = event.index;
    const openTxn = openTxns.get(event.process);
    if (event.type === 'invoke') {
      if (openTxn !== undefined) throw malformed(event, 'already has an open transaction');
      untimed ||= event.untimedClient !== undefined;
      hasTies ||= event.tiedClient !== undefined;
      const client = sessionOf(event, placeholders);
      const t = builder.invoke(client, event.index, parseMicros(builder, event, event));
      openTxns.set(event.process, { t, invoke: event });
      continue;
    }
    if (openTxn === undefined) throw malformed(event, 'has no open transaction');
    openTxns.delete(event.process);
    const type = COMPLETION_TYPES[event.type];
    if (type === undefined) throw malformed(event, 'cannot complete with this type');
    const completedMicros = type === OK ? parseMicros(builder, event, openTxn.invoke) : undefined;
    const matches =
      type !== OK || !contradicts(openTxn.invoke.f, openTxn.invoke.value, event.value);
    if (!matches || !builder.complete(openTxn.t, type, event.index, completedMicros))
      throw malformed(event, 'invoked different micro-operations');
  }
  for (const { t } of openTxns.values()) builder.complete(t, INFO, -1);
  return {
    ...builder.finish(),
    ...(untimed && { untimed }),
    ...(hasTies && { hasTies }),
    ...(placeholders.size > 0 && { hasUnknownClients: true }),
  };
}

/** Returns the client of an invocation. A reused placeholder is made unique, because it must not imply a session. */
function sessionOf(invoke: HistoryEvent, placeholders: Set<number | string>): number | string {
  const client = clientOf(invoke);
  if (invoke.unknownClient === undefined) return client;
  if (placeholders.has(client)) return `${client}/${invoke.index}`;
  placeholders.add(client);
  return client;
}

const COMPLETION_TYPES: Readonly<Record<string, number>> = { ok: OK, fail: FAIL, info: INFO };

/** Returns the micro-operations of an event with IDs for keys and values, or undefined if the event omits them. */
function parseMicros(
  builder: TxnBuilder,
  event: HistoryEvent,
  invoke: HistoryEvent,
): Micros | undefined {
  const { value } = event;
  const micros = new Micros();
  if (invoke.f !== 'txn') {
    const f = MICRO_OP_NAMES[invoke.f];
    if (f === undefined) throw notATransactionError(invoke);
    add(micros, builder, [f, invoke.key ?? 0, f === 'r' ? value : invoke.value], event);
    return micros;
  }
  if (value === null) return undefined;
  if (!Array.isArray(value)) throw notATransactionError(event);
  for (const micro of value as readonly MicroOp[]) {
    if (!Array.isArray(micro)) throw notATransactionError(event);
    add(micros, builder, micro, event);
  }
  return micros;
}

/** The micro-operation that each single-key operation stands for. */
export const MICRO_OP_NAMES: Readonly<Record<string, string>> = {
  read: 'r',
  append: 'append',
  write: 'w',
};

function notATransactionError(event: HistoryEvent): MalformedHistory {
  return new MalformedHistory(
    `event ${event.index}: "${event.f}" of ${JSON.stringify(event.value)?.slice(0, 60)} is not a transaction; expected "txn" with a list of micro-operations like ["r", key, null], ["append", key, element] or ["w", key, value].`,
  );
}

function add(
  micros: Micros,
  builder: TxnBuilder,
  micro: readonly (Value | undefined)[],
  event: HistoryEvent,
): void {
  const [f, key = null, value = null] = micro;
  const isList = builder.kind === 'list-append';
  if (f !== 'r' && f !== (isList ? 'append' : 'w'))
    throw new MalformedHistory(
      `event ${event.index}: the micro-operation ${JSON.stringify(f)} is not valid in a ${builder.kind} history.`,
    );
  if (typeof key === 'number' && !Number.isFinite(key))
    throw new MalformedHistory(`event ${event.index}: ${key} is not a valid key.`);
  const k = builder.keyId(key);
  if (f !== 'r' || !isList) return micros.add(f === 'r' ? READ : WRITE, k, builder.valueId(value));
  const list = value ?? [];
  if (!Array.isArray(list))
    throw new MalformedHistory(
      `event ${event.index}: a list read returned ${JSON.stringify(value)}, which is not a list.`,
    );
  for (const [i, item] of (list as readonly Value[]).entries())
    micros.put(i, builder.valueId(item));
  micros.add(READ, k, micros.free, list.length);
}
