/**
 * One relayed connection from a service to a dependency. It can only delay its bytes or end it, as a network can, and never
 * reorders or changes them.
 */
import type { Duplex } from 'node:stream';
import type { NodeName } from '../../../base/operation.ts';
import { joinRequests, type Push, type Reply, type Request } from '../wire/decoder.ts';
import { Wire } from '../wire/wire.ts';
import { resetConnection, type Resettable } from './reset.ts';
import { Truncation } from './truncation.ts';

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
  /** Whether the dependency sent it unasked. Its one request labels the message, and only `onReply` receives it. */
  readonly isPushed?: boolean;
  /** They are in the order of their arrival, which differs from that of the requests only in AMQP. */
  readonly replies: Reply[];
  /** It is 0 from the start if the requests expect no reply, and then only `onRequest` receives the step. */
  unanswered: number;
  /** Whether it made a change permanent. It is known once the step has been answered. */
  isDurable: boolean;
}

/** The methods are called before the chunk is forwarded, and so can hold it or break the link. */
export interface LinkListener {
  /** While this is true, the listener only observes, so each chunk is forwarded first and decoded while its receiver works. */
  readonly isPassive?: boolean;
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
  readonly #client: Resettable;
  readonly #server: Duplex;
  readonly #listener: LinkListener;
  readonly #unanswered: { readonly step: Step; readonly request: Request }[] = [];
  #truncation: Truncation | undefined;
  #hasWritten = false;
  #isBroken = false;

  constructor(route: Route, client: Resettable, server: Duplex, listener: LinkListener) {
    this.route = route;
    this.#client = client;
    this.#server = server;
    this.#listener = listener;
    this.requests = new Direction(client, server, listener, (chunk) => this.#takeRequests(chunk));
    this.replies = new Direction(server, client, listener, (chunk) => this.#takeReplies(chunk));
    client.once('close', () => listener.onClose(this));
  }

  get isEncrypted(): boolean {
    return this.#wire.isEncrypted;
  }

  /** It is false for as long as a handshake may be in progress. */
  get isEstablished(): boolean {
    return this.#wire.isEstablished;
  }

  /** Resets the service's side and closes the other. Whatever is being held or reported to the listener is discarded. */
  break(): void {
    this.#isBroken = true;
    for (const direction of [this.requests, this.replies]) direction.discard();
    resetConnection(this.#client);
    this.#server.destroy();
  }

  /**
   * Closes the dependency's side, which ends the session with its locks. The service notices that only once the replies have been
   * released, so it has no request in flight unless it is quick.
   */
  closeServer(): void {
    this.inTransaction = false;
    this.#server.destroy();
  }

  /** Holds the replies from now on, so that `truncate` can deliver a part of them. */
  holdForTruncation(): void {
    this.replies.hold();
    this.#truncation = new Truncation();
  }

  /**
   * Delivers the start of the held replies, and closes both sides as a crashed server does. A reset could discard those bytes,
   * and clients do not mistake it for the end of a reply.
   */
  truncate(): void {
    const held = Buffer.concat(this.replies.discard());
    this.#isBroken = true;
    this.requests.discard();
    this.#client.end(held.subarray(0, this.#truncation?.offset ?? 0));
    this.#server.destroy();
  }

  #takeRequests(chunk: Buffer): void {
    const groups = Map.groupBy(this.#wire.request(chunk), ({ isOneWay = false }) => isOneWay);
    for (const [isOneWay, requests] of groups) {
      const step = this.#createStep(requests, isOneWay ? 0 : requests.length);
      if (!isOneWay) for (const request of requests) this.#unanswered.push({ step, request });
      this.#report('onRequest', step, chunk);
    }
  }

  #takeReplies(chunk: Buffer): void {
    const decode = (bytes: Buffer): (Reply | Push)[] => this.#wire.reply(bytes);
    const truncation = this.replies.isHeld ? this.#truncation : undefined;
    for (const message of truncation?.read(chunk, decode) ?? decode(chunk)) {
      const step =
        'pushed' in message
          ? { ...this.#createStep([message.pushed], 0), isPushed: true }
          : this.#addReply(message);
      if (step?.unanswered === 0) this.#report('onReply', step, chunk);
    }
  }

  /** Returns the step to which the reply belongs. */
  #addReply({ request: answered, ...reply }: Reply): Step | undefined {
    const at = answered ? this.#unanswered.findIndex(({ request }) => request === answered) : 0;
    const entry = this.#unanswered[at];
    if (entry === undefined) return undefined;
    const { step, request } = entry;
    this.#unanswered.splice(at, 1);
    step.replies.push(reply);
    step.unanswered -= 1;
    if (this.#followTransaction(request, reply)) step.isDurable = true;
    return step;
  }

  /** A step that gets no reply is assumed to take effect. */
  #createStep(requests: readonly Request[], unanswered: number): Step {
    const request = joinRequests(requests);
    return { link: this, requests, request, replies: [], unanswered, isDurable: unanswered === 0 };
  }

  #report(event: 'onRequest' | 'onReply', step: Step, chunk: Buffer): void {
    if (step.request.kind !== 'control' && !this.#isBroken) this.#listener[event](step, chunk);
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

  constructor(
    source: Duplex,
    sink: Duplex,
    listener: LinkListener,
    inspect: (chunk: Buffer) => void,
  ) {
    this.#source = source;
    this.#sink = sink;
    source.on('error', () => {});
    source.on('data', (chunk: Buffer) => {
      const { isPassive = false } = listener;
      if (!isPassive) inspect(chunk);
      this.#forward(chunk);
      if (isPassive) inspect(chunk);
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
    const chunks = this.discard();
    this.#source.resume();
    for (const chunk of chunks) this.#forward(chunk);
    if (this.#state !== 'open') this.#finish(this.#state);
  }

  /** Returns the chunks that were held. */
  discard(): Buffer[] {
    const chunks = this.#held ?? [];
    this.#held = undefined;
    this.#heldBytes = 0;
    return chunks;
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
