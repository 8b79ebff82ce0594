/**
 * Implements the link proxy. Every directed link between two nodes has a listener that connects to the real peer. Link
 * and message faults are applied to the traffic frame by frame.
 *
 * A connection from `a` to `b` carries the links `a → b` and `b → a`. While they are cut, new connections are refused
 * and a close on one side is hidden from the other, as in a real partition.
 */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import type { NodeName } from '../../base/operation.ts';
import type { Injection, Link } from '../../nemesis/fault.ts';
import type { FrameFormat } from '../wire/frames.ts';
import { Direction } from './direction.ts';
import { onLink } from '../../nemesis/kinds.ts';
import { activate, count, type ActiveEffect } from '../../nemesis/link-effects.ts';

/** How the proxy reaches a peer: at an address, optionally from a given source, or through a function that connects. */
export type Route =
  | { readonly host: string; readonly port: number; readonly source: string | undefined }
  | (() => Socket);

interface Connection {
  readonly from: NodeName;
  readonly to: NodeName;
  readonly incoming: Socket;
  readonly outgoing: Socket;
  readonly directions: readonly Direction[];
  /** Whether one side has closed during a partition and the other must not learn of it yet. */
  halfClosed: boolean;
}

export class LinkProxy {
  readonly #format: FrameFormat | undefined;
  readonly #servers = new Map<string, Server>();
  /** The effects on each directed link. Each list is shared with the link's `Direction` objects. */
  readonly #effects = new Map<string, ActiveEffect[]>();
  readonly #faults = new Map<
    number,
    { links: readonly Link[]; counters: Record<string, number> }
  >();
  readonly #connections = new Set<Connection>();

  /** If `format` is undefined, the links carry unframed bytes, and a cut stalls them instead of dropping frames. */
  constructor(format: FrameFormat | undefined) {
    this.#format = format;
  }

  /** Opens the listener through which `from` reaches `to`, and returns its port. */
  async listen(
    from: NodeName,
    to: NodeName,
    host: string,
    route: Route,
    port = 0,
  ): Promise<number> {
    const server = createServer({ noDelay: true }, (incoming) =>
      this.#accept(from, to, incoming, route),
    );
    await once(server.listen({ host, port }), 'listening');
    this.#servers.set(linkName(from, to), server);
    return (server.address() as AddressInfo).port;
  }

  /** Applies a fault. Returns false if the proxy does not handle this kind. The id must not be active already. */
  apply(fault: Injection): boolean {
    const counters: Record<string, number> = {};
    let applied = false;
    for (const [from, to] of fault.links) {
      const effect = onLink(fault, from, to)?.frames;
      if (effect === undefined) continue;
      applied = true;
      this.#effectsOn(from, to).push(activate(fault, effect, [from, to], counters));
    }
    if (!applied) return false;
    this.#faults.set(fault.id, { links: fault.links, counters });
    this.#refresh();
    return true;
  }

  /** Returns a fault's counters so far, such as `framesLost` and `connectionsRefused`. */
  counters(id: number): Readonly<Record<string, number>> {
    return { ...this.#faults.get(id)?.counters };
  }

  /** Heals a fault, closes the connections that it left half-open, and returns its final counters. */
  undo(id: number): Readonly<Record<string, number>> {
    const fault = this.#faults.get(id);
    for (const [from, to] of fault?.links ?? []) {
      const list = this.#effectsOn(from, to);
      for (let i = list.length - 1; i >= 0; i--) if (list[i]?.id === id) list.splice(i, 1);
    }
    this.#faults.delete(id);
    this.#refresh();
    for (const connection of this.#connections)
      if (connection.halfClosed && this.#cutBetween(connection.from, connection.to) === undefined)
        this.#destroy(connection);
    return { ...fault?.counters };
  }

  /** Resets the connections between the ends of these links and returns their number. */
  disconnect(links: readonly Link[]): number {
    const affected = [...this.#connections].filter(({ from, to }) =>
      links.some(([a, b]) => (a === from && b === to) || (a === to && b === from)),
    );
    for (const connection of affected) this.#destroy(connection);
    return affected.length;
  }

  /** Closes the listeners and connections of a removed node. */
  forget(node: NodeName): void {
    for (const connection of [...this.#connections])
      if (connection.from === node || connection.to === node) this.#destroy(connection);
    for (const [name, server] of this.#servers) {
      if (!name.split('>').includes(node)) continue;
      server.close();
      this.#servers.delete(name);
    }
  }

  close(): void {
    for (const server of this.#servers.values()) server.close();
    for (const connection of this.#connections) this.#destroy(connection);
  }

  #effectsOn(from: NodeName, to: NodeName): ActiveEffect[] {
    return this.#effects.getOrInsertComputed(linkName(from, to), (): ActiveEffect[] => []);
  }

  #refresh(): void {
    for (const { directions } of this.#connections)
      for (const direction of directions) direction.refresh();
  }

  #cutBetween(a: NodeName, b: NodeName): ActiveEffect | undefined {
    return [...this.#effectsOn(a, b), ...this.#effectsOn(b, a)].find(
      ({ effect }) => effect.kind === 'cut',
    );
  }

  #accept(from: NodeName, to: NodeName, incoming: Socket, route: Route): void {
    incoming.on('error', ignore);
    const cut = this.#cutBetween(from, to);
    if (cut !== undefined) {
      count(cut, 'connectionsRefused');
      reset(incoming);
      return;
    }
    const outgoing = dial(route);
    outgoing.on('error', ignore);
    const directions = [
      new Direction(incoming, outgoing, this.#effectsOn(from, to), this.#format),
      new Direction(outgoing, incoming, this.#effectsOn(to, from), this.#format),
    ];
    const connection = { from, to, incoming, outgoing, directions, halfClosed: false };
    this.#connections.add(connection);
    incoming.on('close', (hadError) => this.#onClose(connection, outgoing, hadError));
    outgoing.on('close', (hadError) => this.#onClose(connection, incoming, hadError));
  }

  /** Propagates a close to the other side. After a graceful close, the other side first receives all pending data. */
  #onClose(connection: Connection, other: Socket, hadError: boolean): void {
    const cut = this.#cutBetween(connection.from, connection.to) !== undefined;
    if (other.destroyed || (hadError && !cut)) this.#destroy(connection);
    else if (cut) connection.halfClosed = true;
    else connection.directions[other === connection.outgoing ? 0 : 1]?.end();
  }

  #destroy(connection: Connection): void {
    this.#connections.delete(connection);
    for (const direction of connection.directions) direction.close();
    for (const socket of [connection.incoming, connection.outgoing]) reset(socket);
  }
}

function dial(route: Route): Socket {
  if (typeof route === 'function') return route();
  const { host, port, source } = route;
  const from = source === undefined ? {} : { localAddress: source };
  return connect({ host, port, noDelay: true, ...from });
}

function linkName(from: NodeName, to: NodeName): string {
  return `${from}>${to}`;
}

/** Closes a connection immediately, with a reset if it is an open TCP connection. */
function reset(socket: Socket): void {
  const isTcp = socket.remoteFamily !== undefined;
  // Node leaks a socket that is reset while it shuts down.
  if (socket.connecting || socket.destroyed || socket.writableEnded || !isTcp) socket.destroy();
  else socket.resetAndDestroy();
}

/** Socket errors need no handling, because a `close` event always follows. */
function ignore(): void {}
