/**
 * Lists, sets, hashes, sorted sets and streams. A collection is the value of one key, so its commands are as atomic as
 * string commands: each is either a read of the value or an edit (`edits.ts`).
 */
import type { Bytes } from '../../../base/operation.ts';
import { type Kind, readKind, WRONG_TYPE_MESSAGE } from '../../codec/value-kind.ts';
import { parseErrorReply, type Reply } from '../../../cluster/wire/resp.ts';
import { type Action, type Actions, type CommandContext, CommandError } from './action.ts';
import { Entries } from './entries.ts';
import { HASHES } from './hashes.ts';
import { LISTS } from './lists.ts';
import { SETS } from './sets.ts';
import { SORTED_SETS } from './sorted-sets.ts';
import { STREAMS } from './streams.ts';

export interface CollectionCommand extends Action {
  readonly name: string;
  readonly kind: Kind;
}

const BY_KIND: readonly (readonly [Kind, Actions])[] = [
  ['list', LISTS],
  ['set', SETS],
  ['hash', HASHES],
  ['zset', SORTED_SETS],
  ['stream', STREAMS],
];

/** The collection commands by lower-case name. */
export const COLLECTION_COMMANDS: ReadonlyMap<string, CollectionCommand> = new Map(
  BY_KIND.flatMap(([kind, actions]) =>
    Object.entries(actions).map(([name, action]) => [name, { ...action, name, kind }] as const),
  ),
);

export const WRONG_TYPE_REPLY: Reply = {
  type: 'error',
  code: 'WRONGTYPE',
  message: WRONG_TYPE_MESSAGE,
};

/** Returns the entries of a value, or undefined if it has another type. */
export function openEntries(kind: Kind, value: Bytes | null): Entries | undefined {
  return value === null || readKind(value) === kind ? new Entries(kind, value) : undefined;
}

/** Executes a command and returns its reply, which may be an error. */
export function executeCommand(
  command: CollectionCommand,
  entries: Entries,
  args: readonly Bytes[],
  context: CommandContext,
): Reply {
  if (estimateWork(entries, args) > MAX_WORK)
    return parseErrorReply(
      'ERR so many members at once would hold up the replica: send them in smaller parts',
    );
  try {
    return command.run(entries, args, context);
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    return parseErrorReply(`ERR ${error.message}`);
  }
}

/**
 * The maximum number of entry comparisons in one command, which take about 100 ms. A replica that is busy for much
 * longer risks being suspected as failed.
 */
export const MAX_WORK = 20_000_000;

/** Returns an upper bound on the entries that a command examines. Each member or field needs a linear search. */
export function estimateWork({ kind, count }: Entries, { length }: readonly Bytes[]): number {
  return kind === 'list' || kind === 'stream' ? 0 : length * (count + length);
}
