/** Sends requests to one replica at a time, and moves to the next when that one fails. */
import { raceAbort } from '../../base/aborted.ts';
import { Definite } from '../../base/operation.ts';
import { DEFINITE } from '../../base/outcomes.ts';
import { RespClient } from '../../cluster/target/resp-client.ts';
import type { Reply } from '../../cluster/wire/resp.ts';
import type { HostPort } from '../server/listen.ts';

const TIMED_OUT = 'The request timed out';
const LOGIN_ERRORS = {
  NOAUTH: 'The password is missing or wrong: pass that of serve() to connect()',
  DENIED:
    'The replica accepts clients only over loopback: pass a password or protectedMode: false to serve()',
};

/** The delay between attempts, in ms. */
export const RETRY_DELAY_MS = 100;

export type RequestArguments = readonly (string | Uint8Array)[];

/** A failed attempt. The error is `Definite` if this attempt had no effect. */
export interface FailedAttempt {
  readonly error: Error;
  /** Whether another attempt would fail in the same way. */
  readonly isPermanent: boolean;
}

export type Attempt = { readonly value: Uint8Array | undefined } | FailedAttempt;

export class FailoverClient {
  readonly #addresses: readonly HostPort[];
  readonly #password: string | undefined;
  #index = 0;
  #connection: Promise<RespClient> | undefined;

  constructor(addresses: readonly HostPort[], password?: string) {
    this.#addresses = addresses;
    this.#password = password;
  }

  /** Sends a request once, and waits for its reply until `signal` aborts. */
  async attempt(args: RequestArguments, signal: AbortSignal): Promise<Attempt> {
    if (signal.aborted) return { error: new Definite(TIMED_OUT), isPermanent: false };
    const address = this.#addresses[this.#index % this.#addresses.length] as HostPort;
    const connection = (this.#connection ??= this.#open(address, signal));
    let isSent = false;
    try {
      const client = await raceAbort(connection, signal);
      isSent = true;
      return this.#toAttempt(await raceAbort(client.request(args), signal), connection);
    } catch (error) {
      this.#failOver(connection);
      const cause = error === signal.reason ? new Error(TIMED_OUT) : (error as Error);
      return { error: isSent ? cause : new Definite(cause.message), isPermanent: false };
    }
  }

  /** Closes the current connection. A later attempt opens one to the next replica. */
  close(): void {
    this.#index++;
    this.#connection?.then((client) => client.close()).catch(() => undefined);
    this.#connection = undefined;
  }

  /** The login is not awaited, because the requests behind a failed one are rejected too. */
  async #open(address: HostPort, signal: AbortSignal): Promise<RespClient> {
    const client = await RespClient.open(address, signal);
    if (this.#password) client.request(['AUTH', 'default', this.#password]).catch(() => {});
    return client;
  }

  #toAttempt(reply: Reply, connection: Promise<RespClient>): Attempt {
    if (reply.type !== 'error') return { value: reply.type === 'bulk' ? reply.value : undefined };
    const { code, message } = reply;
    // Any other error is specific to this replica, which may also close the connection after it.
    if (code !== 'ERR') this.#failOver(connection);
    if (code === 'NOAUTH' || code === 'DENIED')
      return { error: new Definite(LOGIN_ERRORS[code]), isPermanent: true };
    if (!DEFINITE.has(code)) return { error: new Error(message), isPermanent: false };
    return { error: new Definite(message), isPermanent: code === 'ERR' };
  }

  /** Concurrent requests fail together, and only the first of them may move to the next replica. */
  #failOver(failed: Promise<RespClient>): void {
    if (this.#connection === failed) this.close();
  }
}
