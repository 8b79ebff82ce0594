/**
 * Converts a JSON value from a node to a history value. History values cannot be objects, so an object becomes its JSON
 * text.
 */
import type { Value } from '../../base/operation.ts';
import { jsonKey, rawNumber } from '../../cluster/wire/node-protocol/json.ts';

export function toValue(x: unknown): Value {
  if (x === null || x === undefined) return null;
  if (typeof x === 'string' || typeof x === 'number') return x;
  if (Array.isArray(x)) return x.map(toValue);
  return rawNumber(x) ?? jsonKey(x);
}
