/** Requests to etcd's JSON gateway, and the classification of their errors. */
import type { IncomingMessage } from 'node:http';
import {
  Definite,
  LoginError,
  type NodeInfo,
  type TlsSettings,
  Unavailable,
  type Value,
} from '../../src/cluster/target-api.ts';
import { decodeValue } from '../shared/decode-value.ts';
import { excerpt, HttpClient, readBody } from '../shared/http-client.ts';
import { keyPrefix } from '../shared/key-prefix.ts';

/** The fields of etcd's responses that the target uses. */
export interface EtcdResponse {
  readonly kvs?: readonly KeyValue[] | undefined;
  readonly prev_kv?: KeyValue;
  readonly succeeded?: boolean;
  readonly responses?: readonly { readonly response_range?: EtcdResponse }[];
  readonly leader?: string;
  readonly header?: { readonly member_id: string; readonly revision: string };
  readonly deleted?: string;
  readonly ID?: string;
  readonly member?: EtcdMember;
  readonly members?: readonly EtcdMember[];
}

export interface EtcdMember {
  readonly ID: string;
  readonly peerURLs: readonly string[];
  readonly isLearner?: boolean;
}

interface KeyValue {
  readonly value?: string;
  readonly mod_revision: string;
  readonly version: string;
}

/** A unary error has `message`, and up to etcd 3.5 a copy of it in `error`. A stream nests the message in `error`. */
interface ErrorBody {
  readonly message?: string;
  readonly error?: string | { readonly message?: string };
}

export const LEASE_NOT_FOUND = 'etcdserver: requested lease not found';

/** etcd returns this error before it proposes the request (`processInternalRaftRequestOnce` in `v3_server.go`). */
const OVERLOADED = 'etcdserver: too many requests';

/**
 * The errors that prove that a request had no effect. etcd checks permissions and leases before it applies any part of
 * a request (`apply/auth.go`, `txn/put.go`). "Database space exceeded" is not included, because etcd may apply the
 * write that exceeds the quota.
 */
const REJECTED: ReadonlySet<string> = new Set([
  'etcdserver: permission denied',
  'etcdserver: user name is empty',
  LEASE_NOT_FOUND,
]);

/**
 * etcd checks a token before it proposes a request, and the token's revision before it applies one, so a request that
 * gets one of these errors had no effect.
 */
const STALE_TOKEN = /^(?:etcdserver|auth): (?:invalid auth token|revision .* is old)$/;

/** The certificates and the credentials that a cluster requires. */
export interface Access {
  readonly tls?: TlsSettings | undefined;
  readonly login?: {
    readonly name: string;
    readonly password: string;
    /** The clients of a node share a token, because checking a password takes etcd about 100 ms. */
    readonly tokens: Map<string, string>;
  };
}

/** The connections of one client to a node's gateway. */
export class Gateway {
  readonly node: NodeInfo;
  readonly #login: Access['login'];
  readonly #http: HttpClient;

  constructor(node: NodeInfo, { tls, login }: Access) {
    this.node = node;
    this.#login = login;
    this.#http = new HttpClient(node, tls);
  }

  /** Sends a unary request. Rejects with `Definite` only if the request certainly had no effect. */
  async call(method: string, body: object, signal: AbortSignal): Promise<EtcdResponse> {
    return JSON.parse(await readBody(await this.post(method, body, signal))) as EtcdResponse;
  }

