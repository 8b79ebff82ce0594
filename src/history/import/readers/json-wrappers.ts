/**
 * Extracts events from a JSON object that wraps them: a list next to other fields, one list per client, the columns of
 * a data frame, or Porcupine's visualization data.
 */
import { parseJson } from '../../exact-numbers.ts';
import { countKnownFields } from '../rows/fields.ts';
import { LABELS } from './flatten.ts';
import { isObject } from '../../../base/json.ts';
import { isOperation } from '../../conventions/vocabulary.ts';
import type { Json } from '../../formats/record-sink.ts';

/** Matches the names of per-client lists, such as `client-0`, `c0` or `0`. */
const CLIENT_LIST_NAME = /client|process|worker|thread|session|^[cnptw]?\d+$/i;
/** The names of the lists in which tracing systems such as OpenTelemetry group the spans of one call. */
const SPAN_LIST_NAMES = ['spans', 'scopeSpans'];
/** Returns whether a list is named after one kind of operation, such as `reads`. */
const isOperationListName = (name: string): boolean =>
  isOperation(name.toLowerCase().replace(/s$/, ''));

/**
 * Returns the events inside an object, or undefined if it is not a wrapper. `isEvent` recognizes an event, and
 * `parentName` is the name of the list that contains the object.
 */
export function unwrapEvents(
  json: Json,
  isEvent: (json: Json) => boolean,
  parentName = '',
): readonly Json[] | undefined {
  const rows =
    fromPorcupineVisualization(json) ??
    fromPorcupineEvent(json) ??
    fromLogString(json, isEvent) ??
    fromDataFrame(json);
  if (rows !== undefined) return rows;
  if (['type', ':type', 'f', 'op'].some((name) => name in json)) return undefined;
  const lists = Object.entries(json).filter(
    (entry): entry is [string, Json[]] => isList(entry[1]) && !LABELS.test(entry[0]),
  );
  const [first] = lists;
  if (first === undefined) return unwrapNested(json, isEvent);
  const client = json['client'] ?? json['process'];
  if (client !== undefined && isEvent(json)) return undefined;
  const [name, list] = first;
  const itemsAreGroups = list.every((item) => Object.values(item).some(isList) && !isEvent(item));
  if (lists.length === 1 && !itemsAreGroups)
    return assignClient(
      list.flatMap((item) => fromLogString(item, isEvent) ?? [item]),
      client ?? (CLIENT_LIST_NAME.test(parentName) ? (json['id'] ?? json['name']) : undefined),
      name,
    );
  const [only, ...others] = list;
  if (lists.length === 1 && others.length === 0) return unwrapEvents(only as Json, isEvent, name);
  // Several lists form one history only if they are per client, per operation type or per trace. Other lists may be
  // separate runs.
  const isTrace = SPAN_LIST_NAMES.some((part) => list.every((item) => part in item));
  if (
    !isTrace &&
    !lists.every(([each]) => CLIENT_LIST_NAME.test(each) || isOperationListName(each))
  )
    return undefined;
  const groups = lists.map(([client, each]) =>
    each.flatMap(
      (item) => unwrapEvents(item, isEvent, client) ?? assignClient([item], undefined, client),
    ),
  );
  return groups.every((group) => group.every(isWholeOperation)) ? groups.flat() : undefined;
}

/** Returns the events in the only nested object that has any, as in `{"history":{"events":[…]}}`. */
function unwrapNested(json: Json, isEvent: (json: Json) => boolean): readonly Json[] | undefined {
  const [only, ...others] = Object.entries(json).filter(
    ([, x]) => isObject(x) && holdsEvents(x, isEvent),
  );
  if (only === undefined || others.length > 0) return undefined;
  return unwrapEvents(only[1] as Json, isEvent, only[0]);
}

/** Returns whether the object's lists, or lists nested in them, contain events. */
export function holdsEvents(json: Json, isEvent: (json: Json) => boolean, depth = 2): boolean {
  if (depth === 0) return false;
  return Object.values(json).some(
    (x) => isList(x) && x.some((item) => isEvent(item) || holdsEvents(item, isEvent, depth - 1)),
  );
}

