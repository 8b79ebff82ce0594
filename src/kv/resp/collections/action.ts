/** What a command on a collection is, and what the commands share: their arguments and replies. */
import { latin1Text } from '../../../base/encodings.ts';
import { int64Of } from '../../../base/int64.ts';
import { keep } from '../../../base/memory.ts';
import type { Bytes } from '../../../base/operation.ts';
import type { Reply, RespVersion } from '../../../harness/wire/resp.ts';
import type { Entries } from './entries.ts';

/** What a command needs from outside. It travels with an edit, so that every replica makes the same of it. */
export interface Circumstances {
  readonly version: RespVersion;
  /** Milliseconds since 1970 at the replica that was asked. */
  readonly nowMs: number;
  /** A whole number below 2^32, drawn by chance. */
  readonly chance: number;
}

export interface Action {
  /** Number of arguments with name and key; negative: at least so many. */
  readonly arity: number;
  readonly does: 'reads' | 'adds' | 'removes';
  /** For `COMMAND DOCS`. */
  readonly summary: string;
  /** `args` are those behind the key. What it cannot do it refuses before it changes anything. */
  run(entries: Entries, args: readonly Bytes[], circumstances: Circumstances): Reply;
}

/** By name, in lower case. */
export type Actions = Readonly<Record<string, Action>>;

/** Thrown by an action. The message is that of the reply, behind `ERR`. */
export class Refusal extends Error {}

export const NIL: Reply = { type: 'null' };

export function integer(value: number | bigint): Reply {
  return { type: 'integer', value: BigInt(value) };
}

export function bulk(value: Bytes | undefined): Reply {
  return value === undefined ? NIL : { type: 'bulk', value };
}

export function array(values: readonly Bytes[], type: 'array' | 'set' = 'array'): Reply {
  return { type, items: values.map(bulk) };
}

export function wrongArguments(name: string): Refusal {
  return new Refusal(`wrong number of arguments for '${name}' command`);
}

export function wordOf(arg: Bytes | undefined): string {
  return arg === undefined ? '' : latin1Text(arg).toLowerCase();
}

export function integerOf(arg: Bytes | undefined): bigint {
  const number = arg === undefined ? undefined : int64Of(arg);
  if (number === undefined) throw new Refusal('value is not an integer or out of range');
  return number;
}

/** With more, the reply might not fit into a frame between replicas. */
const MOST_POPPED = 100_000;

/** How many are to be popped; undefined: it is not said, and one is answered without a list around it. */
export function countOf(args: readonly Bytes[]): number | undefined {
  if (args.length > 1) throw new Refusal('syntax error');
  if (args[0] === undefined) return undefined;
  const count = int64Of(args[0]) ?? -1;
  if (count < 0) throw new Refusal('value is out of range, must be positive');
  if (count > MOST_POPPED) throw new Refusal(`at most ${MOST_POPPED} are popped at once here`);
  return Number(count);
}

/** `start stop`, both included and counted from the end if negative, as `[from, to)` within `count`. */
export function rangeOf(args: readonly Bytes[], count: number): [from: number, to: number] {
  const place = (arg: Bytes | undefined): number => {
    const index = Number(integerOf(arg));
    return index < 0 ? index + count : index;
  };
  const from = Math.min(Math.max(0, place(args[0])), count);
  return [from, Math.max(from, Math.min(place(args[1]) + 1, count))];
}

export function pairsOf(items: readonly Bytes[]): (readonly [Bytes, Bytes])[] {
  return Array.from({ length: items.length / 2 }, (_, i) => [
    items[2 * i] as Bytes,
    items[2 * i + 1] as Bytes,
  ]);
}

/** Removes so many entries, and returns copies of them. */
export function cut(entries: Entries, from: number, count: number): Bytes[] {
  const taken = entries.slice(from, from + count).map((entry) => keep(entry));
  entries.splice(from, count);
  return taken;
}

/** The size of a collection in which each element is `width` entries. */
export function counting(summary: string, width = 1): Action {
  return { arity: 2, does: 'reads', summary, run: ({ count }) => integer(count / width) };
}

/** Whether a name is there: the first of the `width` entries of an element. */
export function having(summary: string, width = 1): Action {
  return {
    arity: 3,
    does: 'reads',
    summary,
    run: (entries, [name]) => integer(entries.indexOf(name as Bytes, width) < 0 ? 0 : 1),
  };
}

/** Removes elements by their names. */
export function removing(summary: string, width = 1): Action {
  return {
    arity: -3,
    does: 'removes',
    summary,
    run(entries, names) {
      const before = entries.count;
      for (const name of names) {
        const index = entries.indexOf(name, width);
        if (index >= 0) entries.splice(index, width);
      }
      return integer((before - entries.count) / width);
    },
  };
}
