/** An HTTP/1.1 client that sends each request at most once and distinguishes an unsent request from a lost response. */
import type { IncomingMessage } from 'node:http';
import { isIPv6, type Socket } from 'node:net';
import {
  advertisedAddress,
  HttpTransport,
  LoginError,
  type NodeInfo,
  redact,
  type TlsSettings,
  Unavailable,
} from '../../src/cluster/target-api.ts';
import { type Address, dialTls } from './dial-tls.ts';

const MAX_REDIRECTS = 5;
const MAX_BODY_MIB = 16;
const EXCERPT_LENGTH = 160;

export interface HttpRequest {
  readonly method: string;
  /** The path and the query. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string | undefined;
  /** Whether a redirect may be followed. The default is true. */
  readonly redirects?: boolean;
}

export class HttpClient {
  readonly #node: NodeInfo;
  readonly #tls: TlsSettings | undefined;
  readonly #transport = new HttpTransport();

  constructor(node: NodeInfo, tls: TlsSettings | undefined) {
    this.#node = node;
    this.#tls = tls;
  }

  /**
   * Resolves when the headers of the response have arrived. Rejects with `Unavailable` if no node received the request.
   * It follows only 307 and 308, which tell the client that the request has yet to be performed, and returns any
   * redirect that it does not follow.
   */
  async send(message: HttpRequest, signal: AbortSignal): Promise<IncomingMessage> {
    let to = advertisedAddress(this.#node);
    let { path } = message;
    for (let redirects = 0; ; redirects++) {
      const response = await this.#sendOnce(to, { ...message, path }, signal);
      const follows = message.redirects !== false && redirects < MAX_REDIRECTS;
      const next = follows ? this.#redirect(response, to, path) : undefined;
      if (next === undefined) return response;
      await readBody(response);
      ({ to, path } = next);
    }
  }

  /** The `Host` header of a request that is not redirected. */
  get host(): string {
    return new URL(this.#origin(advertisedAddress(this.#node))).host;
  }

  close(): void {
    this.#transport.close();
  }

  #sendOnce(to: Address, message: HttpRequest, signal: AbortSignal): Promise<IncomingMessage> {
    const { method, path, body } = message;
    const length = body !== undefined && { 'content-length': Buffer.byteLength(body) };
    const headers = { host: new URL(this.#origin(to)).host, ...message.headers, ...length };
    const open = (): Promise<Socket> =>
      dialTls(this.#node, this.#tls, signal, to).catch(rethrowDialError);
    return this.#transport
      .send({ ...to, method, path, signal, headers }, body, open)
      .catch((error: Error) => {
        const isUnsent = error instanceof Unavailable || error instanceof LoginError;
        throw isUnsent ? error : new Error(`connection lost: ${error.message}`);
      });
  }

  /** Requests carry credentials, so a redirect may lead neither out of the cluster nor to another scheme. */
  #redirect(
    { statusCode, headers: { location } }: IncomingMessage,
    from: Address,
    path: string,
  ): { to: Address; path: string } | undefined {
    if ((statusCode !== 307 && statusCode !== 308) || location === undefined) return undefined;
    const base = this.#origin(from) + path;
    if (!URL.canParse(location, base)) return undefined;
    const url = new URL(location, base);
    const { service, endpoints = [this.#node] } = this.#node;
    const port = Number(url.port || (this.#tls === undefined ? 80 : 443));
    const isAllowed =
      service === undefined
        ? endpoints.some((each) => new URL(this.#origin(each)).origin === url.origin)
        : url.protocol === new URL(base).protocol;
    const to = { host: url.hostname.replace(/^\[(.*)\]$/, '$1'), port };
    return isAllowed ? { to, path: url.pathname + url.search } : undefined;
  }

  #origin({ host, port }: Address): string {
    const scheme = this.#tls === undefined ? 'http' : 'https';
    return `${scheme}://${isIPv6(host) ? `[${host}]` : host}:${port}`;
  }
}

function rethrowDialError(error: NodeJS.ErrnoException): never {
  if (error instanceof LoginError) throw error;
  throw new Unavailable(error.code === 'ECONNREFUSED' ? 'connection refused' : error.message);
}

/** Reads the body of a response. Rejects if the body is incomplete or too large. */
export async function readBody(response: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let length = 0;
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      length += chunk.length;
      if (length > MAX_BODY_MIB * 2 ** 20) break;
      chunks.push(chunk);
    }
  } catch (error) {
    throw new Error(`connection lost: ${(error as Error).message}`);
  }
  if (length > MAX_BODY_MIB * 2 ** 20) throw new Error(`the response exceeds ${MAX_BODY_MIB} MiB`);
  return new TextDecoder().decode(Buffer.concat(chunks));
}

/** Shortens a body for an error message. Secrets are masked first, because a truncated one is no longer recognized. */
export function excerpt(body: string): string {
  const line = redact(body)
    .replaceAll(/[\s\p{Cc}]+/gu, ' ')
    .trim();
  return line.length > EXCERPT_LENGTH ? `${line.slice(0, EXCERPT_LENGTH)}…` : line;
}
