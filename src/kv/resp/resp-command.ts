/**
 * `Command` and `Result` as a client speaks and reads them in RESP (table of the histories page):
 * compare-and-set is `SET k new IFEQ old GET`, from absent `SET k new NX GET`, get-and-set
 * `SET k v GET`. The server's side of the same table: `resp-interpret.ts`.
 */
import { latin1Bytes } from '../../base/encodings.ts';
import { sameBytes } from '../../base/memory.ts';
import type { Bytes, ErrorCode, Result, StringCommand } from '../../base/operation.ts';
import { type Reply, RespError } from '../../harness/wire/resp.ts';

/** The request that carries out a command. */
export function argsOf(command: StringCommand): (string | Uint8Array)[] {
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
 * The result in a reply to `argsOf(command)`. An error keeps its prefix, known or not: `outcomes.ts` decides what it
 * means. Throws a `RespError` for a reply that such a request cannot get.
 */
export function resultOf(command: StringCommand, reply: Reply): Result {
  if (reply.type === 'error')
    return { type: 'error', code: reply.code as ErrorCode, message: reply.message };
  switch (command.f) {
    case 'get':
    case 'getset':
      return { type: 'value', value: stringOf(command, reply) };
    case 'set':
      if (reply.type !== 'simple') throw unexpected(command, reply);
      return { type: 'done' };
    case 'cas': {
      const observed = stringOf(command, reply);
      return sameBytes(observed, command.expected)
        ? { type: 'value', value: observed }
        : { type: 'mismatch', observed };
    }
    case 'setxx': {
      const observed = stringOf(command, reply);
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

function stringOf(command: StringCommand, reply: Reply): Bytes | null {
  if (reply.type === 'null') return null;
  if (reply.type === 'bulk') return reply.value;
  throw unexpected(command, reply);
}

function unexpected(command: StringCommand, reply: Reply): RespError {
  return new RespError(`a reply of type ${reply.type} to ${argsOf(command)[0]}`);
}
