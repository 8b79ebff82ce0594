/**
 * Errors that a node may answer with. After a definite one the request has not been carried out and never
 * will be; after any other it may have been, or may still be.
 */
import type { Body } from './message.ts';

export interface ErrorKind {
  readonly name: string;
  readonly definite: boolean;
  readonly means: string;
}

function kind(name: string, definite: boolean, means: string): ErrorKind {
  return { name, definite, means };
}

/** By their codes. */
export const ERROR_KINDS: readonly (readonly [code: number, kind: ErrorKind])[] = [
  [0, kind('timeout', false, 'it took too long')],
  [1, kind('node-not-found', true, 'there is no node of that name')],
  [10, kind('not-supported', true, 'this node does not do that')],
  [11, kind('temporarily-unavailable', true, 'not now: try again')],
  [12, kind('malformed-request', true, 'the request has not the form that it must have')],
  [13, kind('crash', false, 'something went wrong inside the node')],
  [14, kind('abort', true, 'the request was given up')],
  [20, kind('key-does-not-exist', true, 'nothing was ever written there')],
  [21, kind('key-already-exists', true, 'something is there already')],
  [
    22,
    kind('precondition-failed', true, 'it is not as the request demands, such as "from" of cas'),
  ],
  [30, kind('txn-conflict', true, 'another transaction was in the way')],
];
const KINDS: ReadonlyMap<unknown, ErrorKind> = new Map(ERROR_KINDS);

export const KEY_DOES_NOT_EXIST = 20;
export const PRECONDITION_FAILED = 22;

/** Codes that nobody knows may mean anything. */
export function errorKind(code: unknown): ErrorKind {
  return KINDS.get(code) ?? kind('unknown', false, 'anything');
}

/** An answer of type `error`. */
export class RpcError extends Error {
  override name = 'RpcError';
  readonly kind: ErrorKind;
  readonly code: unknown;
  readonly text: string | undefined;

  constructor({ code, text }: Body) {
    const found = errorKind(code);
    super(`error ${String(code)} (${found.name})${typeof text === 'string' ? `: ${text}` : ''}`);
    this.kind = found;
    this.code = code;
    this.text = typeof text === 'string' ? text : undefined;
  }
}

/** No answer came in time. */
export class NoAnswer extends Error {
  override name = 'NoAnswer';
}

/** An answer that does not have the form that the protocol gives it. */
export class MalformedAnswer extends Error {
  override name = 'MalformedAnswer';
}
