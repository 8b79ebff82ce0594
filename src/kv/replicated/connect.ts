/** A client for a replicated state machine. */
import { setTimeout as sleep } from 'node:timers/promises';
import { DEFINITE } from '../../base/outcomes.ts';
import { Definite } from '../../base/operation.ts';
import { RespClient } from '../../harness/target/resp-client.ts';
import type { Reply } from '../../harness/wire/resp.ts';
import { addressOf } from './serve.ts';
import { fromBytes, toBytes } from './state-machine.ts';

/** The delay between attempts, in ms. */
const AGAIN_MS = 100;

export interface ConnectOptions {
  /** The timeout for a command or a query, in ms. The default is 10,000. */
  readonly timeoutMs?: number;
}

/** A connection that fails over between replicas. */
export interface Connection<C, A, Q, B> {
  /**
   * Executes a command at most once. It rejects with a `Definite` error if the command did not and never will take
   * effect. Any other error is indeterminate: the command may have taken effect, or may still do so.
   */
  do(command: C): Promise<A>;
  /** Runs a linearizable query, whose result reflects every command that completed before the query began. */
  ask(question: Q): Promise<B>;
  close(): void;
}

/** @param replicas The client addresses, as `host:port`. The first reachable one is used until it fails. */
export function connect<C = unknown, A = unknown, Q = unknown, B = unknown>(
  replicas: readonly string[],
  { timeoutMs = 10_000 }: ConnectOptions = {},
): Connection<C, A, Q, B> {
  const addresses = replicas.map(addressOf);
  let at = 0;
  let open: Promise<RespClient> | undefined;

  const client = async (signal: AbortSignal): Promise<RespClient> => {
    const address = addresses[at % addresses.length] as (typeof addresses)[number];
    open ??= RespClient.open(address, signal);
    const now = await open.catch((error: unknown) => {
      leave();
      throw error;
    });
    return now;
  };
  const leave = (): void => {
    at++;
    open?.then((gone) => gone.close()).catch(() => undefined);
    open = undefined;
  };

  /** `idempotent` means that the request may safely be retried after an indeterminate failure. */
  const request = async (words: readonly (string | Buffer)[], safe: boolean): Promise<unknown> => {
    const signal = AbortSignal.timeout(timeoutMs);
    for (;;) {
      const outcome = await once(words, safe, signal);
      if ('value' in outcome) return outcome.value;
      if (signal.aborted || !outcome.again) throw outcome.error;
      await sleep(AGAIN_MS);
    }
  };

  const once = async (
    words: readonly (string | Buffer)[],
    safe: boolean,
    signal: AbortSignal,
  ): Promise<Outcome> => {
    let now: RespClient;
    try {
      now = await client(signal);
    } catch (error) {
      return { error: new Definite((error as Error).message), again: true };
    }
    try {
      return read(await within(now.request(words), signal), safe);
    } catch (error) {
      leave();
      return { error: error as Error, again: safe };
    }
  };

  const read = (reply: Reply, safe: boolean): Outcome => {
    if (reply.type !== 'error') return { value: valueOf(reply) };
    const { code, message } = reply;
    // The request had no effect on this replica, so another one may serve it.
    const isElsewhere = DEFINITE.has(code) && code !== 'ERR';
    if (isElsewhere) leave();
    const error = DEFINITE.has(code) ? new Definite(message) : new Error(message);
    return { error, again: isElsewhere || (safe && code !== 'ERR') };
  };

  return {
    do: (command) => request(['GETSET', 'do', toBytes(command)], false) as Promise<A>,
    ask: (question) => request(['GET', toBytes(question)], true) as Promise<B>,
    close: leave,
  };
}

type Outcome = { readonly value: unknown } | { readonly error: Error; readonly again: boolean };

function valueOf(reply: Reply): unknown {
  return 'value' in reply && reply.value instanceof Uint8Array ? fromBytes(reply.value) : undefined;
}

async function within<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  signal.throwIfAborted();
  const late = Promise.withResolvers<never>();
  const abort = (): void => late.reject(new Error('The request timed out'));
  signal.addEventListener('abort', abort, { once: true });
  try {
    return await Promise.race([promise, late.promise]);
  } finally {
    signal.removeEventListener('abort', abort);
  }
}
