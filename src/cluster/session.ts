/**
 * A client's connection to one node. It reconnects when the connection is lost, carries one operation at a time and
 * never resends an operation.
 */
import { setLongTimeout } from '../base/timers.ts';
import { aborted } from '../base/aborted.ts';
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
import { KeyedMutex } from './keyed-mutex.ts';

/** The delay between connection attempts. */
const RETRY_DELAY_MS = 100;
const CONNECT_TIMEOUT_MS = 1_000;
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
  ) {
    this.#target = target;
    this.#node = node;
    this.#timeoutMs = timeoutMs;
    this.#onError = onError;
    void this.#connect();
  }

  onUp(fn: () => void): void {
    this.#upListeners.push(fn);
    if (this.#client !== undefined) fn();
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
    try {
      const client = await this.#target.connect(
        this.#node,
        AbortSignal.timeout(CONNECT_TIMEOUT_MS),
      );
      if (this.#closed) await client.close();
      else this.#use(client);
    } catch (error) {
      if (!this.#closed) this.#onError('connect', error);
      this.#scheduleReconnect();
    }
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

const CONCURRENT_CONNECTS = 4;
const connecting = new KeyedMutex();
let connectCount = 0;

/**
 * Returns a target that opens only a few connections to a node at a time. If the clients of many runs log in at once,
 * they may all exceed the timeout, and then retry together indefinitely. The queue pauses after a failure, because their
 * attempts to reach a node that is down would otherwise take more processor time than the workloads.
 */
export function withQueuedConnects(target: Target): Target {
  const connect: Target['connect'] = (node) =>
    new Promise((resolve, reject) => {
      void connecting.run(`${node.name} ${connectCount++ % CONCURRENT_CONNECTS}`, async () => {
        const signal = AbortSignal.timeout(CONNECT_TIMEOUT_MS);
        const attempt = (async () => target.connect(node, signal))().then(resolve, (error) => {
          reject(error);
          return new Promise((resume) => setTimeout(resume, RETRY_DELAY_MS));
        });
        await Promise.race([attempt, aborted(signal).catch(ignore)]);
      });
    });
  return { ...target, connect };
}

/** Invokes an operation. Any error that the client throws, even synchronously, becomes a rejection. */
async function invoke(client: Client, op: Op, signal: AbortSignal): Promise<Outcome> {
  // A client may compare values as JSON text, so it receives them in the same form as the checkers.
  const request = typeof op.value === 'object' ? { ...op, value: copySorted(op.value) } : op;
  const outcome = outcomeFromResponse(op, await client.invoke(request, signal));
  return outcome.type === 'ok' ? outcome : { ...outcome, error: redact(String(outcome.error)) };
}

function ignore(): void {}
