/** A client for a replicated state machine. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Definite } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import { LEASE_TICK_MS, MAX_LEASE_MS } from '../protocols/rsm/client-table.ts';
import { ExactlyOnceClient } from './exactly-once.ts';
import { FailoverClient, RETRY_DELAY_MS, type RequestArguments } from './failover-client.ts';
import { parseAddress } from './parse-address.ts';
import { fromBytes, toBytes } from './state-machine.ts';

export interface ConnectOptions {
  /** The password with which the replicas were started. */
  readonly password?: string | undefined;
  /** The timeout for a command or a query, in ms. The default is 10,000. */
  readonly timeoutMs?: number;
  /**
   * Whether the client retries a command on other replicas until the timeout. The replicas store its result, so it is
   * applied only once however often it is sent. The default is false.
   */
  readonly exactlyOnce?: boolean;
  /**
   * With `exactlyOnce`, how long the replicas keep this client's results after its last command, in ms. It must be from
   * 1,000 to 3,600,000, and should be at least twice `timeoutMs`. The default is 60,000.
   */
  readonly leaseMs?: number;
}

/** A connection that fails over between replicas. */
export interface Connection<C, A, Q, B> {
  /**
   * Executes a command at most once. It rejects with a `Definite` error if the command did not and never will take
   * effect. Any other error is indeterminate: the command may have taken effect, or may still do so. With
   * `exactlyOnce`, that happens only if the timeout passes, the lease expires or the connection is closed.
   */
  do(command: C): Promise<A>;
  /** Runs a linearizable query, whose result reflects every command that completed before the query began. */
  ask(question: Q): Promise<B>;
  close(): void;
}

/**
 * Connects to a replicated state machine. `replicas` lists the client addresses, as `host:port`. The first reachable
 * one is used until it fails.
 */
export function connect<C = unknown, A = unknown, Q = unknown, B = unknown>(
  replicas: readonly string[],
  { password, timeoutMs = 10_000, exactlyOnce = false, leaseMs = 60_000 }: ConnectOptions = {},
): Connection<C, A, Q, B> {
  const client = new FailoverClient(replicas.map(parseAddress), password);
  if (exactlyOnce) return connectExactlyOnce(client, timeoutMs, leaseMs);

  /**
   * Sends a request and retries it until the timeout. Only an `idempotent` request is retried after an indeterminate
   * failure.
   */
  const request = async (args: RequestArguments, idempotent: boolean): Promise<unknown> => {
    const signal = AbortSignal.timeout(timeoutMs);
    for (;;) {
      const attempt = await client.attempt(args, signal);
      if ('value' in attempt) return attempt.value && fromBytes(attempt.value);
      const isSafeToRetry = idempotent || attempt.error instanceof Definite;
      if (signal.aborted || attempt.isPermanent || !isSafeToRetry) throw attempt.error;
      await sleep(RETRY_DELAY_MS);
    }
  };

  return {
    do: (command) => request(['GETSET', 'do', toBytes(command)], false) as Promise<A>,
    ask: (question) => request(['GET', toBytes(question)], true) as Promise<B>,
    close: () => client.close(),
  };
}

function connectExactlyOnce<C, A, Q, B>(
  replicas: FailoverClient,
  timeoutMs: number,
  leaseMs: number,
): Connection<C, A, Q, B> {
  if (!Number.isInteger(leaseMs) || leaseMs < LEASE_TICK_MS || leaseMs > MAX_LEASE_MS)
    throw new UserError(
      `Invalid leaseMs ${leaseMs}.`,
      `Expected an integer from ${LEASE_TICK_MS} to ${MAX_LEASE_MS}.`,
    );
  // Every comparison with a deadline of NaN is false, so a command would neither be sent nor time out.
  if (!(timeoutMs > 0))
    throw new UserError(`Invalid timeoutMs ${timeoutMs}.`, 'Expected a positive number.');
  const client = new ExactlyOnceClient(replicas, timeoutMs, leaseMs);
  return {
    do: (command) => client.apply(toBytes(command)).then(fromBytes) as Promise<A>,
    ask: (question) => client.query(toBytes(question)).then(fromBytes) as Promise<B>,
    close: () => client.close(),
  };
}