  /** Sends a request, and resolves when the headers of a successful response have arrived. */
  async post(method: string, body: object, signal: AbortSignal): Promise<IncomingMessage> {
    const token = await this.#token(signal);
    return this.#send(method, body, token, signal).catch(async (error: Error) => {
      if (!STALE_TOKEN.test(error.message)) throw error;
      return this.#send(method, body, await this.#token(signal, token), signal);
    });
  }

  close(): void {
    this.#http.close();
  }

  /** Returns a token other than `stale`, or an empty string if the cluster needs none. */
  async #token(signal: AbortSignal, stale?: string): Promise<string> {
    if (this.#login === undefined) return '';
    const { name, password, tokens } = this.#login;
    const id = `${this.node.run}/${this.node.name}`;
    const cached = tokens.get(id);
    if (cached !== undefined && cached !== stale) return cached;
    const token = await this.#send('auth/authenticate', { name, password }, '', signal)
      .then(async (response) => (JSON.parse(await readBody(response)) as { token: string }).token)
      .catch((error: Error) => {
        if (error.message === 'etcdserver: authentication is not enabled') return '';
        const isClassified = error instanceof Definite || error instanceof LoginError;
        throw isClassified ? error : new Unavailable(error.message);
      });
    tokens.set(id, token);
    return token;
  }

  async #send(
    method: string,
    body: object,
    token: string,
    signal: AbortSignal,
  ): Promise<IncomingMessage> {
    const path = `/v3/${method}`;
    const headers = token === '' ? {} : { authorization: token };
    const request = { method: 'POST', path, headers, body: JSON.stringify(body) };
    const response = await this.#http.send(request, signal);
    if (response.statusCode === 200) return response;
    const received = await readBody(response);
    const text = errorMessage(received);
    if (text === undefined)
      throw new Error(
        `HTTP status ${response.statusCode} from ${path} ${excerpt(received)}`.trim(),
      );
    if (text === OVERLOADED) throw new Unavailable(text);
    throw REJECTED.has(text) || STALE_TOKEN.test(text) ? new Definite(text) : new Error(text);
  }
}

/** Sends one unary request on a new connection. */
export function call(
  node: NodeInfo,
  method: string,
  body: object,
  signal: AbortSignal,
  access: Access = {},
): Promise<EtcdResponse> {
  const gateway = new Gateway(node, access);
  return gateway.call(method, body, signal).finally(() => gateway.close());
}

/**
 * Returns what is left of the member's quota, which limits the size of its database file, including old revisions. Before
 * etcd 3.6, only the metrics report the quota.
 */
export async function readFreeQuota(
  node: NodeInfo,
  signal: AbortSignal,
  access: Access,
): Promise<number | undefined> {
  const metric = await readMetrics(node, signal, access);
  const quota = metric('etcd_server_quota_backend_bytes');
  return quota > 0 ? quota - metric('etcd_mvcc_db_total_size_in_bytes') : undefined;
}

/** Returns a function that looks up a metric of the member. A missing one is 0. */
export async function readMetrics(
  node: NodeInfo,
  signal: AbortSignal,
  { tls }: Access = {},
): Promise<(name: string) => number> {
  const http = new HttpClient(node, tls);
  const response = http.send({ method: 'GET', path: '/metrics', headers: {} }, signal);
  const metrics = await response.then(readBody).finally(() => http.close());
  return (name) => Number(new RegExp(`^${name} (.+)`, 'm').exec(metrics)?.[1] ?? 0);
}

function errorMessage(body: string): string | undefined {
  try {
    const { message, error } = JSON.parse(body) as ErrorBody;
    return message ?? (typeof error === 'object' ? error.message : error);
  } catch {
    return undefined;
  }
}

/** Returns the base64-encoded name of a key of the node's run. */
export function keyName(node: NodeInfo, key: number): string {
  return b64(`${keyPrefix(node)}/${key}`);
}

/** Returns the range of all keys of the node's run. It ends at `0`, which follows `/` in ASCII. */
export function runRange(node: NodeInfo): { readonly key: string; readonly range_end: string } {
  return { key: b64(`${keyPrefix(node)}/`), range_end: b64(`${keyPrefix(node)}0`) };
}

/** Decodes the value of the first key in a range response, or returns null if the range is empty. */
export function decodeRange({ kvs }: EtcdResponse): Value {
  const entry = kvs?.[0];
  return entry === undefined
    ? null
    : decodeValue(Buffer.from(entry.value ?? '', 'base64').toString());
}

export function encodeValue(value: Value): string {
  return b64(JSON.stringify(value));
}

export function b64(text: string): string {
  return Buffer.from(text).toString('base64');
}
