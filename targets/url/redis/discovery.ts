/** Logs in to the servers behind a Redis URL, and finds the primary among them. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  advertisedAddress,
  closeOnFailure,
  type Endpoint,
  LoginError,
  type NodeInfo,
  RespClient,
  type RespReply,
  type UrlSettings,
} from '../../../src/cluster/target-api.ts';
import { flattenReply, request } from '../../redis/operations.ts';
import { type Address, dialTls } from '../../shared/dial-tls.ts';
import { keyPrefix } from '../../shared/key-prefix.ts';
import { parseRedirection, Primary } from './primary.ts';

/** How long the client's own node has to lead it to the primary before the other nodes are asked too. */
const HEAD_START_MS = 300;
/** A sentinel names a server, and a member of Redis Cluster may name another with MOVED. */
const MAX_REFERRALS = 2;
/** The login to a distant node takes several round trips. The timeout of the operation still applies. */
const IMPORTER_TIMEOUT_MS = 10_000;
const LOGIN_REJECTED = /^(?:WRONGPASS|NOAUTH|NOPERM|DENIED|ERR invalid password)/;

/** An open connection and the role of its server. A referrer, such as a sentinel, names the primary. */
export type Server = { readonly client: RespClient } & (
  | { readonly role: 'primary' }
  | { readonly role: 'replica'; readonly link: string | undefined }
  | { readonly role: 'referrer'; readonly primary: Address }
);

/** The hash tag puts all keys of the run into one slot of Redis Cluster, so that they have a single primary. */
export function keyName(node: NodeInfo, key: number | string): string {
  return `${keyPrefix(node)}:{slot}:${key}`;
}

export class Discovery {
  readonly #node: NodeInfo;
  readonly #settings: UrlSettings;

  constructor(node: NodeInfo, settings: UrlSettings) {
    this.#node = node;
    this.#settings = settings;
  }

  /**
   * Connects to the primary. The client's own node is asked first, so that during a partition the clients see the
   * views of both sides.
   */
  async primary(signal: AbortSignal): Promise<Primary> {
    const found = new AbortController();
    const searching = AbortSignal.any([signal, found.signal]);
    const own = this.#primaryFrom(this.#node, searching);
    const headStart = Promise.race([own, sleep(HEAD_START_MS)]).catch(() => {});
    const others = (this.#node.endpoints ?? []).filter(({ name }) => name !== this.#node.name);
    const attempts = [
      own,
      ...others.map(async (other) => {
        if ((await headStart) !== undefined) throw new Error('the search has ended');
        return this.#primaryFrom(other, searching);
      }),
    ];
    const winner = await Promise.any(attempts).catch(({ errors }: AggregateError) => {
      const reasons = new Set((errors as Error[]).map(({ message }) => message));
      throw (
        (errors as Error[]).find((error) => error instanceof LoginError) ??
        new Error(`no primary was found (${[...reasons].join('; ')})`)
      );
    });
    found.abort();
    for (const attempt of attempts)
      attempt.then((client) => client === winner || client.close()).catch(() => {});
    return winner;
  }

  /** Connects to an addressed node, or to an address that it named. */
  async open(via: Endpoint, signal: AbortSignal, to = advertisedAddress(via)): Promise<Server> {
    const attempt = async (askRole: boolean): Promise<Server | undefined> => {
      const client = RespClient.from(await dialTls(via, this.#settings.tls, signal, to));
      return closeOnFailure(client, signal, () => this.#handshake(client, to, askRole));
    };
    // Some proxies close the connection when they receive a command that they do not support.
    return (await attempt(true)) ?? ((await attempt(false)) as Server);
  }

  async #primaryFrom(via: Endpoint, signal: AbortSignal): Promise<Primary> {
    let to = advertisedAddress(via);
    for (let referrals = 0; ; referrals++) {
      const server = await this.open(via, signal, to);
      if (server.role === 'primary')
        return new Primary(server.client, async ({ host, port }) => {
          const importer = { host: host || to.host, port };
          return (await this.open(via, AbortSignal.timeout(IMPORTER_TIMEOUT_MS), importer)).client;
        });
      server.client.close();
      if (server.role === 'replica' || referrals === MAX_REFERRALS)
        throw new Error(`${to.host}:${to.port} is not the primary`);
      to = server.primary;
    }
  }

  /** Returns undefined if the server closed the connection in response to ROLE. */
  async #handshake(client: RespClient, to: Address, askRole: boolean): Promise<Server | undefined> {
    const { user, password, path: database } = this.#settings;
    const credentials = user === undefined ? [password ?? ''] : [user, password ?? ''];
    const login = (user ?? password) ? await client.request(['AUTH', ...credentials]) : undefined;
    const roleReply = askRole ? await client.request(['ROLE']).catch(() => null) : undefined;
    if (roleReply === null) return undefined;
    const [role, ...details] = roleReply === undefined ? [] : flattenReply(roleReply);
    // A sentinel that requires no password rejects AUTH, but responds to commands.
    if (role === 'sentinel')
      return { client, role: 'referrer', primary: await this.#askSentinel(client, details) };
    checkLogin(login, to);
    if (Number(database) !== 0) {
      const reply = await client.request(['SELECT', database]);
      checkLogin(reply, to, /^(?:NOAUTH|NOPERM|ERR)/);
      if (reply.type === 'error') throw new Error(errorText(reply));
    }
    // If ROLE is unsupported or forbidden, a write that changes nothing tells a primary from a replica.
    const probe = [role === undefined ? 'DEL' : 'EXISTS', keyName(this.#node, 'absent')];
    const reply = await client.request(probe);
    checkLogin(reply, to);
    const owner = parseRedirection(reply, 'MOVED');
    if (owner !== undefined)
      return { client, role: 'referrer', primary: { ...owner, host: owner.host || to.host } };
    // Only the owner of a migrating slot responds with ASK.
    const error = parseRedirection(reply, 'ASK') === undefined ? errorText(reply) : '';
    if (error !== '' && !error.startsWith('READONLY')) throw new Error(error);
    const isPrimary = error === '' && role !== 'slave';
    return isPrimary ? { client, role: 'primary' } : { client, role: 'replica', link: details[2] };
  }

  async #askSentinel(client: RespClient, monitored: readonly string[]): Promise<Address> {
    const [only, second] = monitored;
    if (only === undefined) throw new Error('the sentinel monitors no primary');
    const { master = second === undefined ? only : '' } = this.#settings.parameters;
    if (!monitored.includes(master))
      throw new LoginError(
        `the sentinel monitors ${monitored.join(', ')}${master && `, but not ${master}`}.`,
        `Choose a primary in the URL, as in ?master=${only}.`,
      );
    const reply = await request(client, ['SENTINEL', 'GET-MASTER-ADDR-BY-NAME', master]);
    const [host, port] = flattenReply(reply);
    if (host === undefined) throw new Error(`the sentinel knows no address for ${master}`);
    return { host, port: Number(port) };
  }
}

function checkLogin(reply: RespReply | undefined, to: Address, rejected = LOGIN_REJECTED): void {
  const error = errorText(reply);
  if (!rejected.test(error)) return;
  throw new LoginError(
    `${to.host}:${to.port} rejected the login: ${error.replace(/\.$/, '')}.`,
    'Check the user, password and database in the URL, or set REDISCLI_AUTH. The user needs access to the keys hermes_*.',
  );
}

function errorText(reply: RespReply | undefined): string {
  return reply?.type === 'error' ? `${reply.code} ${reply.message}` : '';
}
