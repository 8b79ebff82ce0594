/**
 * The links of a replica: one TCP connection for each pair, dialled by the node with the higher id. Links are
 * supervised here, since after lost packets TCP alone takes seconds to recover. There is a PING each 100 ms; after 400
 * ms of silence the connection is closed and dialled again, at once and then every 250 ms with jitter. Each try ends
 * after 2 s (a stopped process accepts in its kernel but never says HELLO), and of several tries only one gets an AUTH.
 * The accepting side replaces an older connection by a newer one.
 *
 * A node that joins a running cluster has the highest id and so dials all others. They accept every node that knows the
 * secret, whether its id was configured or not.
 */
import { connect, createServer, type Server, type Socket } from 'node:net';
import { Writer } from '../../base/bytes.ts';
import { MAX_NODES, nodeName } from '../../base/node-name.ts';
import type { NodeId, NodeRef } from '../../base/operation.ts';
import { within } from '../../base/within.ts';
import type { Side } from '../../harness/wire/link-control.ts';
import { afterRead } from './after-read.ts';
import { listenOn, type HostPort } from './listen.ts';
import type { Log } from './log.ts';
import {
  type ConnectionEvents,
  type LinkIdentity,
  PeerConnection,
  type Refusal,
} from './peer-connection.ts';

/** Durations in ms, before they are scaled. */
export const LINK_TIMING = { pingMs: 100, silenceMs: 400, redialMs: 250, tryMs: 2000 } as const;
/** The most bytes that may wait for a peer. Frames beyond that are dropped and counted. */
export const MAX_UNSENT_BYTES = 8 * 1024 * 1024;
/** The most connections that have not proved themselves yet. */
const MAX_STRANGERS = 256;
/** A link's buffer is replaced by a small one if it grew beyond this. */
const KEEP_BUFFER_BYTES = 1024 * 1024;

export interface PeerLinksOptions {
  readonly identity: LinkIdentity;
  readonly listen: HostPort | undefined;
  /** Addresses of other nodes, by id. A higher id that is not among them may dial. */
  readonly peers: ReadonlyMap<NodeId, HostPort>;
  readonly timeScale: number;
  readonly log: Log;
  /** A message of the protocol. False: it is none. */
  readonly onFrame: (
    from: NodeRef,
    kind: number,
    bytes: Uint8Array,
    start: number,
    end: number,
  ) => boolean;
}

interface Link {
  readonly id: NodeId;
  /** Absent: a node that joined later and dials by itself. */
  readonly address: HostPort | undefined;
  readonly out: { w: Writer };
  connection: PeerConnection | undefined;
  /** Bytes that the kernel had not taken when `out` was last empty. */
  unsentBytes: number;
  /** Tries under way, and the one of them that got our AUTH. */
  readonly tries: Set<PeerConnection>;
  claimed: PeerConnection | undefined;
  redial: NodeJS.Timeout | undefined;
  upMs: number;
  /** Highest incarnation that proved itself. */
  inc: number;
}

function newLink(id: NodeId, address: HostPort | undefined): Link {
  return {
    id,
    address,
    out: { w: new Writer(64 * 1024) },
    connection: undefined,
    unsentBytes: 0,
    tries: new Set(),
    claimed: undefined,
    redial: undefined,
    upMs: -Infinity,
    inc: 0,
  };
}

export interface LinkCounters {
  framesSent: number;
  framesReceived: number;
  bytesSent: number;
  /** Dropped because the peer took no more, and because there was no link. */
  dropsFull: number;
  dropsDown: number;
  linksMade: number;
  connectionsRefused: number;
}

export class PeerLinks {
  readonly #options: PeerLinksOptions;
  readonly #links = new Map<NodeId, Link>();
  /** Links that were up at least once, by id. */
  readonly #up: (Link | undefined)[] = [];
  readonly #strangers = new Set<PeerConnection>();
  readonly #dirty: Link[] = [];
  readonly #supervisor: NodeJS.Timeout;
  #identity: LinkIdentity;
  #server: Server | undefined;
  #closed = false;
  readonly counters: LinkCounters = {
    framesSent: 0,
    framesReceived: 0,
    bytesSent: 0,
    dropsFull: 0,
    dropsDown: 0,
    linksMade: 0,
    connectionsRefused: 0,
  };

