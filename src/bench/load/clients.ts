/**
 * The clients of one load generator. In a closed loop, each response triggers the next request, so every connection
 * stays at its pipeline depth. In an open loop, requests follow a schedule, and time spent waiting for a free
 * connection counts as latency.
 */
import { performance } from 'node:perf_hooks';
import { DueTimes, type Line, type Listener } from './line.ts';
import { lineMaker } from './line-of.ts';
import type { LoadOrder, LoadReport } from './order.ts';
import { type Pace, recorded, steady } from './pace.ts';
import { Record } from './record.ts';
import type { Requests } from './requests.ts';

/** The backoff after an error response and between connection attempts. */
const REST_MS = 10;
/** How long to wait for outstanding responses at the end of a run. */
const DRAIN_MS = 1000;

export class Clients implements Listener {
  readonly #order: LoadOrder;
  readonly #requests: Requests;
  readonly #lines: readonly Line[];
  /** The scheduled times of the requests that are waiting for a free connection. */
  readonly #late = new DueTimes(1024);
  readonly #pace: Pace | undefined;
  #record = new Record(0, 0);
  /** The index of the next request and of the next connection to try. */
  #next = 0;
  #turn = 0;
  /** The time at which clients stop sending requests. */
  #endMs = 0;
  #now = 0;
  /** Whether `#now` has been read in this event-loop turn. */
  #looked = false;
  #over = false;

  constructor(order: LoadOrder, requests: Requests) {
    this.#order = order;
    this.#requests = requests;
    this.#lines = order.lines.map(lineMaker(order, requests, this));
    this.#pace = paceOf(order, requests);
  }

  /** Resolves when all connections are up. */
  async connect(): Promise<void> {
    const { lines } = this.#order;
    await Promise.all(
      this.#lines.map((line, i) => new Promise<void>((up) => line.dial(lines[i]!, up))),
    );
    await this.#pace?.ready;
  }

  /** Warms up for `warmMs`, then measures for `measureMs`. */
  async run(warmMs: number, measureMs: number): Promise<LoadReport> {
    const from = performance.now() + warmMs;
    this.#endMs = from + measureMs;
    this.#record = new Record(from, measureMs);
    this.#begin();
    await until(from);
    const before = performance.eventLoopUtilization();
    await until(this.#endMs);
    const { utilization } = performance.eventLoopUtilization(before);
    this.#pace?.stop();
    await this.#drained();
    this.close();
    return this.#record.report(utilization);
  }

  close(): void {
    this.#over = true;
    for (const line of this.#lines) line.close();
  }

  answered(line: Line, due: number, error: string | undefined): void {
    const now = this.#time();
    if (error === undefined) {
      this.#record.answered(due, now);
      this.#goOn(line, now);
      return;
    }
    this.#record.failed(error, now);
    setTimeout(() => this.#fillUp(line), REST_MS);
  }

  turned(line: Line): void {
    line.flush();
    this.#looked = false;
  }

  /** Reconnects to another node, as a client library would. */
  lost(line: Line, why: string, open: number): void {
    if (this.#over) return;
    if (open > 0) this.#record.failed(why, performance.now(), open);
    const { nodes } = this.#order;
    const next = nodes[this.#turn++ % nodes.length]!;
    setTimeout(() => {
      if (!this.#over) line.dial(next, () => this.#fillUp(line));
    }, REST_MS);
  }

  #begin(): void {
    for (const line of this.#lines) this.#fillUp(line);
    this.#pace?.begin(
      (due) => this.#fallDue(due),
      () => {
        for (const line of this.#lines) line.flush();
      },
    );
  }

  /** Sends a scheduled request on the next connection with spare capacity, or queues it. */
  #fallDue(due: number): void {
    if (due >= this.#endMs) return;
    const lines = this.#lines;
    for (let tries = 0; tries < lines.length; tries++) {
      const line = lines[this.#turn++ % lines.length] as Line;
      if (!line.up || line.open >= this.#order.depth) continue;
      this.#ask(line, due);
      return;
    }
    this.#late.push(due);
  }

  #goOn(line: Line, now: number): void {
    if (this.#order.rate === undefined) {
      if (now < this.#endMs) this.#ask(line, now);
    } else if (this.#late.length > 0) this.#ask(line, this.#late.shift());
  }

  #fillUp(line: Line): void {
    const now = performance.now();
    while (line.up && !this.#over && line.open < this.#order.depth) {
      const before = line.open;
      this.#goOn(line, now);
      if (line.open === before) break;
    }
    line.flush();
  }

  #ask(line: Line, due: number): void {
    line.ask(this.#next, due);
    if (++this.#next === this.#requests.kinds.length) this.#next = 0;
  }

  /** Waits for outstanding responses. Requests that still have none are recorded with their latency so far. */
  async #drained(): Promise<void> {
    for (const line of this.#lines) line.flush();
    const end = performance.now() + DRAIN_MS;
    const open = (): boolean => this.#late.length > 0 || this.#lines.some((line) => line.open > 0);
    while (open() && performance.now() < end) await until(performance.now() + 5);
    const now = performance.now();
    for (const due of this.#late.values()) this.#record.unanswered(due, now);
    for (const line of this.#lines)
      for (const due of line.waiting()) this.#record.unanswered(due, now);
  }

  #time(): number {
    if (!this.#looked) {
      this.#now = performance.now();
      this.#looked = true;
    }
    return this.#now;
  }
}

function paceOf({ rate }: LoadOrder, { times }: Requests): Pace | undefined {
  if (rate !== 'recorded') return rate === undefined ? undefined : steady(rate);
  if (times === undefined) throw new Error('The trace has no timestamps.');
  return recorded(times);
}

function until(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, Math.max(0, ms - performance.now())));
}
