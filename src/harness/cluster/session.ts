/**
 * A client's connection to one node. It reconnects when the connection is lost, carries one operation at a time and
 * never resends an operation.
 */
import { outcomeOfAnswer, outcomeOfThrown } from '../../base/answer.ts';
import { isProgrammingError } from '../../base/client-error.ts';
import { Definite, type Op, type Outcome } from '../../base/operation.ts';
import { NOT_CONNECTED, outcomeOfSilence } from '../../base/outcomes.ts';
import { redact } from '../../base/secrets.ts';
import type { Client, NodeInfo, Session, Target } from '../target.ts';

/** The delay between connection attempts. */
const RETRY_MS = 100;
const CONNECT_WITHIN_MS = 1_000;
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
  #up: (() => void)[] = [];
  #closed = false;
  #busy = false;
  /** Whether the connection was lost during an operation whose outcome may still arrive. */
  #gone = false;
  #retry: NodeJS.Timeout | undefined;
  /** Aborts the in-flight operation when its outcome is no longer needed. */
  #drop: () => void = () => {};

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
    this.#up.push(fn);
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
    const end = (outcome: Outcome, lost: boolean): void => {
      clearTimeout(timer);
      if (!this.#busy || client !== this.#client) return;
      this.#busy = false;
      if (!lost && !this.#gone) return done(outcome);
      this.#lose(client);
      done(outcome, true);
    };
    const timer = setTimeout(() => {
      end(outcomeOfSilence(op, 'timeout'), true);
      abort.abort();
    }, this.#timeoutMs);
    this.#drop = () => {
      clearTimeout(timer);
      abort.abort();
    };
    invoke(client, op, abort.signal).then(
      (outcome) => end(outcome, false),
      (error: unknown) => {
        // After a timeout the client is closed, which may make it throw anything.
        if (!abort.signal.aborted && isProgrammingError(error)) this.#onError('invoke', error);
        end(outcomeOfThrown(op, error), !(error instanceof Definite));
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
    if (this.#busy) this.#drop();
    this.#up = [];
    const client = this.#client;
    this.#client = undefined;
    void client?.close().catch(ignore);
  }

  async #connect(): Promise<void> {
    if (this.#closed) return;
    try {
      const client = await this.#target.connect(this.#node, AbortSignal.timeout(CONNECT_WITHIN_MS));
      if (this.#closed) await client.close();
      else this.#use(client);
    } catch (error) {
      if (!this.#closed) this.#onError('connect', error);
      this.#later();
    }
  }

  #use(client: Client): void {
    this.#client = client;
    this.#gone = false;
    void client.closed?.then(() => {
      if (client !== this.#client) return;
      if (this.#busy) this.#gone = true;
      else this.#lose(client);
    });
    for (const fn of this.#up) fn();
  }

  #lose(client: Client): void {
    this.#client = undefined;
    void client.close().catch(ignore);
    this.#later();
  }

  #later(): void {
    if (!this.#closed) this.#retry = setTimeout(() => void this.#connect(), RETRY_MS);
  }
}

/** Invokes an operation. Any error that the client throws, even synchronously, becomes a rejection. */
async function invoke(client: Client, op: Op, signal: AbortSignal): Promise<Outcome> {
  const outcome = outcomeOfAnswer(op, await client.invoke(op, signal));
  return outcome.type === 'ok' ? outcome : { ...outcome, error: redact(String(outcome.error)) };
}

function ignore(): void {}
