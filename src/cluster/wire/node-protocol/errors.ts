/**
 * The errors that a node may respond with. After a definite error, the request has not taken effect and never will.
 * After any other, its outcome is indeterminate.
 */
import type { Body } from './message.ts';

export interface ErrorKind {
  readonly name: string;
  readonly definite: boolean;
  readonly description: string;
}

function kind(name: string, definite: boolean, description: string): ErrorKind {
  return { name, definite, description };
}

/** The error kinds, by code. */
export const ERROR_KINDS: readonly (readonly [code: number, kind: ErrorKind])[] = [
  [0, kind('timeout', false, 'the request timed out')],
  [1, kind('node-not-found', true, 'the node does not exist')],
  [10, kind('not-supported', true, 'the node does not support this operation')],
  [11, kind('temporarily-unavailable', true, 'the node is temporarily unavailable; try again')],
  [12, kind('malformed-request', true, 'the request is malformed')],
  [13, kind('crash', false, 'an internal error occurred in the node')],
  [14, kind('abort', true, 'the request was aborted')],
  [20, kind('key-does-not-exist', true, 'the key does not exist')],
  [21, kind('key-already-exists', true, 'the key already exists')],
  [22, kind('precondition-failed', true, 'a precondition does not hold, such as "from" in a cas')],
  [30, kind('txn-conflict', true, 'the transaction conflicted with another one')],
];
const KINDS: ReadonlyMap<unknown, ErrorKind> = new Map(ERROR_KINDS);

export const KEY_DOES_NOT_EXIST = 20;
export const PRECONDITION_FAILED = 22;

/** Looks up an error code. Unknown codes are indeterminate. */
export function errorKind(code: unknown): ErrorKind {
  return KINDS.get(code) ?? kind('unknown', false, 'anything');
}

/** Thrown for a response of type `error`. */
export class RpcError extends Error {
  override name = 'RpcError';
  readonly kind: ErrorKind;
  readonly code: unknown;
  readonly text: string | undefined;

  constructor({ code, text }: Body) {
    const matchingKind = errorKind(code);
    super(
      `error ${String(code)} (${matchingKind.name})${typeof text === 'string' ? `: ${text}` : ''}`,
    );
    this.kind = matchingKind;
    this.code = code;
    this.text = typeof text === 'string' ? text : undefined;
  }
}

/** Thrown when no response arrives in time. */
export class ResponseTimeout extends Error {
  override name = 'NoAnswer';
}

/** Thrown for a response that violates the protocol's schema. */
export class MalformedResponse extends Error {
  override name = 'MalformedAnswer';
}
