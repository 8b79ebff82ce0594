/** Lets a test's code reach the services of the system by their names. */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { WorkloadError } from '../../base/client-error.ts';
import type { NodeName } from '../../base/operation.ts';
import { redactAddresses, rememberSecrets } from '../../base/secrets.ts';
import { LOOPBACK } from '../../cluster/ports.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import { findDefaultPort, type HostPort } from '../../cluster/target/address.ts';
import { dial } from '../../cluster/target/dial.ts';
import { abortAfter, waitUntil } from '../../base/timers.ts';

/** A process may listen on the loopback address of either IPv4 or IPv6, and may reject any other name in a `Host` header. */
export const LOCALHOST = 'localhost';

const URL_PARTS = /^((?:([a-z][\w+.:-]*):\/\/)?(?:[^/?]*@)?)([^/?#]+)(.*)$/is;
/** The logins without a password to which the cluster's password belongs. */
const ADMINISTRATOR = /\/\/(?:postgres|root)@$/;
const DIAL_TIMEOUT_MS = 5000;
/** A service that only the test's own client uses may still be starting when the others are ready. */
const FIRST_DIAL_MS = 8000;
const RETRY_MS = 100;

export class Network {
  /** The nodes that a fault has killed. A forwarded port would accept a connection to one, and then reset it. */
  readonly down = new Set<NodeName>();
  readonly #nodes: readonly NodeInfo[];
  readonly #forwarders = new Map<string, Promise<Server>>();
  readonly #areProcesses: boolean;
  /** Each connection, with the host that it leads to. */
  readonly #sockets = new Map<Socket, string | undefined>();
  readonly #closed = new AbortController();

  constructor(nodes: readonly NodeInfo[], areProcesses = false) {
    this.#nodes = nodes;
    this.#areProcesses = areProcesses;
  }

  /** Opens a connection. If it rejects, nothing was sent. */
  async connect(to: HostPort, signal: AbortSignal): Promise<Socket> {
    this.#closed.signal.throwIfAborted();
    const [first] = this.#nodes as [NodeInfo];
    const node = first.service ? undefined : this.#nodes.find(({ name }) => name === to.host);
    if (node !== undefined && this.down.has(node.name))
      throw new Error(`connect ECONNREFUSED ${node.name}`);
    const address = this.#findProcess(to.host) ?? (node ? locate(node, to.port) : to);
    const socket = await dial(first, signal, address).catch((error: NodeJS.ErrnoException) => {
      const isRefused = error.code === 'ECONNREFUSED' && this.#findProcess(to.host) !== undefined;
      throw isRefused ? new Error(`connect ECONNREFUSED ${to.host}`) : error;
    });
    return this.#track(socket, to.host);
  }

  /** Returns the `Host` header for a URL. */
  nameHost({ host, hostname }: URL): string {
    const process = this.#findProcess(hostname);
    return process === undefined ? host : format(process);
  }

  /** Returns the same name for all services that share the clients, as a load balancer in front of them would have. */
  nameSite({ hostname }: URL): string {
    const isEndpoint = this.#nodes.some((node) => listHosts(node).includes(hostname));
    return isEndpoint ? LOCALHOST : hostname;
  }

  /** Resets the clients' connections to these services, and returns their number. */
  reset(services: readonly NodeName[]): number {
    const endpoints = this.#nodes.filter(({ name }) => services.includes(name));
    const hosts = [...services, ...endpoints.flatMap(({ service }) => service?.host ?? [])];
    const sockets = [...this.#sockets].filter(([, host = '']) => hosts.includes(host));
    const error = Object.assign(new Error('read ECONNRESET'), { code: 'ECONNRESET' });
    for (const [socket] of sockets) socket.destroy(error);
    return sockets.length;
  }

  /** Replaces each host of a URL with an address that a client on this machine can connect to. */
  async translate(url: string): Promise<string> {
    const shown = redactAddresses(url);
    const [, start = '', scheme = '', hosts = '', rest = ''] = URL_PARTS.exec(url) ?? [];
    const translated = hosts.split(',').map(async (text) => {
      const [, host = '', digits] = /^(.*?)(?::(\d+))?$/.exec(text) ?? [];
      const node = this.#nodes.find(({ name }) => name === host);
      const port = digits === undefined ? findDefaultPort(scheme) : Number(digits);
      if (this.#findProcess(host)) return format(await this.#forward({ host, port: 0 }));
      if (this.#nodes[0]?.service === undefined)
        return node === undefined ? text : format(locate(node, port));
      const known = port ?? node?.service?.port;
      if (known === undefined)
        throw new WorkloadError(`url("${shown}") needs a port.`, 'Give the port in the container.');
      return format(await this.#forward({ host, port: known }));
    });
    return `${this.#addPassword(start, hosts)}${(await Promise.all(translated)).join(',')}${rest}`;
  }

  /** Closes every connection, including those of clients that the test left open. */
  close(): void {
    this.#closed.abort(new Error('the run has ended'));
    for (const forwarder of this.#forwarders.values())
      forwarder.then((server) => server.close(), ignore);
    for (const socket of this.#sockets.keys()) socket.destroy();
  }

  /** A test cannot know the random password of its cluster. `start` is the part of a URL before its hosts. */
  #addPassword(start: string, hosts: string): string {
    const passwords = hosts
      .split(',')
      .map((text) => this.#nodes.find(({ name }) => name === text.split(':')[0])?.password);
    const [password] = passwords;
    if (password === undefined || passwords.includes(undefined) || !ADMINISTRATOR.test(start))
      return start;
    // Another process may have started the cluster.
    rememberSecrets({ PASSWORD: password });
    return `${start.slice(0, -1)}:${encodeURIComponent(password)}@`;
  }

  #findProcess(name: string): HostPort | undefined {
    const places = this.#areProcesses ? this.#nodes[0]?.places : undefined;
    const port = places?.find((place) => place.name === name)?.ports['client'];
    return port === undefined ? undefined : { host: LOCALHOST, port };
  }

  async #forward(to: HostPort): Promise<HostPort> {
    const server = await this.#forwarders.getOrInsertComputed(format(to), () => this.#listen(to));
    return { host: LOOPBACK, port: (server.address() as AddressInfo).port };
  }

  async #listen(to: HostPort): Promise<Server> {
    await this.#awaitService(to);
    this.#closed.signal.throwIfAborted();
    const server = createServer({ noDelay: true }, (client) => {
      this.#track(client);
      this.connect(to, AbortSignal.timeout(DIAL_TIMEOUT_MS)).then(
        (service) => join(client, service),
        () => client.resetAndDestroy(),
      );
    });
    await once(server.listen(0, LOOPBACK).unref(), 'listening');
    return server;
  }

  async #awaitService(to: HostPort): Promise<void> {
    const signal = AbortSignal.any([abortAfter(FIRST_DIAL_MS), this.#closed.signal]);
    const accepts = async (): Promise<boolean> =>
      (await this.connect(to, signal).catch(ignore))?.destroy() !== undefined;
    await waitUntil(accepts, { intervalMs: RETRY_MS, signal });
  }

  #track(socket: Socket, host?: string): Socket {
    this.#sockets.set(socket, host);
    return socket.on('error', ignore).once('close', () => this.#sockets.delete(socket));
  }
}

/** A target's node has ports of hermes's choosing, so any port that is not one of its own means the client port. */
function locate({ name, host, port, places }: NodeInfo, requested: number | undefined): HostPort {
  const own = Object.values(places?.find((place) => place.name === name)?.ports ?? {});
  return { host, port: own.find((each) => each === requested) ?? port };
}

function listHosts({ name, host, service }: NodeInfo): string[] {
  return [name, service?.host ?? host];
}

function join(a: Socket, b: Socket): void {
  if (a.destroyed) return void b.destroy();
  a.pipe(b).pipe(a);
  a.once('close', () => b.destroySoon());
  b.once('close', () => a.destroySoon());
}

function format({ host, port }: HostPort): string {
  return `${host}:${port}`;
}

function ignore(): void {}
