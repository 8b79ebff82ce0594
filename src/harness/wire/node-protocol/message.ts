/**
 * Messages as Maelstrom's nodes exchange them: one JSON object a line, from `src` to `dest`. What a line
 * that is none has wrong is said in a sentence.
 */
import { cut } from '../../../base/cut.ts';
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

/** What a line says, or why it is no message. */
export function readMessage(line: string): Message | string {
  let found: unknown;
  try {
    found = parseJson(line);
  } catch {
    return 'this is no JSON. Messages go to stdout, everything else to stderr';
  }
  if (!isObject(found)) return 'a message is a JSON object with "src", "dest" and "body"';
  const { src, dest, body } = found;
  if (typeof src !== 'string') return `"src" is ${shown(src)}; expected the name of this node`;
  if (typeof dest !== 'string') return `"dest" is ${shown(dest)}; expected the name of a node`;
  if (!isObject(body)) return `"body" is ${shown(body)}; expected an object`;
  return { src, dest, body };
}

/** Clients are known by their names. */
export function isClient(name: string): boolean {
  return name.startsWith('c');
}

export function isOfClient({ src, dest }: Pick<Message, 'src' | 'dest'>): boolean {
  return isClient(src) || isClient(dest);
}

/** A value in a sentence: short, and one line. */
export function shown(x: unknown, most = 80): string {
  if (x === undefined) return 'missing';
  return cut(JSON.stringify(x), most);
}
