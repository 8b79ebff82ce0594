/** Locks on a single Redis primary, as Redis documents them: a key with a random value and an expiry time. */
import { randomUUID } from 'node:crypto';
import { Definite, type Op, type Outcome } from '../../src/cluster/target-api.ts';
import { type Commands, flattenReply, request, type RunCommands } from './operations.ts';

const TTL_MS = 3_000;
const RENEWAL_INTERVAL_MS = 500;

/**
 * The locks of one client. If a lock expires before it is renewed, the client loses it without being notified.
 * Comparisons use WATCH instead of the documented Lua script, which would stay in the server's script cache.
 */
export class RedisLocks {
  readonly #run: RunCommands;
  readonly #owner = randomUUID();
  readonly #renewals = new Map<string, NodeJS.Timeout>();
  /** Commands run one after another, because a renewal shares the connection and its transaction state. */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(closed: Promise<void>, run: RunCommands) {
    this.#run = run;
    void closed.then(() => this.#renewals.forEach((timer) => clearInterval(timer)));
  }

  /**
   * Acquires or releases a lock. Throws `Definite('held')` if another client holds it, and `Definite('not held')` if a
   * release finds that the lock was lost.
   */
  async invoke(key: string, { f }: Op): Promise<Outcome> {
    await this.#enqueue((client) =>
      f === 'acquire' ? this.#acquire(client, key) : this.#release(client, key),
    );
    return { type: 'ok', value: null };
  }

  async #acquire(client: Commands, key: string): Promise<void> {
    const reply = await request(client, ['SET', key, this.#owner, 'NX', 'PX', `${TTL_MS}`]);
    if (reply.type !== 'simple') throw new Definite('held');
    const renew = (): void =>
      void this.#enqueue((current) =>
        this.#ifOwned(current, key, ['PEXPIRE', key, `${TTL_MS}`]),
      ).catch(() => {});
    clearInterval(this.#renewals.get(key));
    this.#renewals.set(key, setInterval(renew, RENEWAL_INTERVAL_MS).unref());
  }

  async #release(client: Commands, key: string): Promise<void> {
    clearInterval(this.#renewals.get(key));
    this.#renewals.delete(key);
    if (!(await this.#ifOwned(client, key, ['DEL', key]))) throw new Definite('not held');
  }

  /** Executes a command if this client owns the lock, and returns whether it did. */
  async #ifOwned(client: Commands, key: string, command: readonly string[]): Promise<boolean> {
    await request(client, ['WATCH', key]);
    const [owner] = flattenReply(await request(client, ['GET', key]));
    if (owner !== this.#owner) {
      await request(client, ['UNWATCH']);
      return false;
    }
    await request(client, ['MULTI']);
    await request(client, command);
    return flattenReply(await request(client, ['EXEC']))[0] === '1';
  }

  #enqueue<T>(action: (client: Commands) => Promise<T>): Promise<T> {
    const result = this.#queue.then(() => this.#run(action));
    this.#queue = result.catch(() => {});
    return result;
  }
}

export function isLockOperation({ f }: Op): boolean {
  return f === 'acquire' || f === 'release';
}
