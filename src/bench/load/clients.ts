/**
 * The clients of one load generator. In a closed loop, each response triggers the next request, so every connection
 * stays at its pipeline depth. In an open loop, requests follow a schedule, and time spent waiting for a free
 * connection counts as latency.
 */
import { performance } from 'node:perf_hooks';
import { NumberQueue, type Connection, type Listener } from './connection.ts';
import { connectionFactory } from './connection-factory.ts';
import type { LoadOrder, LoadReport } from './order.ts';
import { type Pace, recordedPace, steadyPace } from './pace.ts';
import { LoadStats } from './load-stats.ts';
import type { Requests } from './requests.ts';
import { createTag } from './tag.ts';

/** The backoff after an error response and between connection attempts. */
const BACKOFF_MS = 10;
/** How long to wait for outstanding responses at the end of a run. */
const DRAIN_MS = 1000;

export class Clients implements Listener {
  readonly #order: LoadOrder;
  readonly #requests: Requests;
  readonly #connections: readonly Connection[];
  /** The scheduled times of the requests that are waiting for a free connection. */
  readonly #backlog = new NumberQueue(1024);
  readonly #pace: Pace | undefined;
  #stats = new LoadStats(0, 0);
  /** The index of the next request to send. */
  #next = 0;
  #nextConnection = 0;
  /** The time at which clients stop sending requests. */
  #endMs = 0;
  #now = 0;
  /** Whether the cached time in `#now` was read during the current event-loop iteration. */
  #nowIsFresh = false;
  #closed = false;

  constructor(order: LoadOrder, requests: Requests) {
    this.#order = order;
    this.#requests = requests;
    this.#connections = order.lines.map(connectionFactory(order, requests, this));
    this.#pace = createPace(order, requests);
  }

  /** Resolves when all connections are up. */
  async connect(): Promise<void> {
    const { lines } = this.#order;
    await Promise.all(
      this.#connections.map(
        (connection, i) => new Promise<void>((up) => connection.dial(lines[i]!, up)),
      ),
    );
    await this.#pace?.ready;
  }

  /** Applies the load for `warmMs` as a warm-up, and then measures it for `measureMs`. */
  async run(warmMs: number, measureMs: number): Promise<LoadReport> {
    const from = performance.now() + warmMs;
    this.#endMs = from + measureMs;
    this.#stats = new LoadStats(from, measureMs);
    this.#begin();
    await until(from);
    const initialUtilization = performance.eventLoopUtilization();
    await until(this.#endMs);
    const { utilization } = performance.eventLoopUtilization(initialUtilization);
    this.#pace?.stop();
    await this.#drain();
    this.close();
    return this.#stats.report(utilization);
  }

  close(): void {
    this.#closed = true;
    for (const connection of this.#connections) connection.close();
  }

  onResponse(connection: Connection, tag: number, error: string | undefined): void {
    const now = this.#time();
    if (error === undefined) {
      this.#stats.recordResponse(tag, now);
      this.#sendNext(connection, now);
      return;
    }
    this.#stats.failed(error, now);
    setTimeout(() => this.#fillPipeline(connection), BACKOFF_MS);
  }

  onInputEnd(connection: Connection): void {
    connection.flush();
    this.#nowIsFresh = false;
  }

  /** Reconnects to another node, as a client library would. */
  onLost(connection: Connection, reason: string, outstanding: number): void {
    if (this.#closed) return;
    if (outstanding > 0) this.#stats.failed(reason, performance.now(), outstanding);
    const { nodes } = this.#order;
    const next = nodes[this.#nextConnection++ % nodes.length]!;
    setTimeout(() => {
      if (!this.#closed) connection.dial(next, () => this.#fillPipeline(connection));
    }, BACKOFF_MS);
  }

  #begin(): void {
    for (const connection of this.#connections) this.#fillPipeline(connection);
    this.#pace?.begin(
      (due) => this.#dispatch(due),
      () => {
        for (const connection of this.#connections) connection.flush();
      },
    );
  }

  /** Sends a scheduled request on the next connection with spare capacity, or queues it. */
  #dispatch(due: number): void {
    if (due >= this.#endMs) return;
    const lines = this.#connections;
    for (let tries = 0; tries < lines.length; tries++) {
      const connection = lines[this.#nextConnection++ % lines.length] as Connection;
      if (!connection.up || connection.inFlight >= this.#order.depth) continue;
      this.#send(connection, due);
      return;
    }
    this.#backlog.push(due);
  }

  #sendNext(connection: Connection, now: number): void {
    if (this.#order.rate === undefined) {
      if (now < this.#endMs) this.#send(connection, now);
    } else if (this.#backlog.length > 0) this.#send(connection, this.#backlog.shift());
  }

  #fillPipeline(connection: Connection): void {
    const now = performance.now();
    while (connection.up && !this.#closed && connection.inFlight < this.#order.depth) {
      const previousInFlight = connection.inFlight;
      this.#sendNext(connection, now);
      if (connection.inFlight === previousInFlight) break;
    }
    connection.flush();
  }

  #send(connection: Connection, due: number): void {
    const i = this.#next;
    connection.send(i, this.#takeRequest(due));
  }

  /** Returns the tag of the next request, and advances to the one after it. */
  #takeRequest(due: number): number {
    const { kinds } = this.#requests;
    const kind = kinds[this.#next] as number;
    if (++this.#next === kinds.length) this.#next = 0;
    return createTag(due, kind);
  }

  /** Waits for outstanding responses. Requests that still have none are recorded with their latency so far. */
  async #drain(): Promise<void> {
    for (const connection of this.#connections) connection.flush();
    const end = performance.now() + DRAIN_MS;
    const outstanding = (): boolean =>
      this.#backlog.length > 0 || this.#connections.some((connection) => connection.inFlight > 0);
    while (outstanding() && performance.now() < end) await until(performance.now() + 5);
    const now = performance.now();
    for (const due of this.#backlog.values())
      this.#stats.recordLatency(this.#takeRequest(due), now);
    for (const connection of this.#connections)
      for (const tag of connection.pendingTags()) this.#stats.recordLatency(tag, now);
  }

  #time(): number {
    if (!this.#nowIsFresh) {
      this.#now = performance.now();
      this.#nowIsFresh = true;
    }
    return this.#now;
  }
}

function createPace({ rate }: LoadOrder, { times }: Requests): Pace | undefined {
  if (rate !== 'recorded') return rate === undefined ? undefined : steadyPace(rate);
  if (times === undefined) throw new Error('The trace has no timestamps.');
  return recordedPace(times);
}

function until(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, Math.max(0, ms - performance.now())));
}
