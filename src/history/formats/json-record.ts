import { isObject } from '../../base/json.ts';
import { parseJson } from '../exact-numbers.ts';

/** Parses one JSON object, or returns undefined if the text is not one. */
export function parseRecord(text: string): Record<string, unknown> | undefined {
  try {
    const json = parseJson(text);
    return isObject(json) ? json : undefined;
  } catch {
    return undefined;
  }
}
