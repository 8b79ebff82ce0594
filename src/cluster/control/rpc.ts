/**
 * RPC over a stream of JSON lines, used on a supervisor's control socket and on the pipes to its agents. Either side
 * may make calls. A response carries the id of its request.
 *
 *     {"id":1,"op":"inject","args":{…}}   {"id":1,"result":{…}}   {"id":1,"error":{"message":"…"}}
 *     {"event":{…}}
 */
import type { Readable, Writable } from 'node:stream';
import { UserError } from '../../base/user-error.ts';

/** The maximum length of an RPC message. A longer line closes the connection. */
const MAX_LINE_BYTES = 4 * 1024 * 1024;

interface Call {
  readonly args: unknown;
  readonly result: unknown;
}

/** The functions that implement each call. */
export type Methods<C extends Record<keyof C, Call>> = {
  readonly [K in keyof C]: (args: C[K]['args']) => C[K]['result'] | Promise<C[K]['result']>;
};

/** Handles a call. If it throws, the caller receives the error's message, and a `UserError` keeps its type. */
export type Handler = (op: string, args: unknown) => unknown;

/** Builds a handler from a table of methods. `serverName` appears in the error for an unknown call. */
export function createHandler<C extends Record<keyof C, Call>>(
  serverName: string,
  methods: Methods<C>,
): Handler {
  return (op, args) => {
    if (!Object.hasOwn(methods, op))
      throw new Error(`${serverName} does not support the call "${op}"`);
    const method = methods[op as keyof C] as (args: unknown) => unknown;
    return method(args ?? {});
  };
}

/** An object in another process, whose methods therefore return promises. */
export type Remote<T> = {
  readonly [K in keyof T]: T[K] extends (...args: infer A) => infer R
    ? (...args: A) => Promise<Awaited<R>>
    : Remote<T[K]>;
};

/** Builds a handler that dispatches calls to the methods of an object, or of its properties as in `proxy.undo`. */
export function createObjectHandler(object: object): Handler {
  return (op, args) => {
    const path = op.split('.');
    const owner = path.slice(0, -1).reduce((parent, key) => Reflect.get(parent, key), object);
    return Reflect.apply(Reflect.get(owner, path.at(-1) as string), owner, args as unknown[]);
  };
}

/** Returns a stub for the object that the peer serves with `createObjectHandler`. `local` overrides its properties. */
export function createRemote<T>(
  rpc: () => { call(op: string, args: unknown): Promise<unknown> },
  local: object = {},
  path: string[] = [],
): Remote<T> {
  const call = async (...args: unknown[]): Promise<unknown> => rpc().call(path.join('.'), args);
  // Without this, `await` would take the stub for a promise.
  const isRemote = (key: string): boolean => key !== 'then' && !Object.hasOwn(local, key);
  const get = (_: unknown, key: string): unknown =>
    isRemote(key) ? createRemote(rpc, {}, [...path, key]) : Reflect.get(local, key);
  return new Proxy(call, { get }) as Remote<T>;
}

/** Thrown when the connection has closed or the peer sent a malformed message. */
export class RpcClosed extends Error {
  constructor(reason: string) {
    super(reason);
    this.name = 'RpcClosed';
  }
}

interface Message {
  readonly id?: unknown;
  readonly op?: unknown;
  readonly args?: unknown;
  readonly result?: unknown;
  readonly error?: unknown;
  readonly event?: unknown;
}

/** One end of an RPC connection. `C` describes the calls that the peer implements. */
export class Rpc<C extends Record<keyof C, Call> = Record<string, Call>> {
  readonly #end = Promise.withResolvers<void>();
  /** Resolves when the stream has closed, for any reason. */
  readonly closed = this.#end.promise;
  /** Called for each event from the peer. */
  onEvent: (event: unknown) => void = () => {};
  readonly #input: Readable;
  readonly #output: Writable;
  readonly #handler: Handler | undefined;
  readonly #pending = new Map<number, PromiseWithResolvers<unknown>>();
  #next = 1;
  #partialLine = '';
  #closeReason: string | undefined;