  constructor(options: PeerLinksOptions) {
    this.#options = options;
    this.#identity = options.identity;
    for (const [id, address] of options.peers) this.#links.set(id, newLink(id, address));
    this.#supervisor = setInterval(
      () => afterRead(() => this.#supervise()),
      LINK_TIMING.pingMs * options.timeScale,
    );
  }

  /** Listens and begins to dial. Throws a `UserError` if the port is taken. */
  async open(): Promise<void> {
    if (this.#options.listen !== undefined) {
      const server = createServer((socket) => this.#accept(socket));
      await listenOn(server, this.#options.listen, 'replicas');
      this.#server = server;
    }
    for (const link of this.#links.values()) this.#dial(link);
  }

  /** Port for replicas. */
  get port(): number | undefined {
    const address = this.#server?.address();
    return address !== null && typeof address === 'object' ? address.port : undefined;
  }

  /** The peers to which a link is up. */
  up(): { readonly peer: NodeRef; readonly roundTripUs: number | undefined }[] {
    return [...this.#links.values()].flatMap(({ connection }) =>
      connection?.peer === undefined
        ? []
        : [{ peer: connection.peer, roundTripUs: connection.roundTripUs }],
    );
  }

  /** Puts a whole frame, `bytes[start … end)`, into the buffer of a peer; it leaves at `flush`. */
  send(to: NodeId, bytes: Uint8Array, start: number, end: number): void {
    const link = this.#up[to];
    if (link?.connection === undefined) {
      this.counters.dropsDown++;
      return;
    }
    const { w } = link.out;
    // What the kernel has not taken changes between turns only.
    if (w.length === 0) link.unsentBytes = link.connection.unsentBytes;
    if (w.length + end - start + link.unsentBytes > MAX_UNSENT_BYTES) {
      this.counters.dropsFull++;
      return;
    }
    if (w.length === 0) this.#dirty.push(link);
    w.copy(bytes, start, end);
    this.counters.framesSent++;
  }

  /** Writes once for each peer; called once in each turn of the event loop. */
  flush(): void {
    for (const link of this.#dirty) {
      const { w } = link.out;
      this.counters.bytesSent += w.length;
      link.connection?.send(Buffer.from(w.view()));
      if (w.buffer.length > KEEP_BUFFER_BYTES) link.out.w = new Writer(64 * 1024);
      else w.reset();
    }
    this.#dirty.length = 0;
  }

  /** Gives this node a new incarnation: all links are closed and made again. */
  reidentify(self: NodeRef): void {
    this.#identity = { ...this.#identity, self };
    for (const connection of this.#connections()) connection.close();
  }

  async close(): Promise<void> {
    this.#closed = true;
    clearInterval(this.#supervisor);
    for (const link of this.#links.values()) clearTimeout(link.redial);
    for (const connection of this.#connections()) connection.close();
    const server = this.#server;
    if (server !== undefined) await new Promise((done) => server.close(done));
  }

  #connections(): PeerConnection[] {
    const links = [...this.#links.values()];
    return [
      ...this.#strangers,
      ...links.flatMap((link) => [...link.tries, ...(link.connection ? [link.connection] : [])]),
    ];
  }

  #supervise(): void {
    if (this.#closed) return;
    const silent = performance.now() - LINK_TIMING.silenceMs * this.#options.timeScale;
    for (const { connection, id } of this.#links.values()) {
      if (connection === undefined) continue;
      if (connection.heardMs >= silent) {
        connection.ping();
        continue;
      }
      this.#options.log.debug('link silent', { peer: nodeName(id) });
      connection.close();
    }
  }

  #accept(socket: Socket): void {
    if (this.#strangers.size >= MAX_STRANGERS) {
      this.counters.connectionsRefused++;
      socket.destroy();
      return;
    }
    this.#shakeHands(socket, 'acceptor', this.#strangers, (_, from) => this.#whyNotAccept(from));
  }

  /** @param tries where the connection stands until it is up; that may take so long, and no longer */
  #shakeHands(
    socket: Socket,
    side: Side,
    tries: Set<PeerConnection>,
    hello: ConnectionEvents['hello'],
  ): void {
    const connection = new PeerConnection(socket, side, this.#identity, {
      hello,
      up: (own) => {
        clearTimeout(expiry);
        tries.delete(own);
        const { id } = own.peer as NodeRef;
        // Whoever has proved itself gets a link, though its id was not configured.
        this.#install(
          within(this.#links, id, () => newLink(id, undefined)),
          own,
        );
      },
      frame: (from, kind, bytes, start, end) => this.#onFrame(from, kind, bytes, start, end),
      closed: (own, fault) => {
        clearTimeout(expiry);
        tries.delete(own);
        this.#lost(own, fault);
      },
    });
    tries.add(connection);
    const expiry = setTimeout(
      () => connection.close(),
      LINK_TIMING.tryMs * this.#options.timeScale,
    );
  }

  #whyNotAccept(from: NodeRef): Refusal | undefined {
    if (from.id <= this.#identity.self.id || from.id >= MAX_NODES)
      return { why: `${nodeName(from.id)} has no business to dial here`, fault: true };
    const link = this.#links.get(from.id);
    return link && this.#whyOutdated(link, from);
  }

  #whyOutdated(link: Link, from: NodeRef): Refusal | undefined {
    return from.inc < link.inc
      ? { why: `an earlier life of ${nodeName(from.id)} (${from.inc} < ${link.inc})`, fault: true }
      : undefined;
  }

  /** Starts a try if this side has to dial and has no link, and the timer for the next try. */
  #dial(link: Link): void {
    const { address } = link;
    if (this.#closed || link.id > this.#identity.self.id || address === undefined) return;
    if (link.connection !== undefined) return;
    clearTimeout(link.redial);
    const wait = LINK_TIMING.redialMs * this.#options.timeScale * (0.75 + Math.random() / 2);
    link.redial = setTimeout(() => this.#dial(link), wait);
    if (link.claimed !== undefined) return;
    const socket = connect({ ...address, noDelay: true });
    this.#shakeHands(socket, 'dialler', link.tries, (own, from) =>
      this.#whyNotGoOn(link, own, from),
    );
  }

  #whyNotGoOn(link: Link, own: PeerConnection, from: NodeRef): Refusal | undefined {
    if (from.id !== link.id)
      return {
        why: `${nodeName(from.id)} answers at the address of ${nodeName(link.id)}`,
        fault: true,
      };
    const outdated = this.#whyOutdated(link, from);
    if (outdated !== undefined) return outdated;
    if (link.claimed !== undefined || link.connection !== undefined)
      return { why: 'another try was quicker', fault: false };
    link.claimed = own;
    for (const other of link.tries) if (other !== own) other.close();
    return undefined;
  }

  #install(link: Link, connection: PeerConnection): void {
    const older = link.connection;
    link.connection = connection;
    this.#up[link.id] = link;
    link.claimed = undefined;
    link.out.w.reset();
    const dirty = this.#dirty.indexOf(link);
    if (dirty >= 0) this.#dirty.splice(dirty, 1);
    clearTimeout(link.redial);
    link.upMs = performance.now();
    const peer = connection.peer as NodeRef;
    link.inc = peer.inc;
    this.counters.linksMade++;
    older?.close();
    this.#options.log.debug('link up', { peer: nodeName(peer.id), incarnation: peer.inc });
  }

  #lost(connection: PeerConnection, fault: string | undefined): void {
    const link = connection.peer && this.#links.get(connection.peer.id);
    if (fault !== undefined) {
      this.counters.connectionsRefused++;
      this.#options.log.warn('peer connection closed', {
        remote: connection.remote,
        reason: fault,
      });
    }
    if (link?.claimed === connection) link.claimed = undefined;
    if (link?.connection !== connection) return;
    link.connection = undefined;
    if (fault === undefined) this.#options.log.debug('link down', { peer: nodeName(link.id) });
    // Dials again at once; if the link broke right after it was made, only after a pause.
    const pace = LINK_TIMING.redialMs * this.#options.timeScale;
    if (performance.now() - link.upMs > pace) this.#dial(link);
    else if (!this.#closed) link.redial = setTimeout(() => this.#dial(link), pace);
  }

  #onFrame(from: NodeRef, kind: number, bytes: Uint8Array, start: number, end: number): boolean {
    this.counters.framesReceived++;
    return this.#options.onFrame(from, kind, bytes, start, end);
  }
}
