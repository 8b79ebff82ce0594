/**
 * Lists, sets, hashes, sorted sets and streams. A collection is the value of one key, so its commands are as atomic as
 * string commands: each is either a read of the value or an edit (`edits.ts`).
 */
import type { Bytes } from '../../../base/operation.ts';
import { type Kind, kindOf, WRONG_KIND } from '../../codec/value-kind.ts';
import { errorOf, type Reply } from '../../../harness/wire/resp.ts';
import { type Action, type Actions, type Circumstances, Refusal } from './action.ts';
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

export const WRONG_TYPE: Reply = { type: 'error', code: 'WRONGTYPE', message: WRONG_KIND };

/** Returns the entries of a value, or undefined if it has another type. */
export function entriesOf(kind: Kind, value: Bytes | null): Entries | undefined {
  return value === null || kindOf(value) === kind ? new Entries(kind, value) : undefined;
}

/** Executes a command and returns its reply, which may be an error. */
export function carryOut(
  command: CollectionCommand,
  entries: Entries,
  args: readonly Bytes[],
  circumstances: Circumstances,
): Reply {
  if (stepsOf(entries, args) > MOST_STEPS)
    return errorOf(
      'ERR so many members at once would hold up the replica: send them in smaller parts',
    );
  try {
    return command.run(entries, args, circumstances);
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    return errorOf(`ERR ${error.message}`);
  }
}

/** The work limit of about 100 ms. A replica that is busy for much longer risks being suspected as failed. */
export const MOST_STEPS = 20_000_000;

/** Returns an upper bound on the entries that a command examines. Each member or field needs a linear search. */
export function stepsOf({ kind, count }: Entries, { length }: readonly Bytes[]): number {
  return kind === 'list' || kind === 'stream' ? 0 : length * (count + length);
}
