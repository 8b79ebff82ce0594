/** Runs commands on the primary, and follows Redis Cluster's ASK redirections while the run's slot migrates. */
import { type RespClient, type RespReply, Unavailable } from '../../../src/cluster/target-api.ts';
import type { Commands } from '../../redis/operations.ts';
import type { Address } from '../../shared/dial-tls.ts';

/** Returns the address in a redirection of the given type. The host is empty if it is that of the responding server. */
export function parseRedirection(reply: RespReply, type: 'MOVED' | 'ASK'): Address | undefined {
  if (reply.type !== 'error' || reply.code !== type) return undefined;
  const [, host = '', port] = /^\d+ (.*):(\d+)$/.exec(reply.message) ?? [];
  return port === undefined ? undefined : { host, port: Number(port) };
}

class Redirection extends Error {
  readonly to: Address;

  constructor(to: Address) {
    super('ASK');
    this.to = to;
  }
}

export class Primary {
  readonly closed: Promise<void>;
  readonly #owner: RespClient;
  readonly #open: (to: Address) => Promise<RespClient>;
  #importer: RespClient | undefined;

  constructor(owner: RespClient, open: (to: Address) => Promise<RespClient>) {
    this.#owner = owner;
    this.#open = open;
    this.closed = owner.closed;
  }

  /**
   * Runs commands that concern one key and write at most once, at their end. After ASK they have had no effect, so all
   * of them run again on the importing node.
   */
  async run<T>(use: (commands: Commands) => Promise<T>): Promise<T> {
    try {
      return await use(this.#commands((args) => this.#askOwner(args)));
    } catch (error) {
      if (!(error instanceof Redirection)) throw error;
      // The redirection may have interrupted a transaction. DISCARD fails harmlessly if it did not.
      await Promise.all([this.#owner.request(['DISCARD']), this.#owner.request(['UNWATCH'])]);
      this.#importer ??= await this.#openImporter(error.to);
      return use(this.#commands(withAsking(this.#importer)));
    }
  }

  close(): void {
    this.#owner.close();
  }

  async #openImporter(to: Address): Promise<RespClient> {
    const importer = await this.#open(to).catch((error: Error) => {
      throw new Unavailable(`cannot follow ASK: ${error.message}`);
    });
    void Promise.race([this.closed, importer.closed]).then(() =>
      [this, importer].forEach((each) => each.close()),
    );
    return importer;
  }

  #commands(request: Commands['request']): Commands {
    return { request, close: () => this.close() };
  }

  async #askOwner(args: readonly string[]): Promise<RespReply> {
    const reply = await this.#owner.request(args);
    const to = parseRedirection(reply, 'ASK');
    if (to !== undefined) throw new Redirection(to);
    return reply;
  }
}

/** ASKING applies to the next command, or to the whole transaction if that command is MULTI. */
function withAsking(importer: RespClient): Commands['request'] {
  let isInTransaction = false;
  return async (args) => {
    if (!isInTransaction) await importer.request(['ASKING']);
    isInTransaction = args[0] === 'MULTI' || (isInTransaction && args[0] !== 'EXEC');
    return importer.request(args);
  };
}