  constructor(input: Readable, output: Writable, handler?: Handler) {
    this.#input = input;
    this.#output = output;
    this.#handler = handler;
    input.setEncoding('utf8');
    input.on('data', (text: string) => this.#read(text));
    for (const event of ['end', 'close', 'error']) {
      input.on(event, () => this.close('the connection closed'));
    }
    output.on('error', () => this.close('the connection failed'));
  }

  /** Calls the peer. Rejects with the peer's error, or with `RpcClosed`. */
  call<K extends keyof C>(op: K, args: C[K]['args']): Promise<C[K]['result']> {
    if (this.#closeReason !== undefined) return Promise.reject(new RpcClosed(this.#closeReason));
    const id = this.#next++;
    const response = Promise.withResolvers<unknown>();
    this.#pending.set(id, response);
    this.#send({ id, op, args });
    return response.promise as Promise<C[K]['result']>;
  }

  emit(event: unknown): void {
    if (this.#closeReason === undefined) this.#send({ event });
  }

  /** Closes the connection and rejects all pending calls. */
  close(reason = 'closed'): void {
    if (this.#closeReason !== undefined) return;
    this.#closeReason = reason;
    for (const { reject } of this.#pending.values()) reject(new RpcClosed(reason));
    this.#pending.clear();
    this.#output.end();
    this.#input.destroy();
    this.#end.resolve();
  }

  #send(message: Message): void {
    this.#output.write(`${JSON.stringify(message)}\n`);
  }

  #read(text: string): void {
    const lines = (this.#partialLine + text).split('\n');
    this.#partialLine = lines.pop() ?? '';
    for (const line of lines) if (this.#closeReason === undefined) this.#handleLine(line);
    if (this.#partialLine.length > MAX_LINE_BYTES) this.close('a line exceeds the size limit');
  }

  #handleLine(line: string): void {
    const message = parse(line);
    if (message === undefined) {
      this.#send({ error: { message: 'invalid JSON line' } });
      this.close('invalid JSON line');
    } else if (message.event !== undefined) this.onEvent(message.event);
    else if (typeof message.id !== 'number') {
      this.#send({ error: { message: 'the message has no id' } });
      this.close('the message is neither a request nor a response');
    } else if (typeof message.op === 'string')
      void this.#respond(message.id, message.op, message.args);
    else this.#settle(message.id, message);
  }

  async #respond(id: number, op: string, args: unknown): Promise<void> {
    try {
      if (this.#handler === undefined) throw new Error('this endpoint does not accept calls');
      const result = (await this.#handler(op, args)) ?? null;
      if (this.#closeReason === undefined) this.#send({ id, result });
    } catch (thrown) {
      if (this.#closeReason === undefined) this.#send({ id, error: serializeError(thrown) });
    }
  }

  #settle(id: number, { result, error }: Message): void {
    const waiting = this.#pending.get(id);
    this.#pending.delete(id);
    if (error === undefined) waiting?.resolve(result);
    else waiting?.reject(deserializeError(error));
  }
}

function parse(line: string): Message | undefined {
  try {
    const message: unknown = JSON.parse(line);
    return typeof message === 'object' && message !== null ? message : undefined;
  } catch {
    return undefined;
  }
}

function serializeError(thrown: unknown): { message: string; user: boolean; hint?: string } {
  const error = thrown instanceof Error ? thrown : new Error(String(thrown));
  const user = error instanceof UserError;
  return { message: error.message, user, ...(user && error.hint ? { hint: error.hint } : {}) };
}

function deserializeError(error: unknown): Error {
  const { message, user, hint } = error as ReturnType<typeof serializeError>;
  return user ? new UserError(message, hint) : new Error(message);
}
