/**
 * `MULTI`, `EXEC` and related commands. A replica orders the operations of each key separately, so there are no
 * transactions. Most clients send a whole transaction without waiting for the reply to `MULTI`: the commands between a
 * refused `MULTI` and its end were meant to happen together, so none of them is carried out.
 */
import { OK, type Reply } from '../../harness/wire/resp.ts';
import { error } from './client-answers.ts';
import type { ClientSession } from './client-session.ts';

const WITHOUT =
  'Send the commands without MULTI, as a plain pipeline (redis-py: pipeline(transaction=False)): each is atomic by itself';
const INSTEAD_OF_WATCH = 'SET key new IFEQ old writes only if the key still holds what you read';

/** The reply to every command between a refused `MULTI` and its end. */
export const IN_REFUSED_TRANSACTION =
  'ERR not carried out: MULTI was refused on this connection. DISCARD or EXEC ends the refused transaction';

const ENDS: ReadonlySet<string> = new Set(['exec', 'discard', 'multi', 'reset', 'quit']);

/** True: the command is accepted after a refused `MULTI`. */
export function mayEndTransaction(name: string): boolean {
  return ENDS.has(name);
}

/** Answers one of the `TRANSACTION_WORDS`. */
export function answerTransaction(session: ClientSession, name: string): Reply {
  const within = session.refusesAll;
  switch (name) {
    case 'multi':
      session.refusesAll = true;
      return within
        ? error('MULTI calls can not be nested')
        : error(`there are no transactions here: nothing up to EXEC is carried out. ${WITHOUT}`);
    case 'exec':
      session.refusesAll = false;
      return within
        ? error(`nothing was carried out: there are no transactions here. ${WITHOUT}`, 'EXECABORT')
        : error('EXEC without MULTI');
    case 'discard':
      session.refusesAll = false;
      return within ? OK : error('DISCARD without MULTI');
    case 'watch':
      return error(`keys cannot be watched: there are no transactions here. ${INSTEAD_OF_WATCH}`);
    case 'unwatch':
      // OK is true: no key is watched.
      return OK;
    default:
      return error(`unknown command '${name}'`);
  }
}
