/**
 * A client's connection to one node. It reconnects when the connection is lost, carries one operation at a time and
 * never resends an operation.
 */
import { setLongTimeout } from '../base/timers.ts';
import { outcomeFromResponse, outcomeFromError } from '../base/client-outcome.ts';
import { copySorted } from '../base/json.ts';
import { isProgrammingError, WorkloadError } from '../base/client-error.ts';
import { Definite, type Op, type Outcome } from '../base/operation.ts';
import { NOT_CONNECTED, outcomeOfNoResponse } from '../base/outcomes.ts';
import { redact } from '../base/secrets.ts';
import type { Client } from './target/client.ts';
import type { NodeInfo } from './target/node-info.ts';
import type { Session } from './system.ts';
import type { Target } from './target.ts';
import { Logins, RETRY_DELAY_MS } from './logins.ts';

/**
 * The default for `clientTimeoutMs`. It exceeds the replica's own timeout, so that the replica usually reports the
 * outcome itself.
 */
export const CLIENT_TIMEOUT_MS = 1_500;

export type OnClientError = (hook: 'connect' | 'invoke', error: unknown) => void;

export class ClusterSession implements Session {
  readonly #target: Target;
  readonly #node: NodeInfo;
  readonly #timeoutMs: number;
  readonly #onError: OnClientError;
  readonly #logins: Logins;
  readonly #failureListeners: (() => void)[] = [];
  #client: Client | undefined;
  #upListeners: (() => void)[] = [];
  #closed = false;
  #busy = false;
  /** Whether the connection was lost during an operation whose outcome may still arrive. */
  #disconnected = false;
  #retry: NodeJS.Timeout | undefined;
  /** Aborts the in-flight operation when its outcome is no longer needed. */
  #abortInFlight: () => void = () => {};

  /** `onError` receives every error from `connect`, and programming errors from `invoke`. */
  constructor(
    target: Target,
    node: NodeInfo,
    timeoutMs: number = CLIENT_TIMEOUT_MS,
    onError: OnClientError = ignore,
    logins: Logins = new Logins(),
  ) {
    this.#target = target;
    this.#node = node;
    this.#timeoutMs = timeoutMs;
    this.#onError = onError;
    this.#logins = logins;
    void this.#connect();
  }

  onUp(fn: () => void): void {
    this.#upListeners.push(fn);
    if (this.#client !== undefined) fn();
  }

  onLoginFailure(fn: () => void): void {
    this.#failureListeners.push(fn);
  }

  submit(op: Op, done: (outcome: Outcome, reconnects?: true) => void): void {
    const client = this.#client;
    if (client === undefined || this.#closed) {
      queueMicrotask(() => done(NOT_CONNECTED));
      return;
    }
    if (this.#busy) throw new Error('a session allows only one operation in flight');
    this.#busy = true;
    const abort = new AbortController();
    const finish = (outcome: Outcome, lost: boolean): void => {
      clearTimeout(timer);
      if (!this.#busy || client !== this.#client) return;
      this.#busy = false;
      if (!lost && !this.#disconnected) return done(outcome);
      this.#discardClient(client);
      done(outcome, true);
    };
    const timer = setLongTimeout(() => {
      finish(outcomeOfNoResponse(op, 'timeout'), true);
      abort.abort();
    }, this.#timeoutMs);
    this.#abortInFlight = () => {
      clearTimeout(timer);
      abort.abort();
    };
    invoke(client, op, abort.signal).then(
      (outcome) => finish(outcome, false),
      (error: unknown) => {
        // After a timeout the client is closed, which may make it throw anything.
        if (!abort.signal.aborted && (isProgrammingError(error) || error instanceof WorkloadError))
          this.#onError('invoke', error);
        finish(outcomeFromError(op, error), !(error instanceof Definite));
      },
    );
  }

  /** Stops accepting operations. An operation in flight is allowed to finish. */
  retire(): void {
    this.#closed = true;
  }

  close(): void {
    this.#closed = true;
    clearTimeout(this.#retry);
    if (this.#busy) this.#abortInFlight();
    this.#upListeners = [];
    const client = this.#client;
    this.#client = undefined;
    void client?.close().catch(ignore);
  }

  async #connect(): Promise<void> {
    if (this.#closed) return;
    const client = await this.#logins.attempt(
      this.#node.name,
      (signal) => this.#target.connect(this.#node, signal),
      (error) => this.#onLoginError(error),
    );
    if (client === undefined) this.#scheduleReconnect();
    else if (this.#closed) await client.close().catch(ignore);
    else this.#use(client);
  }

  #onLoginError(error: unknown): void {
    if (this.#closed) return;
    this.#onError('connect', error);
    for (const fn of this.#failureListeners) fn();
  }

  #use(client: Client): void {
    this.#client = client;
    this.#disconnected = false;
    void client.closed?.then(() => {
      if (client !== this.#client) return;
      if (this.#busy) this.#disconnected = true;
      else this.#discardClient(client);
    });
    for (const fn of this.#upListeners) fn();
  }

  #discardClient(client: Client): void {
    this.#client = undefined;
    void client.close().catch(ignore);
    this.#scheduleReconnect();
  }

  #scheduleReconnect(): void {
    if (!this.#closed) this.#retry = setTimeout(() => void this.#connect(), RETRY_DELAY_MS);
  }
}

/** Invokes an operation. Any error that the client throws, even synchronously, becomes a rejection. */
async function invoke(client: Client, op: Op, signal: AbortSignal): Promise<Outcome> {
  // A client may compare values as JSON text, so it receives them in the same form as the checkers.
  const request = typeof op.value === 'object' ? { ...op, value: copySorted(op.value) } : op;
  const outcome = outcomeFromResponse(op, await client.invoke(request, signal));
  return outcome.type === 'ok' ? outcome : { ...outcome, error: redact(String(outcome.error)) };
}

function ignore(): void {}
