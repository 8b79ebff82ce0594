/**
 * What a success says was written, held against what was asked for. A completion may fill in what a read
 * found; whoever wrote something and is told of something else has a broken recorder, or a broken client, and
 * no verdict on such a history would mean anything.
 */
import type { Value } from '../base/operation.ts';

/** Operations whose value is what they write. */
const WRITING: ReadonlySet<string> = new Set([
  'write',
  'cas',
  'getset',
  'add',
  'remove',
  'append',
  'put',
  'enqueue',
  'push',
]);

/** Is the value of operations of that name what they write, whatever became of them? */
export function isWriting(f: string): boolean {
  return WRITING.has(f);
}

/** Does a success show something else than was asked to be written? Nil says nothing. */
export function contradicts(f: string, asked: Value, said: Value): boolean {
  if (said === null) return false;
  if (f === 'txn') return asked !== null && !sameMicros(micros(asked), micros(said));
  return isWriting(f) && !agrees(asked, said);
}

/**
 * What became of it, where a success tells that in the place of what was written: `:ok`, `true`; `false` of a cas.
 * Undefined: it tells something else, or such words are what is written.
 */
export function outcomeIn(f: string, asked: Value, said: Value): 'ok' | 'fail' | undefined {
  const isWord = (value: Value): value is string =>
    typeof value === 'string' && /^(?:ok|true|false)$/i.test(value);
  if (f === 'txn' || !isWord(said) || isWord(asked)) return undefined;
  if (said.toLowerCase() !== 'false') return 'ok';
  return f === 'cas' ? 'fail' : undefined;
}

/**
 * Does a success only add the version of what was asked to be written, which nobody knows when he asks? `[nil 3]` becomes
 * `[1 3]`; but `[nil 3]` of a cas replaces nil.
 */
export function addsVersion(f: string, asked: Value, said: Value): boolean {
  const [before, after] = [itemsOf(asked), itemsOf(said)];
  const [version = null, value = null] = before;
  const [found = null, told = null] = after;
  if (before.length !== 2 || after.length !== 2) return false;
  // Behind a key.
  if (version !== null) return agrees(version, found) && addsVersion(f, value, told);
  return (f === 'write' || (f === 'cas' && Array.isArray(value))) && agrees(value, told);
}

function agrees(asked: Value, said: Value): boolean {
  if (!Array.isArray(asked) || !Array.isArray(said))
    return asked === said || JSON.stringify(asked) === JSON.stringify(said);
  const others = said as readonly Value[];
  return (
    asked.length === others.length &&
    (asked as readonly Value[]).every(
      (each, i) => others[i] === null || agrees(each, others[i] as Value),
    )
  );
}

/** The same micro-operations on the same keys, and those that write write the same. */
function sameMicros(asked: readonly Value[], said: readonly Value[]): boolean {
  return (
    asked.length === said.length &&
    asked.every((each, i) => {
      const [f, key, value] = parts(each);
      const [otherF, otherKey, other] = parts(said[i] as Value);
      return f === otherF && agrees(key, otherKey) && (isRead(f) || agrees(value, other));
    })
  );
}

function isRead(f: Value): boolean {
  return f === 'r' || (typeof f === 'string' && /^(?:r|read|get)$/i.test(f));
}

function parts(micro: Value): readonly [Value, Value, Value] {
  const [f = null, key = null, value = null] = itemsOf(micro);
  return [f, key, value];
}

/** Micro-operations, alone or behind a key. */
function micros(value: Value): readonly Value[] {
  const list = itemsOf(value);
  const behindKey = list.length === 2 && !Array.isArray(list[0]) && Array.isArray(list[1]);
  return behindKey ? itemsOf(list[1] as Value) : list;
}

/** Of a list; anything else has none. */
export function itemsOf(value: Value | undefined): readonly Value[] {
  return Array.isArray(value) ? (value as readonly Value[]) : [];
}
