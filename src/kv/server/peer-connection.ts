/**
 * One TCP connection between two replicas: a HELLO, AUTH and INTRO handshake, followed by frames in both directions and
 * PING and PONG. It reports when it is up and when it closes. `peer-links.ts` decides which side dials and which of
 * several connections is used.
 */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import { Socket } from 'node:net';
import { Reader, type Writer } from '../../base/bytes.ts';
import { utf8Text } from '../../base/encodings.ts';
import { nodeName } from '../../base/node-name.ts';
import type { NodeRef } from '../../base/operation.ts';
import {
  FrameReader,
  LINK_KIND,
  MAX_FRAME_BYTES,
  PROTOCOL_KIND,
} from '../../cluster/wire/frames.ts';
import {
  authFrame,
  type Hello,
  helloFrame,
  INTRO_MARK,
  introFrame,
  NONCE_BYTES,
  pingFrame,
  pongFrame,
  proofInput,
  readAuth,
  readHello,
  readPing,
  type Side,
} from '../../cluster/wire/link-control.ts';
import { Channel, newSendBuffer } from './channel.ts';
import { MAX_MESSAGE_BYTES, Reassembler } from './fragments.ts';
import type { HostPort } from './listen.ts';
import { RetransmissionFilter } from './retransmission-filter.ts';
import { SendQueue } from './send-queue.ts';

/** The cluster name and secret that both ends must share, and the identity of this end. */
export interface LinkIdentity {
  readonly cluster: string;
  readonly self: NodeRef;
  readonly secret: Uint8Array;
  /** See `Protocol.sharedSettings`. */
  readonly settings?: string | undefined;
}

export interface ConnectionEvents {
  /** Handles a HELLO from this cluster. Returns the reason for rejecting the connection, or undefined to accept it. */
  hello(connection: PeerConnection, from: NodeRef): Rejection | undefined;
  /** Returns the text of the INTRO for an authenticated peer. */
  introduce(to: NodeRef): string;
  /** Handles the INTRO of an authenticated peer. Returns the reason for rejecting it. */
  admit(from: NodeRef, introduction: string): string | undefined;
  /** Called when the handshake is complete. */
  up(connection: PeerConnection): void;
  /** Delivers a protocol message. Returns false if it cannot be decoded. */
  frame(from: NodeRef, kind: number, bytes: Uint8Array, start: number, end: number): boolean;
  /** Is offered the frames before `frame`, and returns the offset after those that it has consumed. */
  readonly frames?: ((from: NodeRef, bytes: Uint8Array, at: number) => number) | undefined;
  /** Called exactly once when the connection closes. `fault` is set if the peer violated the protocol. */
  closed(connection: PeerConnection, fault: string | undefined): void;
}

/**
 * The reason for rejecting a peer connection. `fault` is true for an error that should be logged, and false if the
 * connection was merely redundant.
 */
export interface Rejection {
  readonly why: string;
  readonly fault: boolean;
}

/** The maximum frame size before authentication, so that an unauthenticated peer cannot exhaust memory. */
const HANDSHAKE_BYTES = 1024;
/** The maximum size of a send buffer that is kept for reuse. */
const MAX_RETAINED_BUFFER_BYTES = 1024 * 1024;

