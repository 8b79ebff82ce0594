/** The words that tools have for what became of an operation, and for operations. */
import type { EventType } from '../event.ts';

const TYPES: Readonly<Record<EventType, string>> = {
  invoke: 'invoke invocation call start begin request req',
  ok: 'ok return response success complete completed end finish finished done committed true res reply wahr vrai',
  fail: 'fail failed failure aborted rolled_back rejected failed_precondition false falsch faux',
  info: 'info unknown timeout timedout timed_out deadline_exceeded indeterminate unavailable cancelled error',
};
const TYPE_OF: ReadonlyMap<string, EventType> = new Map(
  Object.entries(TYPES).flatMap(([type, words]) =>
    words.split(' ').map((word) => [word, type as EventType] as const),
  ),
);

/**
 * What became of it, by any of its words, or as HTTP numbers it; undefined: it is none. `isTruth`: 1 and 0 say whether
 * it succeeded.
 */
export function outcomeOf(word: unknown, isTruth = false): EventType | undefined {
  const code = /^\d{3}$/.test(String(word)) ? Number(word) : 0;
  if (isTruth && (word === 1 || word === 0)) return word === 1 ? 'ok' : 'fail';
  if (code < 200 || code > 599) return typeOf(word);
  if (code < 300) return 'ok';
  return code === 408 || code >= 500 ? 'info' : 'fail';
}

/** The colon of a keyword, `Type.INVOKE` as Python prints it, and `write_ok`. */
const AROUND = /^:|^\w+(?:\.|::)(?=\w+$)|^(?!not)\w+_(?=ok$)/i;

/** What kind of event it is, by any of its words; undefined: it is none. */
export function typeOf(word: unknown): EventType | undefined {
  if (typeof word !== 'string') return undefined;
  return TYPE_OF.get(word) ?? TYPE_OF.get(word.trim().replace(AROUND, '').toLowerCase());
}

/** Names of operations that every model means alike. */
const NAMES = new Set([
  ...['read', 'write', 'cas', 'add', 'getset', 'append', 'delete', 'txn', 'remove', 'contains'],
  ...['enqueue', 'dequeue', 'drain', 'push', 'pop', 'acquire', 'release', 'get', 'put'],
  ...['transfer', 'generate', 'broadcast'],
]);

/** Is it the name of an operation that every model means alike? */
export function isOperation(word: string): boolean {
  return NAMES.has(word);
}

/** A name without blanks and capitals around a known one; others stay as they are, since a model of the user's may know them. */
export function nameOf(word: string): string {
  if (NAMES.has(word)) return word;
  const bare = word.trim().toLowerCase();
  return NAMES.has(bare) ? bare : word;
}
