/** Limits the time that a client may take to connect and log in, by how long its first login took. */
import { aborted } from '../base/aborted.ts';
import { duration } from '../base/format.ts';
import type { NodeName } from '../base/operation.ts';
import { setLongTimeout } from '../base/timers.ts';
import { KeyedMutex } from './keyed-mutex.ts';
import type { Client } from './target/client.ts';

export interface LoginOptions {
  readonly timeScale?: number | undefined;
  /**
   * Opens only a few connections to a node at a time. If the clients of many runs log in at once, they may all exceed the
   * limit, and then retry together indefinitely.
   */
  readonly queuesLogins?: boolean | undefined;
}

/** The delay between connection attempts. */
export const RETRY_DELAY_MS = 100;
/** The limit until a login to the node has succeeded. A run allows time for a second attempt. */
const FIRST_LIMIT_MS = 10_000;
/** Later limits are short, so that a client soon gives up on a connection that a fault has left hanging. */
const MIN_LIMIT_MS = 1_000;
const LIMIT_FACTOR = 4;
const CONCURRENT_LOGINS = 4;

const queue = new KeyedMutex();
let queuedCount = 0;

type Connect = (signal: AbortSignal) => Promise<Client>;

export class Logins {
  readonly #options: LoginOptions;
  /** The longest of each node's first logins, which are those that began before any had succeeded. */
  readonly #firstMs = new Map<NodeName, number>();

  constructor(options: LoginOptions = {}) {
    this.#options = options;
  }

  /**
   * Makes one attempt, and resolves with undefined if it fails. `onError` is called at most once. A `connect` that
   * ignores its signal may still succeed after its timeout has been reported.
   */
  attempt(
    node: NodeName,
    connect: Connect,
    onError: (error: unknown) => void,
  ): Promise<Client | undefined> {
    const timeout = new AbortController();
    const login = (): Promise<Client | undefined> => this.#login(node, connect, timeout, onError);
    if (this.#options.queuesLogins !== true) return login();
    return new Promise((resolve) => {
      void queue.run(`${node} ${queuedCount++ % CONCURRENT_LOGINS}`, async () => {
        const attempt = login().then(async (client) => {
          resolve(client);
          // The attempts to reach a node that is down would otherwise take more processor time than the workloads.
          if (client === undefined) await new Promise((end) => setTimeout(end, RETRY_DELAY_MS));
        });
        await Promise.race([attempt, aborted(timeout.signal).catch(() => {})]);
      });
    });
  }

  async #login(
    node: NodeName,
    connect: Connect,
    timeout: AbortController,
    onError: (error: unknown) => void,
  ): Promise<Client | undefined> {
    const firstMs = this.#firstMs.get(node);
    const limitMs = this.#deriveLimitMs(firstMs);
    const startMs = performance.now();
    const timer = setLongTimeout(() => {
      // The client's own error would be misleading, because the abort closes its connection.
      const message = `the login timed out after ${duration(limitMs)}`;
      timeout.abort(new DOMException(message, 'TimeoutError'));
      onError(new Error(message));
    }, limitMs).unref();
    try {
      const client = await connect(timeout.signal);
      const longestMs = Math.max(performance.now() - startMs, this.#firstMs.get(node) ?? 0);
      if (firstMs === undefined) this.#firstMs.set(node, longestMs);
      return client;
    } catch (error) {
      if (!timeout.signal.aborted) onError(error);
      return undefined;
    } finally {
      clearTimeout(timer);
    }
  }

  #deriveLimitMs(firstMs: number | undefined): number {
    const scale = Math.max(1, this.#options.timeScale ?? 1);
    if (firstMs === undefined) return FIRST_LIMIT_MS * scale;
    return Math.max(MIN_LIMIT_MS * scale, Math.round(LIMIT_FACTOR * firstMs));
  }
}
