import { Agent, type ClientRequestArgs, type IncomingMessage, request } from 'node:http';
import type { Socket } from 'node:net';
import { describeError } from '../../base/client-error.ts';
import { Definite } from '../../base/operation.ts';
import { LoginError } from './login-error.ts';

/** An agent passes the options of a request to `createConnection`, so each request can supply its own way to dial. */
interface DialOptions extends ClientRequestArgs {
  readonly open: () => Promise<Socket>;
}

/** Sends each HTTP/1.1 request at most once, over connections that stay open for each `host` and `port`. */
export class HttpTransport {
  readonly #agent = new Agent({ keepAlive: true });

  constructor() {
    this.#agent.createConnection = (options, done) =>
      void (options as DialOptions).open().then(
        (socket) => done?.(null, socket),
        (error: unknown) => done?.(toUnsentError(error), undefined as never),
      );
  }

  /**
   * Resolves when the headers of the response have arrived. If `open` fails, the request was never sent, and this rejects
   * with `Definite` or a `LoginError`. After any other error, the server may have received it.
   */
  send(
    options: ClientRequestArgs,
    body: string | Uint8Array | undefined,
    open: () => Promise<Socket>,
  ): Promise<IncomingMessage> {
    const dialOptions: DialOptions = { ...options, agent: this.#agent, open };
    // A malformed request throws at once, so that it is not taken for a lost connection.
    const sent = request(dialOptions);
    return new Promise((resolve, reject) => {
      sent
        .on('response', resolve)
        .on('error', reject)
        .on('close', () => reject(new Error('connection closed')))
        .end(body);
    });
  }

  close(): void {
    this.#agent.destroy();
  }
}

function toUnsentError(error: unknown): Error {
  return error instanceof LoginError || error instanceof Definite
    ? error
    : new Definite(describeError(error));
}
