/** Relays the connections of a Compose project's services, through an agent in the network of each (`inside/agent.ts`). */
import { once } from 'node:events';
import { performServerHandshake, type ServerHttp2Stream } from 'node:http2';
import { connect, type Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { INSIDE } from '../../../cluster/docker/inside-paths.ts';
import { toDuplex } from '../../../cluster/docker/tunnel.ts';
import type { PreparedCluster, PreparedNode } from '../../../cluster/runtime.ts';
import {
  AGENT_GROUP,
  type AgentMessage,
  HEADER,
  RESET_TRAILERS,
  SESSION_OPTIONS,
} from './agent-protocol.ts';
import type { Relay, RelayOptions } from './relay.ts';
import type { Resettable } from './reset.ts';

const AGENT = `${INSIDE.source}/extensions/steps/relay/inside/agent.js`;

export class ComposeRelay implements Relay {
  readonly #options: RelayOptions;
  readonly #sockets: Socket[] = [];
  #isClosed = false;

  constructor(options: RelayOptions) {
    this.#options = options;
  }

  async open(cluster: PreparedCluster): Promise<boolean> {
    const nodes = await cluster.listNodes();
    // Services that share a network stack are indistinguishable, so their steps are attributed to the first.
    const stacks = Map.groupBy(nodes, ({ addresses }) => addresses.join());
    if (stacks.size < 2) return false;
    const relayed = [...stacks.values()].flatMap(
      (stack) => stack.find(({ name }) => this.#options.services.includes(name)) ?? [],
    );
    const results = await Promise.allSettled(
      relayed.map((node) => this.#startAgent(cluster, node, nodes)),
    );
    const failure = results.find((result) => result.status === 'rejected');
    if (failure === undefined) return true;
    this.close();
    throw failure.reason;
  }

  /** An agent removes its rules when its input ends. */
  close(): void {
    this.#isClosed = true;
    for (const socket of this.#sockets) socket.end().unref();
  }

  async #startAgent(
    cluster: PreparedCluster,
    { name: from, addresses: own }: PreparedNode,
    all: readonly PreparedNode[],
  ): Promise<void> {
    const peers = new Map(
      all.flatMap(({ name, addresses }) => addresses.map((each) => [each, name])),
    );
    const argv = [INSIDE.node, AGENT, ...[...peers.keys()].filter((each) => !own.includes(each))];
    const socket = connect(await cluster.spawn(from, argv, AGENT_GROUP));
    this.#sockets.push(socket);
    await once(socket, 'connect');
    const session = performServerHandshake(toDuplex(socket, socket), SESSION_OPTIONS);
    const ready = Promise.withResolvers<void>();
    const clients = new Map<number, Duplex>();
    session.on('error', () => {});
    session.on('stream', (stream, headers) => {
      stream.on('error', () => {}).respond({ ':status': 200 }, { waitForTrailers: true });
      const message = JSON.parse(String(headers[HEADER])) as AgentMessage;
      if (message.type === 'ready') return ready.resolve();
      if (message.type === 'error') return ready.reject(new Error(message.text));
      if (message.type === 'client') return void clients.set(message.id, withoutResets(stream));
      const route = { from, to: peers.get(message.host) ?? message.host };
      this.#options.onConnection(route, clients.get(message.id) as Duplex, withoutResets(stream));
      clients.delete(message.id);
    });
    socket
      .on('error', () => {})
      .once('close', () => ready.reject(new Error('the relay could not be started')));
    await ready.promise;
    socket.once('close', () => {
      if (!this.#isClosed) this.#options.onLost(`the relay of ${from} exited`);
    });
  }
}

/** HTTP/2 treats frequent resets as an attack, so a stream is destroyed by ending it and discarding its input. */
function withoutResets(stream: ServerHttp2Stream): Resettable {
  let trailers = {};
  const duplex = new Duplex({
    read: () => void stream.resume(),
    write: (chunk: Buffer, _, done) => {
      if (stream.writable) stream.write(chunk, () => done());
      else done();
    },
    final(done) {
      stream.end();
      done();
    },
    destroy(_, done) {
      stream.end().resume();
      done(null);
    },
  });
  stream.on('data', (chunk: Buffer) => {
    if (!duplex.destroyed && !duplex.push(chunk)) stream.pause();
  });
  stream.once('end', () => duplex.push(null)).once('close', () => duplex.end().push(null));
  // Node sends no frame of headers for empty trailers.
  stream.once('wantTrailers', () => stream.sendTrailers(trailers));
  const resetAndDestroy = (): void => {
    trailers = RESET_TRAILERS;
    duplex.destroy();
  };
  return Object.assign(duplex, { resetAndDestroy });
}
