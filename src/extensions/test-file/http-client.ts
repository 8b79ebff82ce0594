/** The HTTP client of a test. It never resends a request, and tells the errors that had no effect from the others. */
import { addAbortListener, once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { isIP, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { WorkloadError } from '../../base/client-error.ts';
import { Definite } from '../../base/operation.ts';
import { HttpTransport } from '../../cluster/target/http-transport.ts';
import type { TlsSettings } from '../../cluster/target/url-target.ts';
import type { CookieStore } from './cookies.ts';
import { encodeBody } from './http-body.ts';
import type { Network } from './network.ts';
import type { HttpResponse } from './test.ts';

export interface HttpRequest {
  readonly method: string;
  readonly url: URL;
  readonly body: unknown;
  readonly headers: Readonly<Record<string, string>>;
  readonly signal: AbortSignal;
  readonly cookies?: CookieStore | undefined;
  /** Whether a redirect is a response like any other, instead of an error. */
  readonly allowsRedirect?: boolean;
}

const MAX_RESPONSE_BYTES = 16 * 2 ** 20;
/** This is below the clients' timeout, so that a host that does not respond causes a definite failure. */
const DIAL_TIMEOUT_MS = 3000;
/** After a timeout or a cancellation, the server may still apply the request. */
const INDETERMINATE_STATUSES: ReadonlySet<number> = new Set([408, 499]);

/** The errors that `http` has thrown, each with the method and path of its request. */
const ownErrors = new WeakMap<object, string>();
/** The request that was in flight at each timeout, whose error comes from a signal instead of from `http`. */
const abortedRequests = new WeakMap<object, string>();

/** Returns whether `http` threw the error, as opposed to the test's own code. */
export function isHttpFailure(thrown: unknown): boolean {
  return thrown instanceof Error && ownErrors.has(thrown);
}

export function findRequestLine(error: Error): string | undefined {
  return ownErrors.get(error) ?? abortedRequests.get(error);
}

export class HttpClient {
  readonly #network: Network;
  readonly #tls: TlsSettings | undefined;
  /** The connections stay open, so that simultaneous requests are not spread out by their handshakes. */
  readonly #transport = new HttpTransport();

  constructor(network: Network, tls: TlsSettings | undefined) {
    this.#network = network;
    this.#tls = tls;
  }

  /** Throws `Definite` if no connection could be opened, and for a 4xx status other than 408 and 499. */
  async send(call: HttpRequest): Promise<HttpResponse> {
    const line = `${call.method} ${call.url.pathname}`;
    using _ = addAbortListener(call.signal, () =>
      abortedRequests.set(Object(call.signal.reason), line),
    );
    try {
      const response = await this.#exchange(call);
      call.cookies?.store(this.#toCookieUrl(call.url), response.headers['set-cookie']);
      const body = await readBody(response);
      const { statusCode: status = 0, headers } = response;
      const whole = { status, headers, body };
      if (status >= 200 && status < (call.allowsRedirect ? 400 : 300)) return whole;
      const isRejection = status >= 400 && status < 500 && !INDETERMINATE_STATUSES.has(status);
      throw Object.assign(new (isRejection ? Definite : Error)(`HTTP ${status}`), whole);
    } catch (error) {
      if (error instanceof Error && !(error instanceof WorkloadError)) ownErrors.set(error, line);
      throw error;
    }
  }

  close(): void {
    this.#transport.close();
  }

  #toCookieUrl(url: URL): string {
    // A service that expects a proxy to terminate TLS sets secure cookies over plain HTTP.
    return `https://${this.#network.nameSite(url)}${url.pathname}`;
  }

  async #exchange({
    method,
    url,
    body,
    headers,
    signal,
    cookies,
  }: HttpRequest): Promise<IncomingMessage> {
    const { type, bytes } = await encodeBody(body, headers);
    const { username, password } = url;
    const hasCookie = Object.keys(headers).some((name) => /^cookie$/i.test(name));
    const cookie = hasCookie ? undefined : cookies?.read(this.#toCookieUrl(url));
    const options = {
      method,
      signal,
      path: url.pathname + url.search,
      // This only selects the pool of connections.
      host: url.origin,
      headers: {
        host: this.#network.nameHost(url),
        ...(cookie && { cookie }),
        accept: 'application/json, */*;q=0.5',
        ...(bytes !== undefined && { 'content-length': Buffer.byteLength(bytes) }),
        ...headers,
        ...(type && { 'content-type': type }),
      },
      ...(username + password !== '' && { auth: decodeURIComponent(`${username}:${password}`) }),
    };
    return this.#transport.send(options, bytes, () => this.#open(url));
  }

  async #open({ protocol, hostname, port }: URL): Promise<Socket> {
    const isTls = protocol === 'https:';
    const host = hostname.replaceAll(/^\[|\]$/g, '');
    const signal = AbortSignal.timeout(DIAL_TIMEOUT_MS);
    const to = { host, port: Number(port) || (isTls ? 443 : 80) };
    const socket = await this.#network.connect(to, signal);
    if (!isTls) return socket;
    const name = isIP(host) === 0 ? { servername: host } : { host };
    const secure = connectTls({ ...this.#tls, ...name, socket });
    await once(secure, 'secureConnect', { signal }).catch((error: unknown) => {
      socket.destroy();
      throw error;
    });
    return secure;
  }
}

/** Resolves a path or a full URL. A path continues that of `base`, and gets its credentials and parameters. */
export function resolveUrl(path: string, base: URL | undefined): URL {
  if (/^https?:\/\//i.test(path)) return new URL(path);
  if (base === undefined)
    throw new WorkloadError(
      'http needs a full URL, because the test has no HTTP address.',
      "Give the test its \"processes\" or an address such as 'http://localhost:3000', or write http.get('http://api:8080/orders').",
    );
  const url = new URL(`${base.pathname.replace(/\/$/, '')}/${path.replace(/^\/+/, '')}`, base);
  for (const [name, value] of base.searchParams) url.searchParams.append(name, value);
  return url;
}

async function readBody(response: IncomingMessage): Promise<unknown> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > MAX_RESPONSE_BYTES) throw new Error('the response is larger than 16 MiB');
    chunks.push(chunk);
  }
  return parseBody(Buffer.concat(chunks).toString());
}

/** Many servers send JSON without declaring it, so every body that parses counts as JSON. */
export function parseBody(text: string): unknown {
  try {
    return text === '' ? null : JSON.parse(text, keepLongIntegers);
  } catch {
    return text;
  }
}

/** A number cannot hold a 64-bit id exactly, so such an integer stays the text that the service sent. */
function keepLongIntegers(
  _: string,
  value: unknown,
  context?: { readonly source?: string },
): unknown {
  const { source = '' } = context ?? {};
  return /^-?\d+$/.test(source) && !Number.isSafeInteger(value) ? source : value;
}
