/** Relays the connections of processes, by replacing the local ports in their `env` with its own. */
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import type { NodeName } from '../../../base/operation.ts';
import type { Address } from '../../../cluster/driver.ts';
import { LOOPBACK, portOf } from '../../../cluster/ports.ts';
import type { PreparedCluster } from '../../../cluster/runtime.ts';
import type { Target } from '../../../cluster/target.ts';
import type { NodeInfo } from '../../../cluster/target/node-info.ts';
import { getSpec, withSpec } from '../../../cluster/target/target-spec.ts';
import { LOCALHOST } from '../../test-file/network.ts';
import { isListening } from '../../test-file/processes/readiness.ts';
import type { Route } from './link.ts';
import type { Relay, RelayOptions } from './relay.ts';
import { rewriteEnv } from './rewrite-env.ts';

const SOCKET_OPTIONS = { noDelay: true, allowHalfOpen: true };
const PROBE_MS = 1000;
/** A variable with such a name says where the process listens, or where others reach it. */
const OWN_ADDRESS = /(?:^|_)(?:LISTEN|BIND|ORIGINS?|PUBLIC|ADVERTISED?)(?:_|$)/;

export class ProcessRelay implements Relay {
  readonly #options: RelayOptions;
  readonly #groups: readonly (readonly NodeName[])[];
  readonly #servers: Server[] = [];
  /** For each service, the variables that lead to the relay. */
  readonly #variables = new Map<NodeName, Record<string, string>>();
  #base!: Target;

  constructor(options: RelayOptions, groups: readonly (readonly NodeName[])[]) {
    this.#options = options;
    this.#groups = groups;
  }

  wrapTarget(base: Target): Target {
    this.#base = base;
    const program: NonNullable<Target['program']> = (node, start) => {
      const original = (base.program as NonNullable<Target['program']>)(node, start);
      return { ...original, env: { ...original.env, ...this.#variables.get(node.name) } };
    };
    return withSpec({ ...base, program }, getSpec(base));
  }

  async open(cluster: PreparedCluster): Promise<boolean> {
    const nodes = await cluster.listNodes();
    for (const node of nodes.filter(({ name }) => this.#options.services.includes(name)))
      await this.#openFor(node, nodes);
    return this.#servers.length > 0;
  }

  close(): void {
    for (const server of this.#servers) server.close();
  }

  async #openFor(node: NodeInfo, all: readonly NodeInfo[]): Promise<void> {
    const { env = {} } = this.#base.program?.(node, { bootstrap: true, founders: [] }) ?? {};
    const outbound = Object.fromEntries(
      Object.entries(env).filter(([name]) => !OWN_ADDRESS.test(name)),
    );
    const group = this.#groups.find((each) => each.includes(node.name)) ?? [];
    const ownPorts = all.map(({ port }) => port);
    const found = new Map<string, Address>();
    rewriteEnv(
      outbound,
      ownPorts,
      (port, host) => void found.set(`${host}:${port}`, { host, port }),
    );
    const relayed = new Map<string, number>();
    for (const [address, { host, port }] of found) {
      const peer = all.find((each) => each.port === port)?.name;
      // The process may be about to listen on a port that nothing listens on yet.
      const isDependency =
        peer === undefined
          ? await isListening(port, AbortSignal.timeout(PROBE_MS), host)
          : !group.includes(peer);
      const route = { from: node.name, to: peer ?? `${LOCALHOST}:${port}` };
      if (isDependency) relayed.set(address, await this.#listen(route, { host, port }));
    }
    this.#variables.set(
      node.name,
      rewriteEnv(outbound, ownPorts, (port, host) => relayed.get(`${host}:${port}`)),
    );
  }

  async #listen(route: Route, to: Address): Promise<number> {
    const accept = (client: Socket): void => {
      const server = connect({ ...SOCKET_OPTIONS, ...to });
      for (const socket of [client, server]) socket.unref();
      this.#options.onConnection(route, client, server);
    };
    const ipv4 = createServer(SOCKET_OPTIONS, accept);
    const ipv6 = createServer(SOCKET_OPTIONS, accept);
    this.#servers.push(ipv4, ipv6);
    await once(ipv4.listen(0, LOOPBACK).unref(), 'listening');
    // A client may resolve `localhost` to either address, if the machine has both.
    const isTaken = await once(ipv6.listen(portOf(ipv4), '::1').unref(), 'listening').then(
      () => false,
      ({ code }: NodeJS.ErrnoException) => code === 'EADDRINUSE',
    );
    return isTaken ? this.#listen(route, to) : portOf(ipv4);
  }
}
