/** One simulated user of a test: the client that its `connect` returned, and the context of each of its calls. */
import { fromKeys } from '../../base/from-keys.ts';
import { isObject } from '../../base/modules/members.ts';
import { Definite } from '../../base/operation.ts';
import { WorkloadError } from '../../base/client-error.ts';
import type { Cookies, CookieStore } from './cookies.ts';
import { redact, rememberCredentials } from '../../base/secrets.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import type { TlsSettings } from '../../cluster/target/url-target.ts';
import { HttpClient, isHttpFailure, parseBody, resolveUrl } from './http-client.ts';
import type { Network } from './network.ts';
import type { Proxies } from './proxies.ts';
import type { Access, RunContext, HttpError, HttpResponse, Test } from './test.ts';
import { callUserCode } from './user-code.ts';

/** How the clients of each node send HTTP requests. */
export interface Address {
  readonly tls: TlsSettings | undefined;
  /** Returns the URL to which the paths of a node's clients are relative, if they speak HTTP. */
  locate(node: NodeInfo): URL | undefined;
}

/** What all clients of a run share. */
export interface Environment extends Address {
  readonly test: Test;
  readonly network: Network;
  readonly proxies: Proxies;
  /** What `setup` returned, and the cookies that it ended with. */
  readonly shared: { value: unknown; cookies: Cookies };
}

export interface CallOptions<Extra> {
  /** Names the function in errors, as in `the action send`. */
  readonly subject: string;
  readonly signal: AbortSignal;
  /** The further members of the context. */
  readonly extra: Extra;
  /** The default is the client's own cookies. */
  readonly cookies?: CookieStore | undefined;
  /** If it is set, a missing resource yields null, and this receives the error. */
  readonly onMissing?: (error: unknown) => void;
  /** Returns the node for the next request, if it may differ from the client's own. */
  readonly pickNode?: () => NodeInfo | undefined;
}

/** What a call may have changed, which decides whether an HTTP error proves that it had no effect. */
interface Effects {
  /** The requests other than GET and HEAD that have not definitely failed, and any use of a client that hermes cannot see. */
  count: number;
}

const METHODS = ['get', 'post', 'put', 'patch', 'delete'] as const;
const CLOSERS = ['disconnect', '$disconnect', 'close', 'end', 'stop', 'destroy'];
const CONNECT_TIMEOUT_MS = 15_000;

export class UserClient {
  readonly cookies: Cookies;
  readonly #environment: Environment;
  readonly #node: NodeInfo;
  readonly #http: HttpClient;
  readonly #lifetime = new AbortController();
  #client: unknown;

  private constructor(environment: Environment, node: NodeInfo) {
    this.#environment = environment;
    this.#node = node;
    this.cookies = environment.shared.cookies.copy();
    this.#http = new HttpClient(environment.network, environment.tls);
  }

