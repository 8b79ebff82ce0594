/**
 * Lists, sets, hashes, sorted sets and streams. A collection is the value of one key, so a command on it is as atomic as
 * one on a string: a read of the value, or an edit (`edits.ts`).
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

/** By name, in lower case. */
export const COLLECTION_COMMANDS: ReadonlyMap<string, CollectionCommand> = new Map(
  BY_KIND.flatMap(([kind, actions]) =>
    Object.entries(actions).map(([name, action]) => [name, { ...action, name, kind }] as const),
  ),
);

export const WRONG_TYPE: Reply = { type: 'error', code: 'WRONGTYPE', message: WRONG_KIND };

/** The entries of a value; undefined: it is of another kind. */
export function entriesOf(kind: Kind, value: Bytes | null): Entries | undefined {
  return value === null || kindOf(value) === kind ? new Entries(kind, value) : undefined;
}

/** Carries out a command, and returns its reply or its refusal. */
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

/** About a tenth of a second. A replica that is busy for longer is soon taken for dead. */
export const MOST_STEPS = 20_000_000;

/** How many entries a command may look at: members and fields are sought from the start, each by itself. */
export function stepsOf({ kind, count }: Entries, { length }: readonly Bytes[]): number {
  return kind === 'list' || kind === 'stream' ? 0 : length * (count + length);
}
