/** Parses the messages that Maelstrom nodes exchange: one JSON object per line, from `src` to `dest`. */
import { truncate } from '../../../base/truncate.ts';
import { isObject, parseJson } from './json.ts';

export interface Body {
  readonly type?: unknown;
  readonly msg_id?: unknown;
  readonly in_reply_to?: unknown;
  readonly [field: string]: unknown;
}

export interface Message {
  readonly src: string;
  readonly dest: string;
  readonly body: Body;
}

/** Parses a line. Returns the message, or a description of why the line is invalid. */
export function readMessage(line: string): Message | string {
  let parsed: unknown;
  try {
    parsed = parseJson(line);
  } catch {
    return 'this is not JSON. Write messages to stdout and everything else to stderr';
  }
  if (!isObject(parsed)) return 'a message must be a JSON object with "src", "dest" and "body"';
  const { src, dest, body } = parsed;
  if (typeof src !== 'string')
    return `"src" is ${formatValue(src)}; expected the name of this node`;
  if (typeof dest !== 'string')
    return `"dest" is ${formatValue(dest)}; expected the name of a node`;
  if (!isObject(body)) return `"body" is ${formatValue(body)}; expected an object`;
  return { src, dest, body };
}

/** Client names begin with "c". */
export function isClient(name: string): boolean {
  return name.startsWith('c');
}

export function involvesClient({ src, dest }: Pick<Message, 'src' | 'dest'>): boolean {
  return isClient(src) || isClient(dest);
}

/** Formats a value for an error message, truncated to one short line. */
export function formatValue(x: unknown, maxLength = 80): string {
  if (x === undefined) return 'missing';
  return truncate(JSON.stringify(x), maxLength);
}
