/** Finds the lists in a JSON or EDN document whose elements look like operations or transactions. */
import { isObject } from '../../../base/json.ts';
import { isMicros } from '../../conventions/value-forms.ts';
import { canonicalName, isOperation } from '../../conventions/vocabulary.ts';
import type { Json } from '../../formats/record-sink.ts';
import { type Field, fieldNamed } from '../rows/fields.ts';
import { LABELS } from './flatten.ts';
import { fromLogString } from './json-wrappers.ts';
import type { NamedFields } from './named-fields.ts';

export interface EventList {
  /** The names and the indices that lead to the list. */
  readonly path: readonly string[];
  readonly events: readonly Json[];
  /** The other fields of the objects around the list. */
  readonly outer: Json;
  /** The client that the objects around the list name. */
  readonly client: unknown;
  /** The length of the longest path whose lists may be separate runs, or −1. */
  readonly separateAt: number;
}

/** Matches the names of per-client lists, such as `client-0`, `c0` or `0`. */
const CLIENT_LIST_NAME = /client|process|worker|thread|session|^[cnptw]?\d+$/i;
/** Matches the name of a list or a map with one entry per client. */
const CLIENTS_NAME = /(?:client|processe|worker|thread|session)s$|(?:by|per).?(?:client|process)$/i;
/** The names of the lists in which tracing systems such as OpenTelemetry group the spans of one call. */
const SPAN_LIST_NAMES = ['spans', 'scopeSpans'];
/** Matches the names of lists whose elements resemble operations, but are not those of clients. */
const OTHER_LIST_NAME = /^(?:nemes[ie]s|faults?|metrics|samples)(?:_?(?:events|log|ops))?$/i;

export function hasObjectList(x: unknown): boolean {
  if (Array.isArray(x)) return isObject(x[0]) || x.some(hasObjectList);
  return isObject(x) && Object.values(x).some(hasObjectList);
}

/** With `acceptsAnyList`, the elements of a list need not look like operations. */
export function findEventLists(
  root: Json | readonly Json[],
  fields: NamedFields,
  toRecord: (json: Json) => Json,
  acceptsAnyList = false,
): EventList[] {
  const isEvent = (json: Json): boolean => fields.isEvent(toRecord(json));
  const visit = (x: unknown, path: readonly string[]): EventList[] => {
    if (!hasObjectList(x) || (isObject(x) && isCompleteEvent(toRecord(x), fields))) return [];
    const parts = Object.entries(x as object).flatMap(([name, child]) => {
      const isOther = LABELS.test(name) || OTHER_LIST_NAME.test(name);
      const lists = isOther ? [] : visit(child, [...path, name]);
      return lists.length === 0 ? [] : [{ name, child: child as unknown, lists }];
    });
    if (parts.length > 0 || !Array.isArray(x)) return combine(x as object, path, parts);
    const events = x.every(isObject)
      ? x.flatMap((item) => fromLogString(item, isEvent) ?? item)
      : [];
    const isAccepted = (item: Json): boolean =>
      acceptsAnyList || resemblesOperation(toRecord(item), fields);
    return events.some(isAccepted)
      ? [{ path, events, outer: {}, client: undefined, separateAt: -1 }]
      : [];
  };
  return visit(root, []);
}

/** A wrapper may have the fields of an event too, such as a client and times, but it names no operation. */
function isCompleteEvent(record: Json, fields: NamedFields): boolean {
  if (Object.values(fields.withMicros(record)).some(isMicros)) return true;
  const hasName = ['type', 'f', 'op'].some((name) => name in record);
  return hasName && (fields.count > 0 || fields.mayBeFirstEvent(record));
}

/** An operation that lacks a field counts too, because skipping its list would check only a part of the history. */
function resemblesOperation(record: Json, fields: NamedFields): boolean {
  const found = new Set(Object.keys(record).map(fieldNamed));
  const has = (...any: Field[]): boolean => any.some((field) => found.has(field));
  const isName = (x: unknown): boolean => typeof x === 'string' && isOperation(canonicalName(x));
  return (
    fields.mayBeFirstEvent(record) ||
    (has('value', 'result', 'key', 'process') && Object.values(record).some(isName)) ||
    (has('value', 'result') && has('process', 'start', 'time'))
  );
}

interface Part {
  readonly name: string;
  readonly child: unknown;
  readonly lists: readonly EventList[];
}

/** Adds what an object or an array says about the lists in its parts. */
function combine(x: object, path: readonly string[], parts: readonly Part[]): EventList[] {
  const parent = path.at(-1) ?? '';
  const isArray = Array.isArray(x);
  const own: Json = isArray ? {} : { ...x };
  for (const { name } of parts) delete own[name];
  const clientOf = ({ name, child }: Part): unknown => {
    const id = isObject(child) ? (child['id'] ?? child['name']) : undefined;
    if (CLIENTS_NAME.test(parent)) return id ?? name;
    if (isArray) return /\D/.test(parent) && CLIENT_LIST_NAME.test(parent) ? id : undefined;
    return own['client'] ?? own['process'] ?? (CLIENT_LIST_NAME.test(name) ? name : undefined);
  };
  // Several lists form one history only if they are per client, key, transaction, kind of operation or trace.
  const isShare = ({ name, child }: Part): boolean =>
    (isArray ? path.length === 0 : CLIENT_LIST_NAME.test(name) || isOperationListName(name)) ||
    CLIENTS_NAME.test(parent) ||
    (isArray && (CLIENT_LIST_NAME.test(parent) || isOperationListName(parent))) ||
    Object.keys(isObject(child) ? child : {}).some(identifiesShare);
  const isSeparate = parts.length > 1 && !parts.every(isShare);
  return parts.flatMap((part) => {
    const client = clientOf(part);
    return part.lists.map((list) => ({
      ...list,
      outer: { ...own, ...list.outer },
      client: list.client ?? (typeof client === 'object' ? undefined : client),
      separateAt: Math.max(list.separateAt, isSeparate ? path.length : -1),
    }));
  });
}

function identifiesShare(name: string): boolean {
  const isIdentity = /^(?:process|key|txn)$/.test(fieldNamed(name) ?? '') && name !== 'id';
  return isIdentity || SPAN_LIST_NAMES.includes(name);
}

/** Returns whether a list is named after one kind of operation, such as `reads`. */
function isOperationListName(name: string): boolean {
  return isOperation(name.toLowerCase().replace(/s$/, ''));
}
