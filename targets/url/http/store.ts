/** Sends the requests of a template to one node. */
import { isDeepStrictEqual } from 'node:util';
import {
  Definite,
  type NodeInfo,
  type Op,
  rememberSecrets,
  type UrlSettings,
  type Value,
} from '../../../src/cluster/target-api.ts';
import { asDefinite } from '../../shared/as-definite.ts';
import { HttpClient, readBody } from '../../shared/http-client.ts';
import { keyPrefix } from '../../shared/key-prefix.ts';
import { buildRequest, type HttpResponse, interpret, selectVersion } from './exchange.ts';
import type { Entry, EntryName, Template } from './template.ts';

type Key = number | string;

export interface Arguments {
  readonly key: Key;
  readonly value: Value;
  readonly expected?: Value;
  readonly version?: string;
}

export class Store {
  readonly #node: NodeInfo;
  readonly #settings: UrlSettings;
  readonly #template: Template;
  readonly #keys: Set<Key>;
  readonly #client: HttpClient;
  readonly #authorization: Readonly<Record<string, string>> = {};

  /** The store adds every key that it uses to `keys`. */
  constructor(node: NodeInfo, settings: UrlSettings, template: Template, keys: Set<Key>) {
    this.#keys = keys;
    this.#node = node;
    this.#settings = settings;
    this.#template = template;
    this.#client = new HttpClient(node, settings.tls);
    const { user, password } = settings;
    if (user === undefined && password === undefined) return;
    const SECRET = Buffer.from(`${user ?? ''}:${password ?? ''}`).toString('base64');
    rememberSecrets({ SECRET });
    this.#authorization = { authorization: `Basic ${SECRET}` };
  }

  async invoke(
    { f, key, value }: Omit<Op, 'key'> & { key: Key },
    signal: AbortSignal,
  ): Promise<Value | undefined> {
    this.#keys.add(key);
    const [expected, next] = f === 'cas' ? (value as readonly [Value, Value]) : [null, value];
    // No text stands for an absent key: a store would compare it with the value, or take an empty one as no condition.
    const name = f === 'cas' && expected === null ? 'create' : (f as EntryName);
    const entry = this.#getEntry(name);
    const args = { key, value: next, expected };
    if (!entry.isVersioned) return interpret(entry, await this.send(entry, args, signal));
    const current = await this.#readVersion(key, signal).catch(asDefinite);
    if (f === 'cas' && !isDeepStrictEqual(current?.value, expected)) throw new Definite('mismatch');
    if (current === undefined && f === 'delete') return undefined;
    const update = current === undefined ? this.#getEntry('create') : entry;
    const response = await this.send(update, { ...args, version: current?.version ?? '' }, signal);
    // Another version does not imply another value, so this failure is not a mismatch.
    return interpret(update, response, 'conflict');
  }

  async send(entry: Entry, args: Arguments, signal: AbortSignal): Promise<HttpResponse> {
    const key = `${keyPrefix(this.#node)}_${args.key}`;
    const request = buildRequest(entry, { ...args, key }, this.#template.variables);
    const headers = { ...this.#authorization, ...request.headers };
    const path = this.#resolve(request.path);
    const { redirects } = this.#template;
    const response = await this.#client.send({ ...request, path, headers, redirects }, signal);
    return {
      status: response.statusCode ?? 0,
      headers: response.headers,
      body: await readBody(response),
    };
  }

  async close(): Promise<void> {
    this.#client.close();
  }

  #getEntry(name: EntryName): Entry {
    const entry = this.#template.entries[name];
    if (entry === undefined) throw new Definite(`the template has no "${name}" entry`);
    return entry;
  }

  /** Resolves with undefined if the key is absent. */
  async #readVersion(
    key: Key,
    signal: AbortSignal,
  ): Promise<{ value: Value; version: string } | undefined> {
    const entry = this.#getEntry('read');
    const response = await this.send(entry, { key, value: null }, signal);
    const value = interpret(entry, response) ?? null;
    return value === null ? undefined : { value, version: selectVersion(entry, response) };
  }

  /** Adds the path and the parameters of the URL, and percent-encodes what the template left unencoded. */
  #resolve(path: string): string {
    const prefix = encodeURI(`/${this.#settings.path}`).replace(/\/$/, '');
    const { pathname, search } = new URL(`http://host${prefix}${path}`);
    const extra = new URLSearchParams(this.#settings.parameters).toString();
    return pathname + search + (extra && `${search === '' ? '?' : '&'}${extra}`);
  }
}
