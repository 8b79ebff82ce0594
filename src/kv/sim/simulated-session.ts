/**
 * A client's session with a simulated node. It follows the same rules as a real session, in virtual time: it reconnects
 * after a lost connection, runs one operation at a time and never retries.
 */
import type { NodeName, Op, Outcome } from '../../base/operation.ts';
import { NOT_CONNECTED, outcomeOfNoResponse } from '../../base/outcomes.ts';
import type { Session } from '../../cluster/system.ts';

/** The time between connection attempts, in µs. */
const RETRY_US = 100_000;

/** The transport that a session uses. */
export interface SessionTransport {
  nowUs(): number;
  at(us: number, callback: () => void): void;
  /** Draws the delay of the next message between client and node, in µs. */
  delayUs(): number;
  /** Returns an id for the node's process, which changes when it restarts, or undefined if it is down. */
  process(): number | undefined;
  /** Returns whether the node is paused. It then accepts no connection, but requests on an open one are queued. */
  isPaused(): boolean;
  /** Sends a request. `onAccepted` receives its id once the node has taken it; `onResponse` may be called earlier. */
  ask(
    op: Op,
    onResponse: (outcome: Outcome) => void,
    onAccepted: (request: number | undefined) => void,
  ): void;
  /** Reports that the client of this request has disconnected. */
  leave(request: number): void;
}

interface PendingOperation {
  readonly op: Op;
  readonly done: (outcome: Outcome) => void;
  /** The request's id at the node, once it has arrived there. */
  request: number | undefined;
}

export class SimulatedSession implements Session {
  readonly node: NodeName;
  readonly #transport: SessionTransport;
  readonly #timeoutUs: number;
  #up: (() => void)[] = [];
  #connection: number | undefined;
  #open: PendingOperation | undefined;
  #closed = false;

  constructor(node: NodeName, transport: SessionTransport, timeoutUs: number) {
    this.node = node;
    this.#transport = transport;
    this.#timeoutUs = timeoutUs;
    this.#connectLater(transport.delayUs());
  }

  onUp(fn: () => void): void {
    this.#up.push(fn);
    if (this.#connection !== undefined) fn();
  }

  submit(op: Op, done: (outcome: Outcome) => void): void {
    const transport = this.#transport;
    if (this.#open !== undefined)
      throw new Error('A session supports only one operation at a time');
    const connection = this.#connection;
    if (connection === undefined || this.#closed)
      return transport.at(transport.nowUs(), () => done(NOT_CONNECTED));
    const pendingOperation: PendingOperation = (this.#open = { op, done, request: undefined });
    transport.at(transport.nowUs() + this.#timeoutUs, () => {
      if (this.#open === pendingOperation) this.#disconnect('timeout');
    });
    transport.at(transport.nowUs() + transport.delayUs(), () =>
      this.#arrive(pendingOperation, connection),
    );
  }

  close(): void {
    this.#closed = true;
    this.#up = [];
    if (this.#open !== undefined) this.#leave(this.#open);
    this.#open = undefined;
    this.#connection = undefined;
  }

  /** Reports that the node's process has exited. The client notices after a network delay. */
  broken(): void {
    const connection = this.#connection;
    if (connection === undefined) return;
    this.#transport.at(this.#transport.nowUs() + this.#transport.delayUs(), () => {
      if (this.#connection === connection) this.#disconnect('connection lost');
    });
  }

  #arrive(pendingOperation: PendingOperation, connection: number): void {
    const transport = this.#transport;
    if (this.#open !== pendingOperation || transport.process() !== connection) return;
    transport.ask(
      pendingOperation.op,
      (outcome) =>
        transport.at(transport.nowUs() + transport.delayUs(), () =>
          this.#complete(pendingOperation, outcome),
        ),
      (request) => {
        pendingOperation.request = request;
        // The client disconnected while the request was queued at a paused node.
        if (this.#open !== pendingOperation) this.#leave(pendingOperation);
      },
    );
  }

  #complete(pendingOperation: PendingOperation, outcome: Outcome): void {
    if (this.#open !== pendingOperation) return;
    this.#open = undefined;
    pendingOperation.done(outcome);
  }

  /** Closes the connection, leaving a pending request without a response. */
  #disconnect(reason: 'timeout' | 'connection lost'): void {
    const pendingOperation = this.#open;
    this.#open = undefined;
    this.#connection = undefined;
    this.#connectLater(RETRY_US);
    if (pendingOperation === undefined) return;
    this.#leave(pendingOperation);
    pendingOperation.done(outcomeOfNoResponse(pendingOperation.op, reason));
  }

  #leave({ request }: PendingOperation): void {
    const transport = this.#transport;
    if (request !== undefined)
      transport.at(transport.nowUs() + transport.delayUs(), () => transport.leave(request));
  }

  #connectLater(us: number): void {
    this.#transport.at(this.#transport.nowUs() + us, () => {
      if (this.#closed || this.#connection !== undefined) return;
      this.#connection = this.#transport.isPaused() ? undefined : this.#transport.process();
      if (this.#connection === undefined) return this.#connectLater(RETRY_US);
      for (const fn of [...this.#up]) fn();
    });
  }
}
