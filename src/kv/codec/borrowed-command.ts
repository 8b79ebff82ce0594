/** The commands and results whose bytes are still in a receive buffer or a table. See `protocols/in-place.ts`. */
import { type BytesLike, type ByteView, retainBytes } from '../../base/byte-view.ts';
import type { KeyView } from '../../base/key-view.ts';
import type { Command, Result } from '../../base/operation.ts';

type BorrowedCommand =
  | { readonly f: 'get'; readonly key: KeyView }
  | { readonly f: 'set'; readonly key: KeyView; readonly value: ByteView }
  | { readonly f: 'add'; readonly key: KeyView; readonly delta: bigint };

export type CommandLike = Command | BorrowedCommand;

/** Returns the command in a form that may be stored, which is a copy if it is borrowed. */
export function retainCommand(command: CommandLike): Command {
  if (typeof command.key === 'string') return command as Command;
  const key = String(command.key);
  if (command.f === 'add') return { f: 'add', key, delta: command.delta };
  return command.f === 'set'
    ? { f: 'set', key, value: retainBytes(command.value) }
    : { f: 'get', key };
}

/** The value of a read, or a number that stands for an `integer` result. */
export type BorrowedResult = BytesLike | null | number;

export function retainResult(result: BorrowedResult): Result {
  return typeof result === 'number'
    ? { type: 'integer', value: BigInt(result) }
    : { type: 'value', value: retainBytes(result) };
}
