/** A client of a replicated state machine. */
import { setTimeout as sleep } from 'node:timers/promises';
import { DEFINITE } from '../../base/outcomes.ts';
import { Definite } from '../../base/operation.ts';
import { RespClient } from '../../harness/target/resp-client.ts';
import type { Reply } from '../../harness/wire/resp.ts';
import { addressOf } from './serve.ts';
import { fromBytes, toBytes } from './state-machine.ts';

/** Between two tries, ms. */
const AGAIN_MS = 100;

export interface ConnectOptions {
  /** How long a command or a question may take, ms. Default: 10,000. */
  readonly timeoutMs?: number;
}

/** A connection to whichever replica answers. */
export interface Connection<C, A, Q, B> {
  /**
   * Carries out a command, once. Rejects with a `Definite` error if it was not and never will be; with any other if
   * nobody knows: then it may have been, or may be still.
   */
  do(command: C): Promise<A>;
  /** Asks a question. The answer holds all commands that were over before it was asked. */
  ask(question: Q): Promise<B>;
  close(): void;
}

/** @param replicas addresses for clients, `host:port`; the first that answers is used, and the next when it is gone */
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

  /** `safe`: it may be asked twice. */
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
    // Nothing has happened there, and another replica may serve.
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
  const abort = (): void => late.reject(new Error('no answer in time'));
  signal.addEventListener('abort', abort, { once: true });
  try {
    return await Promise.race([promise, late.promise]);
  } finally {
    signal.removeEventListener('abort', abort);
  }
}
