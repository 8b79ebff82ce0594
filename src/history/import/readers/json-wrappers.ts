/** Extracts events from JSON with a fixed layout: an entry of a log, a data frame, or Porcupine's own data. */
import { parseJson } from '../../exact-numbers.ts';
import { countKnownFields } from '../rows/fields.ts';
import { isObject } from '../../../base/json.ts';
import type { Json } from '../../formats/record-sink.ts';

/** Returns the events inside an object, or undefined if it has none of these layouts. */
export function unwrapEvents(
  json: Json,
  isEvent: (json: Json) => boolean,
): readonly Json[] | undefined {
  return (
    fromPorcupineVisualization(json) ??
    fromPorcupineEvent(json) ??
    fromLogString(json, isEvent) ??
    fromDataFrame(json)
  );
}

function isList(x: unknown): x is Json[] {
  return Array.isArray(x) && x.length > 0 && x.every(isObject);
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
export function fromLogString(
  json: Json,
  isEvent: (json: Json) => boolean,
): readonly Json[] | undefined {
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
