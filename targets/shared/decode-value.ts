import type { Value } from '../../src/cluster/target-api.ts';

/** Parses JSON. A damaged value is returned as text, so that the checker reports it instead of the client hiding it in an error. */
export function decodeValue(text: string): Value {
  try {
    return JSON.parse(text) as Value;
  } catch {
    return text;
  }
}