function isList(x: unknown): x is Json[] {
  return Array.isArray(x) && x.length > 0 && x.every(isObject);
}

/** Returns whether an object has at least three recognizable fields, which suffices to describe a whole operation. */
function isWholeOperation(json: Json): boolean {
  return countKnownFields(Object.keys(json)) > 2;
}

/**
 * Sets the client of the operations in a per-client list that lack one, using the client's ID or else the name of the
 * list.
 */
function assignClient(list: readonly Json[], id: unknown, name: string): readonly Json[] {
  const client = id ?? (CLIENT_LIST_NAME.test(name) ? name : undefined);
  return list.map((event) =>
    typeof client === 'object' ||
    client === undefined ||
    !isWholeOperation(event) ||
    !lacksClient(event)
      ? event
      : { process: client, ...event },
  );
}

/** Returns whether an object has no field for the client. */
export function lacksClient(event: Json): boolean {
  const names = Object.keys(event);
  return countKnownFields([...names, 'process']) > countKnownFields(names);
}

/** Extracts the operations from Porcupine's visualization data, in which each partition was checked independently. */
function fromPorcupineVisualization({ Partitions: partitions }: Json): readonly Json[] | undefined {
  if (!Array.isArray(partitions) || !partitions.every(isObject)) return undefined;
  const histories = partitions.map((partition) => partition['History']);
  return histories.flatMap((history, i) =>
    isList(history)
      ? history.map(({ ClientId, Start, End, Description }) => ({
          ClientId,
          ...(partitions.length > 1 && { key: i }),
          Start,
          End,
          op: Description,
        }))
      : [],
  );
}

/** Converts a Porcupine `Event`, which is either the call or the return of the operation with the given ID. */
function fromPorcupineEvent({ Kind, Value, Id }: Json): readonly Json[] | undefined {
  if (typeof Kind !== 'boolean' || Id === undefined) return undefined;
  return [{ process: Id, type: Kind ? 'ok' : 'invoke', [Kind ? 'output' : 'input']: Value }];
}

/**
 * Extracts a JSON event that a container or service log stores as a string in a field such as `message`. If the log
 * entry is itself an event, that string is ignored.
 */
function fromLogString(json: Json, isEvent: (json: Json) => boolean): readonly Json[] | undefined {
  for (const name of ['log', 'message', 'msg', 'MESSAGE', 'textPayload']) {
    const text = json[name];
    if (typeof text !== 'string' || !/^\s*\{\s*"/.test(text)) continue;
    if (isEvent(json)) return undefined;
    try {
      return [parseJson(text) as Json];
    } catch {
      return undefined;
    }
  }
  return undefined;
}

/** Converts a pandas data frame in the columns, index or split orientation to rows. */
function fromDataFrame(json: Json): readonly Json[] | undefined {
  const { columns, data } = json;
  if (Array.isArray(columns) && Array.isArray(data) && data.every(Array.isArray))
    return data.map((row: unknown[]) =>
      Object.fromEntries(columns.map((name, i) => [String(name), row[i]])),
    );
  const entries = Object.entries(json);
  const fieldValues = entries.map(([, x]) => x);
  if (fieldValues.length < 2 || !fieldValues.every((x) => typeof x === 'object' && x !== null))
    return undefined;
  const keys = Object.keys(fieldValues[0] as object);
  if (entries.every(([name, x]) => /^\d+$/.test(name) && isObject(x))) return fieldValues as Json[];
  const haveEqualLengths = fieldValues.every(
    (x) => Object.keys(x as object).length === keys.length,
  );
  if (
    !haveEqualLengths ||
    !keys.every((at) => /^\d+$/.test(at)) ||
    countKnownFields(Object.keys(json)) < 3
  )
    return undefined;
  return keys.map((at) =>
    Object.fromEntries(entries.map(([name, column]) => [name, (column as Json)[at]])),
  );
}