export class PeerConnection {
  readonly side: Side;
  /** The peer's address, which a destroyed socket no longer reports. */
  readonly remote: string;
  /** The error of the socket, if that closed the connection. */
  error: string | undefined;
  readonly #queue = new SendQueue();
  readonly retransmissions = new RetransmissionFilter(this.#queue);
  readonly #fragments = new Reassembler();
  /** The frames that the next `flush` writes. */
  #out: Writer = newSendBuffer();
  readonly #channel: Channel;
  readonly #socket: Socket;
  readonly #identity: LinkIdentity;
  readonly #events: ConnectionEvents;
  readonly #localHello: Hello;
  readonly #reader: FrameReader;
  #remoteHello: Hello | undefined;
  #state: 'hello' | 'auth' | 'intro' | 'up' | 'closed' = 'hello';
  #fault: string | undefined;
  /**
   * The time at which data was last received, in ms on the `performance.now` clock, which clock faults do not affect.
   */
  lastReceivedMs = performance.now();
  /** The round-trip time of the last PING, in µs. */
  roundTripUs: number | undefined;

  constructor(
    source: Socket | HostPort,
    side: Side,
    identity: LinkIdentity,
    events: ConnectionEvents,
  ) {
    this.remote =
      source instanceof Socket
        ? `${source.remoteAddress ?? '?'}:${source.remotePort ?? '?'}`
        : `${source.host}:${source.port}`;
    this.#channel = new Channel(source, (chunk) => this.#data(chunk));
    const socket = (this.#socket = this.#channel.socket);
    this.side = side;
    this.#identity = identity;
    this.#events = events;
    this.#localHello = {
      cluster: identity.cluster,
      from: identity.self,
      nonce: Buffer.concat([INTRO_MARK, randomBytes(NONCE_BYTES - INTRO_MARK.length)]),
      settings: identity.settings,
    };
    this.#reader = new FrameReader((kind, bytes, start, end) => {
      if (kind >= PROTOCOL_KIND && this.#state === 'up') this.#onMessage(kind, bytes, start, end);
      else this.#frame(kind, bytes, start, end);
    }, HANDSHAKE_BYTES);
    socket.on('error', (error: NodeJS.ErrnoException) => {
      this.error = error.code;
      this.close();
    });
    socket.on('close', () => this.close());
    if (side === 'dialler')
      socket.on('connect', () => void socket.write(helloFrame(this.#localHello)));
  }

  /** The peer's identity from its HELLO. It is authenticated only once `isUp` is true. */
  get peer(): NodeRef | undefined {
    return this.#remoteHello?.from;
  }

  get isUp(): boolean {
    return this.#state === 'up';
  }

  send(bytes: Uint8Array): void {
    this.#socket.write(bytes);
  }

  /**
   * Buffers protocol frames until the next `flush`. Urgent ones bypass flow control. Returns false if they were dropped
   * because too much is waiting.
   */
  enqueue(frames: DataView, length: number, isUrgent: boolean): boolean {
    if (isUrgent || this.#queue.tryReserve(length)) {
      this.#out.copy(frames, 0, length);
      return true;
    }
    return this.#queue.push(new Uint8Array(frames.buffer, frames.byteOffset, length));
  }

  /** Writes as many of the buffered frames as flow control allows. */
  flush(): void {
    this.#queue.drain(this.#out);
    while (this.#queue.needsPing) {
      this.#appendPing();
      this.#queue.drain(this.#out);
    }
    if (this.#out.length > 0) this.#out = this.#channel.flush(this.#out, MAX_RETAINED_BUFFER_BYTES);
  }

  /** Sends a PING. It must be called at regular intervals, which are the ticks of flow control. */
  ping(intervalMs: number): void {
    this.#queue.tick(intervalMs * 1000);
    this.retransmissions.tick();
    this.#appendPing();
    this.flush();
  }

  #appendPing(): void {
    const stamp = readStamp();
    this.#queue.onPing(stamp);
    this.#out.raw(pingFrame(stamp));
  }

  close(): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.#reader.stop();
    this.#socket.destroy();
    this.#events.closed(this, this.#fault);
  }

  #fail(fault: string): void {
    this.#fault = fault;
    this.close();
  }

  #data(piece: Uint8Array): void {
    this.lastReceivedMs = performance.now();
    if (!this.#reader.push(piece)) this.#fail('invalid frame');
  }

  #frame(kind: number, bytes: Uint8Array, start: number, end: number): void {
    switch (this.#state) {
      case 'hello':
        return this.#onHello(kind === LINK_KIND.hello ? readHello(bytes, start, end) : undefined);
      case 'auth':
        return this.#onAuth(kind === LINK_KIND.auth ? readAuth(bytes, start, end) : undefined);
      case 'intro':
        if (kind !== LINK_KIND.intro) return this.#fail('invalid handshake: expected INTRO');
        return this.#admit(utf8Text(bytes.subarray(start, end)));
      case 'up':
        return this.#onFrame(kind, bytes, start, end);
      case 'closed':
    }
  }

