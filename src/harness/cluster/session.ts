/**
 * A client's connection to one node. It is made again when it is lost, carries one operation at a time, and never
 * sends anything twice.
 */
import { outcomeOfAnswer, outcomeOfThrown } from '../../base/answer.ts';
import { isProgrammingError } from '../../base/client-error.ts';
import { Definite, type Op, type Outcome } from '../../base/operation.ts';
import { NOT_CONNECTED, outcomeOfSilence } from '../../base/outcomes.ts';
import { redact } from '../../base/secrets.ts';
import type { Client, NodeInfo, Session, Target } from '../target.ts';

/** Pause between two attempts to connect, in ms. */
const RETRY_MS = 100;
/** How long one attempt may take, in ms. */
const CONNECT_WITHIN_MS = 1_000;
/**
 * Default of `clientTimeoutMs`. It is longer than the replica's own time limit, so that the replica mostly reports
 * the outcome itself.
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
  /** The connection was lost during an operation, whose outcome may still become known. */
  #gone = false;
  #retry: NodeJS.Timeout | undefined;
  /** Aborts the operation in flight, whose outcome nobody waits for any more. */
  #drop: () => void = () => {};

  /** `onError` receives every error of `connect`, and the programming errors of `invoke`. */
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
    if (this.#busy) throw new Error('a session carries one operation at a time');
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

  /** From now on the node is asked nothing more; an operation in flight comes to its end. */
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

/** Rejects with whatever the client throws, even synchronously. */
async function invoke(client: Client, op: Op, signal: AbortSignal): Promise<Outcome> {
  const outcome = outcomeOfAnswer(op, await client.invoke(op, signal));
  return outcome.type === 'ok' ? outcome : { ...outcome, error: redact(String(outcome.error)) };
}

function ignore(): void {}
