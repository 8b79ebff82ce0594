/** The interface of collection commands, and their shared argument parsers and reply builders. */
import { latin1Text } from '../../../base/encodings.ts';
import { parseInt64 } from '../../../base/int64.ts';
import { copyBytes } from '../../../base/memory.ts';
import type { Bytes } from '../../../base/operation.ts';
import type { Reply, RespVersion } from '../../../cluster/wire/resp.ts';
import type { Entries } from './entries.ts';

/**
 * The nondeterministic inputs of a collection command. They are replicated with the command so that every replica gets
 * the same result.
 */
export interface CommandContext {
  readonly version: RespVersion;
  /** The Unix time in milliseconds at the replica that received the command. */
  readonly nowMs: number;
  /** A random unsigned 32-bit integer. */
  readonly seed: number;
}

export interface Action {
  /** The number of arguments including the command name and key. A negative value is a minimum, as in Redis. */
  readonly arity: number;
  readonly does: 'reads' | 'adds' | 'removes';
  /** The summary that `COMMAND DOCS` returns. */
  readonly summary: string;
  /** Rewrites the arguments of an update before it is replicated. */
  normalize?(args: readonly Bytes[]): readonly Bytes[];
  /** Reports whether a null reply stands for an array, which RESP2 distinguishes from a null string. */
  returnsArray?(args: readonly Bytes[]): boolean;
  /**
   * Executes the command with the arguments that follow the key. It must reject invalid input before it changes
   * anything.
   */
  run(entries: Entries, args: readonly Bytes[], context: CommandContext): Reply;
}

/** The implementations of collection commands, by lower-case command name. */
export type Actions = Readonly<Record<string, Action>>;

/** The error that a collection command throws. Its message becomes the text of an `ERR` reply. */
export class CommandError extends Error {}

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

export function wrongArguments(name: string): CommandError {
  return new CommandError(`wrong number of arguments for '${name}' command`);
}

export function lowerCaseArg(arg: Bytes | undefined): string {
  return arg === undefined ? '' : latin1Text(arg).toLowerCase();
}

export function parseIntegerArg(arg: Bytes | undefined): bigint {
  const number = arg === undefined ? undefined : parseInt64(arg);
  if (number === undefined) throw new CommandError('value is not an integer or out of range');
  return number;
}

/** The maximum count of a pop command. A larger reply might not fit into one message between replicas. */
const MAX_POP_COUNT = 100_000;

/** Parses the optional count of a pop command. Without a count, the reply is a single element rather than an array. */
export function parsePopCount(args: readonly Bytes[]): number | undefined {
  if (args.length > 1) throw new CommandError('syntax error');
  if (args[0] === undefined) return undefined;
  const count = parseInt64(args[0]) ?? -1;
  if (count < 0) throw new CommandError('value is out of range, must be positive');
  if (count > MAX_POP_COUNT)
    throw new CommandError(`at most ${MAX_POP_COUNT} are popped at once here`);
  return Number(count);
}

/**
 * Converts inclusive `start stop` indexes, which count from the end if negative, into a range `[from, to)` within
 * `count`.
 */
export function parseRange(args: readonly Bytes[], count: number): [from: number, to: number] {
  const resolveIndex = (arg: Bytes | undefined): number => {
    const index = Number(parseIntegerArg(arg));
    return index < 0 ? index + count : index;
  };
  const from = Math.min(Math.max(0, resolveIndex(args[0])), count);
  return [from, Math.max(from, Math.min(resolveIndex(args[1]) + 1, count))];
}

export function toPairs(items: readonly Bytes[]): (readonly [Bytes, Bytes])[] {
  return Array.from({ length: items.length / 2 }, (_, i) => [
    items[2 * i] as Bytes,
    items[2 * i + 1] as Bytes,
  ]);
}

/** Removes `count` entries and returns copies of them. */
export function takeEntries(entries: Entries, from: number, count: number): Bytes[] {
  const removedEntries = entries.slice(from, from + count).map((entry) => copyBytes(entry));
  entries.splice(from, count);
  return removedEntries;
}

/** Defines a command that returns the size of a collection with `width` entries per element. */
export function sizeAction(summary: string, width = 1): Action {
  return { arity: 2, does: 'reads', summary, run: ({ count }) => integer(count / width) };
}

/** Defines a command that tests whether an element exists, by the first of its `width` entries. */
export function existsAction(summary: string, width = 1): Action {
  return {
    arity: 3,
    does: 'reads',
    summary,
    run: (entries, [name]) => integer(entries.indexOf(name as Bytes, width) < 0 ? 0 : 1),
  };
}

/** Defines a command that removes elements by name. */
export function removeAction(summary: string, width = 1): Action {
  return {
    arity: -3,
    does: 'removes',
    summary,
    run(entries, names) {
      const previousCount = entries.count;
      for (const name of names) {
        const index = entries.indexOf(name, width);
        if (index >= 0) entries.splice(index, width);
      }
      return integer((previousCount - entries.count) / width);
    },
  };
}