  #onHello(hello: Hello | undefined): void {
    if (hello === undefined) return this.#fail('invalid handshake: expected HELLO');
    if (hello.cluster !== this.#identity.cluster)
      return this.#fail(
        `a replica of another cluster ("${hello.cluster.replace(/[^ -~]/g, '?')}")`,
      );
    this.#remoteHello = hello;
    const rejection = this.#events.hello(this, hello.from);
    if (rejection !== undefined) return rejection.fault ? this.#fail(rejection.why) : this.close();
    this.#state = 'auth';
    this.send(
      this.side === 'dialler'
        ? authFrame(this.#proof('dialler', hello))
        : helloFrame(this.#localHello),
    );
  }

  #onAuth(proof: Uint8Array | undefined): void {
    const hello = this.#remoteHello as Hello;
    const remoteSide = this.side === 'dialler' ? 'acceptor' : 'dialler';
    if (proof === undefined) return this.#fail('invalid handshake: expected AUTH');
    if (!timingSafeEqual(proof, this.#proof(remoteSide, hello)))
      return this.#fail('authentication failed: wrong cluster secret');
    if (this.side === 'acceptor') this.send(authFrame(this.#proof('acceptor', hello)));
    // The settings are compared last, so that they are authenticated and both sides report a difference.
    if (hello.settings !== this.#localHello.settings)
      return this.#fail(describeMismatch(this.#localHello, hello));
    this.#state = 'intro';
    this.send(introFrame(this.#events.introduce(hello.from)));
  }

  #admit(introduction: string): void {
    const hello = this.#remoteHello as Hello;
    const problem = this.#events.admit(hello.from, introduction);
    if (problem !== undefined) return this.#fail(problem);
    this.#state = 'up';
    this.#reader.limit(MAX_FRAME_BYTES);
    const { frames } = this.#events;
    this.#reader.onFrames = frames && ((bytes, at) => frames(hello.from, bytes, at));
    this.ping(0);
    this.#events.up(this);
  }

  #onMessage(kind: number, bytes: Uint8Array, start: number, end: number): void {
    if (!this.#events.frame((this.#remoteHello as Hello).from, kind, bytes, start, end))
      this.#fail(`invalid frame of kind ${kind}`);
  }

  #onFrame(kind: number, bytes: Uint8Array, start: number, end: number): void {
    if (kind === LINK_KIND.fragment) return this.#onFragment(new Reader(bytes, start, end));
    const stamp =
      kind === LINK_KIND.ping || kind === LINK_KIND.pong ? readPing(bytes, start, end) : undefined;
    if (stamp === undefined) return this.#fail(`invalid frame of kind ${kind}`);
    if (kind === LINK_KIND.ping) this.#out.raw(pongFrame(stamp));
    else {
      this.roundTripUs = Math.max(0, readStamp() - stamp);
      this.#queue.onPong(stamp, readStamp());
    }
    this.flush();
  }

  #onFragment(r: Reader): void {
    const frames = this.#fragments.add(r);
    if (frames === 'incomplete') return;
    const reader = new FrameReader((...frame) => this.#onMessage(...frame), MAX_MESSAGE_BYTES);
    if (frames === 'invalid' || !reader.push(frames)) this.#fail('invalid fragment');
  }

  #proof(side: Side, remoteHello: Hello): Uint8Array {
    const [dialler, acceptor] =
      this.side === 'dialler' ? [this.#localHello, remoteHello] : [remoteHello, this.#localHello];
    return createHmac('sha256', this.#identity.secret)
      .update(proofInput(side, dialler, acceptor))
      .digest();
  }
}

function readStamp(): number {
  return Math.floor(performance.now() * 1000);
}

function describeMismatch(local: Hello, remote: Hello): string {
  const describe = ({ from, settings }: Hello): string =>
    `${nodeName(from.id)} has ${settings ?? 'the defaults'}`;
  return `the protocol options differ: ${describe(remote)}, but ${describe(local)}; start all replicas with the same --option values`;
}
