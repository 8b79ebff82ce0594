/**
 * One relayed connection from a service to a dependency. It can only delay its bytes or close, as a network can, and never
 * reorders or changes them.
 */
import type { Duplex } from 'node:stream';
import type { NodeName } from '../../../base/operation.ts';
import { joinRequests, type Reply, type Request } from '../wire/decoder.ts';
import { Wire } from '../wire/wire.ts';

export interface Route {
  readonly from: NodeName;
  /** A service, or the address of a dependency that hermes has not started. */
  readonly to: string;
}

/** The requests that a service sends to a dependency at once, together with their replies. */
export interface Step {
  readonly link: Link;
  readonly requests: readonly Request[];
  /** Their combination. */
  readonly request: Request;
  readonly replies: Reply[];
  unanswered: number;
  /** Whether it made a change permanent. It is known once the step has been answered. */
  isDurable: boolean;
}

/** The methods are called before the chunk is forwarded, and so can hold it. */
export interface LinkListener {
  onRequest(step: Step, chunk: Buffer): void;
  onReply(step: Step, chunk: Buffer): void;
  onClose(link: Link): void;
}

/** A held direction keeps reading up to this much, which shows the requests that wait behind the held one. */
const MAX_HELD_BYTES = 2 ** 20;

export class Link {
  readonly route: Route;
  readonly requests: Direction;
  readonly replies: Direction;
  inTransaction = false;
  readonly #wire = new Wire();
  readonly #sockets: readonly Duplex[];
  readonly #unanswered: Step[] = [];
  #hasWritten = false;

  constructor(route: Route, client: Duplex, server: Duplex, listener: LinkListener) {
    this.route = route;
    this.#sockets = [client, server];
    this.requests = new Direction(client, server, (chunk) => this.#takeRequest(chunk, listener));
    this.replies = new Direction(server, client, (chunk) => this.#takeReply(chunk, listener));
    client.once('close', () => listener.onClose(this));
  }

  get isEncrypted(): boolean {
    return this.#wire.isEncrypted;
  }

  /** Closes both sides, and discards what is being held. */
  break(): void {
    for (const direction of [this.requests, this.replies]) direction.discard();
    for (const socket of this.#sockets) socket.destroy();
  }

  #takeRequest(chunk: Buffer, listener: LinkListener): void {
    const requests = this.#wire.request(chunk);
    if (requests.length === 0) return;
    const request = joinRequests(requests);
    const step = {
      link: this,
      requests,
      request,
      replies: [],
      unanswered: requests.length,
      isDurable: false,
    };
    this.#unanswered.push(step);
    if (request.kind !== 'control') listener.onRequest(step, chunk);
  }

  #takeReply(chunk: Buffer, listener: LinkListener): void {
    for (const reply of this.#wire.reply(chunk)) {
      const step = this.#unanswered[0] as Step;
      const request = step.requests[step.replies.length] as Request;
      step.replies.push(reply);
      if (this.#followTransaction(request, reply)) step.isDurable = true;
      if (--step.unanswered > 0) continue;
      this.#unanswered.shift();
      if (step.request.kind !== 'control') listener.onReply(step, chunk);
    }
  }

  /** Returns whether the request has made a change permanent. */
  #followTransaction({ kind }: Request, reply: Reply): boolean {
    const hasSucceeded = reply.isError !== true && kind !== 'rollback';
    const hasWritten = this.#hasWritten || (kind === 'write' && hasSucceeded);
    this.inTransaction = reply.inTransaction ?? this.inTransaction;
    this.#hasWritten = hasWritten && this.inTransaction;
    return !this.inTransaction && (reply.isDurable ?? (hasWritten && hasSucceeded));
  }
}

class Direction {
  readonly #source: Duplex;
  readonly #sink: Duplex;
  /** The chunks that are being held, if the direction is. */
  #held: Buffer[] | undefined;
  #heldBytes = 0;
  #state: 'open' | 'ended' | 'closed' = 'open';

  constructor(source: Duplex, sink: Duplex, inspect: (chunk: Buffer) => void) {
    this.#source = source;
    this.#sink = sink;
    source.on('error', () => {});
    source.on('data', (chunk: Buffer) => {
      inspect(chunk);
      this.#forward(chunk);
    });
    source.once('end', () => this.#finish('ended')).once('close', () => this.#finish('closed'));
    // A sink that has closed never drains, and a peer that is blocked in a write would not notice the close.
    sink.on('drain', () => source.resume()).once('close', () => source.resume());
  }

  get isHeld(): boolean {
    return this.#held !== undefined;
  }

  hold(): void {
    this.#held ??= [];
  }

  release(): void {
    const chunks = this.#held ?? [];
    this.discard();
    this.#source.resume();
    for (const chunk of chunks) this.#forward(chunk);
    if (this.#state !== 'open') this.#finish(this.#state);
  }

  discard(): void {
    this.#held = undefined;
    this.#heldBytes = 0;
  }

  #forward(chunk: Buffer): void {
    if (this.#held !== undefined) {
      this.#held.push(chunk);
      this.#heldBytes += chunk.length;
      if (this.#heldBytes > MAX_HELD_BYTES) this.#source.pause();
    } else if (this.#sink.writable && !this.#sink.write(chunk)) this.#source.pause();
  }

  /** A peer that has only ended its side may still receive. One that has closed takes the other side with it. */
  #finish(state: 'ended' | 'closed'): void {
    const sink = this.#sink;
    this.#state = state;
    if (this.isHeld || sink.destroyed) return;
    if (state === 'ended') sink.end();
    else if (sink.writableFinished) sink.destroy();
    else sink.once('finish', () => sink.destroy()).end();
  }
}
