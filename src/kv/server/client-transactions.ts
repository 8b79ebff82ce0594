/**
 * Handles `MULTI`, `EXEC` and related commands. A replica orders the operations of each key separately, so it does not
 * support transactions. Most clients send a whole transaction without waiting for the reply to `MULTI`. Those commands
 * were meant to be atomic, so all of them are rejected.
 */
import { OK, type Reply } from '../../cluster/wire/resp.ts';
import { error } from './host-command.ts';
import type { ClientSession } from './client-session.ts';

const PIPELINE_HINT =
  'Send the commands as a plain pipeline without MULTI (redis-py: pipeline(transaction=False)); each is atomic on its own';
const WATCH_HINT = 'SET key new IFEQ old writes only if the key still has the value you read';

/** The reply to every command between a rejected `MULTI` and the end of its transaction. */
export const IN_REJECTED_TRANSACTION =
  'ERR command not executed: MULTI was rejected on this connection. Send DISCARD or EXEC to end the transaction';

const ALLOWED_IN_TRANSACTION: ReadonlySet<string> = new Set([
  'exec',
  'discard',
  'multi',
  'reset',
  'quit',
]);

/** Reports whether the command is accepted after a rejected `MULTI`. */
export function mayEndTransaction(name: string): boolean {
  return ALLOWED_IN_TRANSACTION.has(name);
}

/** Handles one of the `TRANSACTION_COMMANDS`. */
export function handleTransactionCommand(session: ClientSession, name: string): Reply {
  const wasOpen = session.inRejectedTransaction;
  switch (name) {
    case 'multi':
      session.inRejectedTransaction = true;
      return wasOpen
        ? error('MULTI calls can not be nested')
        : error(
            `transactions are not supported: no command up to EXEC will be executed. ${PIPELINE_HINT}`,
          );
    case 'exec':
      session.inRejectedTransaction = false;
      return wasOpen
        ? error(
            `no command was executed: transactions are not supported. ${PIPELINE_HINT}`,
            'EXECABORT',
          )
        : error('EXEC without MULTI');
    case 'discard':
      session.inRejectedTransaction = false;
      return wasOpen ? OK : error('DISCARD without MULTI');
    case 'watch':
      return error(`WATCH is not supported because there are no transactions. ${WATCH_HINT}`);
    case 'unwatch':
      // UNWATCH is a no-op, because no key is ever watched.
      return OK;
    default:
      return error(`unknown command '${name}'`);
  }
}