  static async open(environment: Environment, node: NodeInfo): Promise<UserClient> {
    const user = new UserClient(environment, node);
    const access = user.#createAccess(user.#lifetime.signal, { count: 0 }, {});
    const connect = async (): Promise<void> => {
      user.#client = await environment.test.connect?.(access);
      for (const part of listParts(user.#client)) invoke(part, 'on', 'error', ignore);
      // The attempt may have timed out in the meantime.
      if (user.#lifetime.signal.aborted) user.close();
    };
    await callUserCode('connect', AbortSignal.timeout(CONNECT_TIMEOUT_MS), connect).catch(
      (error: unknown) => {
        user.close();
        throw error;
      },
    );
    return user;
  }

  /** Calls one of the test's functions. An error of `http` stays `Definite` only if the call had no other effect. */
  async call<Extra extends object>(
    run: (context: RunContext<unknown> & Extra) => unknown,
    options: CallOptions<Extra>,
  ): Promise<unknown> {
    const { subject, signal, extra } = options;
    const effects: Effects = { count: 0 };
    const rejected = new AbortController();
    const access = this.#createAccess(AbortSignal.any([signal, rejected.signal]), effects, options);
    const client = this.#client;
    const context = {
      ...access,
      setup: this.#environment.shared.value,
      prepared: undefined,
      ...extra,
      get client(): unknown {
        effects.count += 1;
        return client;
      },
    };
    try {
      return await callUserCode(subject, signal, () => run(context));
    } catch (error) {
      if (!(error instanceof Definite)) throw error;
      if (isHttpFailure(error) && effects.count > 0)
        throw new Error(error.message, { cause: error });
      // A branch of the call that is still running must not write after the call has been recorded as failed.
      rejected.abort();
      throw error;
    }
  }

  close(): void {
    this.#lifetime.abort();
    this.#http.close();
    for (const part of listParts(this.#client)) invoke(part, findCloser(part));
    this.#client = undefined;
  }

  #createAccess(
    signal: AbortSignal,
    effects: Effects,
    options: Pick<CallOptions<unknown>, 'cookies' | 'onMissing' | 'pickNode'>,
  ): Access {
    const { network, proxies, locate } = this.#environment;
    const { cookies = this.cookies, onMissing, pickNode } = options;
    const request = async (
      allowsRedirect: boolean,
      name: string,
      path: string,
      body?: unknown,
      headers: Readonly<Record<string, string>> = {},
    ): Promise<HttpResponse> => {
      const method = name.toUpperCase();
      if (method === 'GET' && body !== undefined && body !== null) rejectBody(path);
      const url = resolveUrl(path, locate(pickNode?.() ?? this.#node));
      rememberCredentials(listSentData(url, headers, body), this.#node.run);
      const mayBeDuplicate = proxies.watch(method, url);
      const writes = method === 'GET' || method === 'HEAD' ? 0 : 1;
      effects.count += writes;
      const call = { method, url, body, headers, signal, cookies, allowsRedirect };
      const response = await this.#http.send(call).catch((error: unknown) => {
        const { status, headers: received } = error as HttpError;
        const isAmbiguous = status !== undefined && mayBeDuplicate(error as HttpError);
        if (error instanceof Definite && !isAmbiguous) effects.count -= writes;
        if (onMissing === undefined || status !== 404) throw error;
        onMissing(error);
        return { status, headers: received, body: null };
      });
      // A function may return a token from the body without the name that shows it to be one.
      rememberCredentials(response.body, this.#node.run);
      return response;
    };
    const bindMethod =
      (method: string): Access['http']['get'] =>
      async (...rest) =>
        (await request(false, method, ...rest)).body;
    return {
      http: { ...fromKeys(METHODS, bindMethod), request: (...args) => request(true, ...args) },
      url: (url) => {
        effects.count += 1;
        return network.translate(url);
      },
      service: this.#node.name,
      signal,
    };
  }
}

function rejectBody(path: string): never {
  throw new WorkloadError(
    `http.get('${redact(path)}', …) has a body, which servers ignore.`,
    'The headers are the third argument: http.get(path, undefined, { authorization: … }). Parameters belong in the path.',
  );
}

/** Returns the parts of a request in which a credential has a name. */
function listSentData(url: URL, headers: object, body: unknown): unknown[] {
  const fields = [
    ...url.searchParams,
    ...(body instanceof URLSearchParams || body instanceof FormData ? body : []),
  ];
  const named = fields.map(([name, value]) => ({ [name]: value }));
  const json = typeof body === 'string' ? parseBody(body) : body;
  return [{ password: decodeURIComponent(url.password) }, headers, json, ...named];
}

/** A `connect` that needs several clients returns them in a plain object or an array. */
function listParts(client: unknown): unknown[] {
  if (typeof client !== 'object' || client === null) return [client];
  const isContainer = Array.isArray(client) || Object.getPrototypeOf(client) === Object.prototype;
  return isContainer && findCloser(client) === undefined ? Object.values(client) : [client];
}

function findCloser(client: unknown): string | undefined {
  return CLOSERS.find((name) => typeof getMember(client, name) === 'function');
}

/** Calls a method of a user's client if it exists. Its errors are of no interest, and its result is not awaited. */
function invoke(client: unknown, name: string | undefined, ...args: unknown[]): void {
  const method = name === undefined ? undefined : getMember(client, name);
  if (typeof method === 'function') Promise.try(() => method.apply(client, args)).catch(ignore);
}

/** Some clients, such as those of Knex and postgres.js, are functions with methods. */
function getMember(client: unknown, name: string): unknown {
  return isObject(client) || typeof client === 'function' ? Reflect.get(client, name) : undefined;
}

function ignore(): void {}
