/** Parses and formats requests, results and durations in script syntax. */
import { utf8Bytes, utf8Text } from '../../../base/encodings.ts';
import type { Bytes, Command, Result } from '../../../base/operation.ts';
import { parseDuration } from '../../../base/parse-duration.ts';

/** Formats a value as quoted text, truncated to 40 characters, or as `nothing` if it is absent. */
export function formatValue(value: Bytes | null): string {
  if (value === null) return 'nothing';
  const text = utf8Text(value);
  return JSON.stringify(text.length > 40 ? `${text.slice(0, 40)}…` : text);
}

export function formatResult(result: Result): string {
  switch (result.type) {
    case 'value':
      return formatValue(result.value);
    case 'done':
      return 'done';
    case 'integer':
      return String(result.value);
    case 'mismatch':
      return `mismatch: found ${formatValue(result.observed)}`;
    case 'error':
      return `${result.code} ${result.message}`;
  }
}

export function parseCommand(f: string | undefined, args: readonly string[]): Command {
  const [key = 'k', a, b] = args;
  // A key is stored as one byte per character, so other characters would make different keys collide.
  if (/[^\0-\xff]/.test(key))
    throw new TypeError(`Invalid key "${key}": expected only Latin-1 characters.`);
  switch (f) {
    case 'get':
    case 'delete':
      return { f, key };
    case 'set':
    case 'setxx':
    case 'getset':
    case 'append':
      return { f, key, value: bytes(a) };
    case 'add':
      return { f, key, delta: BigInt(a ?? 1) };
    case 'cas':
      return { f, key, expected: a === 'nothing' ? null : bytes(a), value: bytes(b) };
    default:
      throw new TypeError(`Unknown operation: ${f}`);
  }
}

function bytes(text: string | undefined): Bytes {
  return utf8Bytes(text ?? '');
}

/** Parses a duration such as `50ms`, `2s` or `10us` into microseconds. */
export function parseMicros(text: string | undefined): number {
  const ms = parseDuration(text ?? '');
  if (ms === undefined) throw new TypeError(`Invalid duration: ${text}`);
  return Math.round(ms * 1000);
}
