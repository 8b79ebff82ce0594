/**
 * `MULTI`, `EXEC` and related commands. A replica orders the operations of each key separately, so it does not support
 * transactions. Most clients send a whole transaction without waiting for the reply to `MULTI`. Its commands were meant
 * to be atomic, so all of them are rejected.
 */
import { OK, type Reply } from '../../harness/wire/resp.ts';
import { error } from './client-answers.ts';
import type { ClientSession } from './client-session.ts';

const WITHOUT =
  'Send the commands as a plain pipeline without MULTI (redis-py: pipeline(transaction=False)); each is atomic on its own';
const INSTEAD_OF_WATCH = 'SET key new IFEQ old writes only if the key still has the value you read';

/** The reply to every command between a rejected `MULTI` and the end of its transaction. */
export const IN_REFUSED_TRANSACTION =
  'ERR command not executed: MULTI was rejected on this connection. Send DISCARD or EXEC to end the transaction';

const ENDS: ReadonlySet<string> = new Set(['exec', 'discard', 'multi', 'reset', 'quit']);

/** Reports whether the command is accepted after a rejected `MULTI`. */
export function mayEndTransaction(name: string): boolean {
  return ENDS.has(name);
}

/** Handles one of the `TRANSACTION_COMMANDS`. */
export function answerTransaction(session: ClientSession, name: string): Reply {
  const within = session.refusesAll;
  switch (name) {
    case 'multi':
      session.refusesAll = true;
      return within
        ? error('MULTI calls can not be nested')
        : error(
            `transactions are not supported: no command up to EXEC will be executed. ${WITHOUT}`,
          );
    case 'exec':
      session.refusesAll = false;
      return within
        ? error(`no command was executed: transactions are not supported. ${WITHOUT}`, 'EXECABORT')
        : error('EXEC without MULTI');
    case 'discard':
      session.refusesAll = false;
      return within ? OK : error('DISCARD without MULTI');
    case 'watch':
      return error(`WATCH is not supported because there are no transactions. ${INSTEAD_OF_WATCH}`);
    case 'unwatch':
      // This is a no-op because no key is ever watched.
      return OK;
    default:
      return error(`unknown command '${name}'`);
  }
}
