/**
 * The client's mapping of `Command` and `Result` to RESP. Compare-and-set is `SET k new IFEQ old GET`, or `SET k new NX
 * GET` for an absent key, and get-and-set is `SET k v GET`. The server's side is in `resp-interpret.ts`.
 */
import { latin1Bytes } from '../../base/encodings.ts';
import { sameBytes } from '../../base/memory.ts';
import type { Bytes, ErrorCode, Result, StringCommand } from '../../base/operation.ts';
import { type Reply, RespError } from '../../cluster/wire/resp.ts';

/** Returns the RESP request for a command. */
export function toRespArgs(command: StringCommand): (string | Uint8Array)[] {
  const key = latin1Bytes(command.key);
  switch (command.f) {
    case 'get':
      return ['GET', key];
    case 'set':
      return ['SET', key, command.value];
    case 'cas':
      return command.expected === null
        ? ['SET', key, command.value, 'NX', 'GET']
        : ['SET', key, command.value, 'IFEQ', command.expected, 'GET'];
    case 'setxx':
      return ['SET', key, command.value, 'XX', 'GET'];
    case 'getset':
      return ['SET', key, command.value, 'GET'];
    case 'add':
      return ['INCRBY', key, command.delta.toString()];
    case 'append':
      return ['APPEND', key, command.value];
    case 'delete':
      return ['DEL', key];
  }
}

/**
 * Converts the reply to a command into a result. An error keeps its prefix, known or not, for `outcomes.ts` to
 * interpret. Throws a `RespError` for a reply that is impossible for the command.
 */
export function parseResult(command: StringCommand, reply: Reply): Result {
  if (reply.type === 'error')
    return { type: 'error', code: reply.code as ErrorCode, message: reply.message };
  switch (command.f) {
    case 'get':
    case 'getset':
      return { type: 'value', value: expectString(command, reply) };
    case 'set':
      if (reply.type !== 'simple') throw unexpected(command, reply);
      return { type: 'done' };
    case 'cas': {
      const observed = expectString(command, reply);
      return sameBytes(observed, command.expected)
        ? { type: 'value', value: observed }
        : { type: 'mismatch', observed };
    }
    case 'setxx': {
      const observed = expectString(command, reply);
      return observed === null
        ? { type: 'mismatch', observed }
        : { type: 'value', value: observed };
    }
    case 'add':
    case 'append':
    case 'delete':
      if (reply.type !== 'integer') throw unexpected(command, reply);
      return { type: 'integer', value: reply.value };
  }
}

function expectString(command: StringCommand, reply: Reply): Bytes | null {
  if (reply.type === 'null') return null;
  if (reply.type === 'bulk') return reply.value;
  throw unexpected(command, reply);
}

function unexpected(command: StringCommand, reply: Reply): RespError {
  return new RespError(`Unexpected reply of type ${reply.type} to ${toRespArgs(command)[0]}`);
}
