/**
 * Converts a JSON object to an event record. Strings may keep the leading colon of the EDN keywords that they were
 * converted from.
 */
import { isValue } from '../../event-values.ts';
import { sortPairs } from '../../formats/edn.ts';
import { isObject } from '../../../base/json.ts';
import { flattenEvent, unwrapTyped } from './flatten.ts';
import type { Json } from '../../formats/record-sink.ts';

/** Converts a JSON object to an event record. */
export function jsonRecord(event: Json): Json {
  const { error = null, ...rest } = event;
  const record = normalizeJson(flattenEvent(rest)) as Json;
  for (const [name, value] of Object.entries(rest)) {
    const micros = parseNamedMicros(value);
    if (micros !== undefined) record[name] = micros;
  }
  if (error !== null) record['error'] = typeof error === 'string' ? error : JSON.stringify(error);
  // The value of a nemesis event stays a JSON object, whereas objects in client values become lists of pairs.
  if (record['process'] === 'nemesis') record['value'] = rest['value'];
  return record;
}

/**
 * Converts micro-operations with named fields, such as `{"f":"append","k":"x","v":1}`. Returns undefined for any other
 * value.
 */
function parseNamedMicros(value: unknown): unknown[] | undefined {
  if (!Array.isArray(value) || value.length === 0 || !value.every(isObject)) return undefined;
  const micros = value.map(({ f, op = f, type = op, k, key = k, v = null, value = v }) => [
    type,
    key,
    value,
  ]);
  return micros.every(([f, key]) => f !== undefined && key !== undefined) ? micros : undefined;
}

/** Strips keyword colons from strings and field names, and converts nested objects to lists of pairs. */
function normalizeJson(raw: unknown, inside = false): unknown {
  const x = unwrapTyped(raw);
  if (typeof x === 'string') return x.startsWith(':') ? x.slice(1) : x;
  if (typeof x === 'boolean') return String(x);
  if (Array.isArray(x)) return x.map((item) => normalizeJson(item, true));
  if (typeof x !== 'object' || x === null || (inside && isValue(x))) return x;
  const pairs = Object.entries(x).map(
    ([k, v]) => [normalizeJson(k), normalizeJson(v, true)] as const,
  );
  return inside ? sortPairs(pairs) : Object.fromEntries(pairs);
}
